import { describe, expect, test } from 'vitest';
import type { ValidatorConfig } from '../../../../core/config/config.ts';
import { amber, birch } from '../../../support/core.ts';
import type { Machine } from '../node/machine.ts';
import { listAttempts } from '../on-call.ts';
import { runUnattended } from '../unattended.ts';
import type { World } from '../world.ts';

/** What `baton init` configures, through outages of AWS and restarts of the holder. */

const bootMs = 5_000;

const withOneNode = (config: ValidatorConfig): ValidatorConfig => ({
  ...config,
  nodes: config.nodes.slice(0, 1).map((node) => ({ ...node, power: false })),
});
const bootLater = (world: World, machine: Machine): void => {
  world.scheduler.after(bootMs, 'boot', () => machine.boot());
};
/** A virtual machine that cannot be distinguished from a copy of it. */
const crashUnidentified = (world: World): void => {
  world.machine(amber).identity = null;
  world.injectFault(amber, 'reboot', 0);
};

test.each(['down', 'errors', 'brownout'] as const)(
  'an outage of DynamoDB (%s) costs no signature, and starts no failover afterwards',
  async (kind) => {
    const begin = (world: World): void => world.takeAway('dynamo', 120_000, kind);
    const { world, downtimeMs } = await runUnattended({ mode: 'auto', begin }, 190_000);
    expect(downtimeMs).toBe(0);
    expect(world.states.executions.size).toBe(0);
  },
);

describe('without an approval, the holder continues its term', () => {
  test.each<[string, (world: World, machine: Machine) => void]>([
    ['after a power loss on EC2', (world) => world.injectFault(amber, 'reboot', 0)],
    [
      'after an orderly reboot of an unidentified machine',
      (world, machine) => {
        machine.identity = null;
        machine.shutDown(() => bootLater(world, machine));
      },
    ],
  ])('%s', async (_, fault) => {
    const begin = (world: World): void => fault(world, world.machine(amber));
    const { world, downtimeMs, isSigning } = await runUnattended(
      { mode: 'approve', begin },
      40_000,
    );
    expect(world.lease()).toMatchObject({ holder: amber, term: 1 });
    expect(isSigning).toBe(true);
    expect(downtimeMs).toBeLessThan(bootMs + 5_000);
    expect(world.checker.violations).toEqual([]);
  });
});

describe('after a crash that nothing proves', () => {
  test('the standby takes over, and the old holder becomes a standby', async () => {
    const { world, isSigning } = await runUnattended(
      { mode: 'auto', begin: crashUnidentified },
      120_000,
    );
    expect(world.lease()).toMatchObject({ holder: birch, phase: 'HELD' });
    expect(isSigning).toBe(true);
    expect(world.machine(amber).power).toBe('running');
    expect(world.checker.violations).toEqual([]);
  });
  test.each([
    ['auto', 60_000],
    ['approve', 360_000],
  ] as const)('a single node is fenced and gets a new term, in mode %s', async (mode, lengthMs) => {
    const { world, isSigning } = await runUnattended(
      { mode, configure: withOneNode, begin: crashUnidentified },
      lengthMs,
    );
    expect(world.lease()).toMatchObject({ holder: amber, phase: 'HELD' });
    expect(isSigning).toBe(true);
    expect(listAttempts(world)[0]).toMatchObject({ end: { name: 'Done' } });
    expect(world.checker.violations).toEqual([]);
  });
  const crashWithoutFenceCommand = async (powerOn: boolean) => {
    const configure = (config: ValidatorConfig): ValidatorConfig => ({
      ...config,
      nodes: config.nodes.slice(0, 1),
      policy: { ...config.policy, evidence: ['relinquished', 'powered-off'], powerOn },
    });
    const run = await runUnattended({ mode: 'auto', configure, begin: crashUnidentified }, 400_000);
    expect(run.world.machine(amber).power).toBe('running');
    expect(run.world.checker.violations).toEqual([]);
    return run;
  };
  test('without the fence command, Baton cycles the power of a single node, and says so', async () => {
    const { world, isSigning } = await crashWithoutFenceCommand(true);
    expect(isSigning).toBe(true);
    expect(world.published[0]?.message).toMatch(/^What Baton will do: .*power it on/m);
  });
  test('Baton leaves a single node running that it may not power on again', async () => {
    const { isSigning } = await crashWithoutFenceCommand(false);
    expect(isSigning).toBe(false);
  });
});
