import { describe, expect, test } from 'vitest';
import { amber, birch } from '../../../support/core.ts';
import { runUnattended } from '../unattended.ts';
import { beginUpgrade, type UpgradeOptions } from '../upgrade.ts';
import type { World } from '../world.ts';

/** When a failover should start, and when it should not. Amber is the holder. */

const run = async (begin: (world: World) => void, lengthMs: number) => {
  const { world, isSigning, downtimeMs } = await runUnattended({ mode: 'auto', begin }, lengthMs);
  expect(world.checker.violations).toEqual([]);
  const { holder, term, phase } = world.lease();
  const executions = world.states.executions.size;
  return { holder, term, phase, isSigning, downtimeMs, executions };
};
const stayed = { holder: amber, term: 1, isSigning: true };
const untouched = { ...stayed, executions: 0 };
const moved = { holder: birch, term: 2, phase: 'HELD', isSigning: true };

describe('a chain upgrade', () => {
  const base = { gatheringMs: 70_000, othersBackMs: 100_000 };
  const late = 170_000;
  test.each<[string, Partial<UpgradeOptions> & Pick<UpgradeOptions, 'upgradedMs'>, object]>([
    [
      'starts nothing if the holder upgrades first',
      { upgradedMs: { [amber]: 10_000, [birch]: late }, cosmovisor: [amber] },
      untouched,
    ],
    [
      'starts nothing if the standby upgrades first, and the holder before the chain resumes',
      { upgradedMs: { [amber]: 95_000, [birch]: 10_000 }, cosmovisor: [amber, birch] },
      untouched,
    ],
    [
      'starts nothing at halt-height either',
      { upgradedMs: { [amber]: 95_000, [birch]: 10_000 }, isUnplanned: true },
      untouched,
    ],
    [
      'keeps a holder that still migrates after the chain resumes, if the standby is old',
      { upgradedMs: { [amber]: late }, cosmovisor: [amber] },
      stayed,
    ],
    [
      'moves it if the standby has upgraded',
      { upgradedMs: { [birch]: 10_000 }, cosmovisor: [amber, birch] },
      moved,
    ],
    ['moves it once the standby upgrades', { upgradedMs: { [birch]: 130_000 } }, moved],
    [
      'starts nothing for a validator that the chain waits for, if the standby is old',
      { upgradedMs: { [amber]: late }, cosmovisor: [amber], isNeeded: true },
      untouched,
    ],
    [
      'moves that validator to an upgraded standby, which resumes the chain',
      { upgradedMs: { [birch]: 120_000 }, isNeeded: true },
      moved,
    ],
  ])('%s', async (_, options, expected) => {
    const begin = (world: World): void => beginUpgrade(world, { ...base, ...options });
    expect(await run(begin, 220_000)).toMatchObject(expected);
  });

  test('starts nothing for a holder whose node exits at the upgrade height', async () => {
    const begin = (world: World): void => {
      beginUpgrade(world, { ...base, upgradedMs: { [amber]: 95_000, [birch]: 5_000 } });
      world.scheduler.after(2_500, 'fault', () => world.machine(amber).killNode(1e9));
    };
    expect(await run(begin, 130_000)).toMatchObject(untouched);
  });
});

test('an ordinary halt that waits for a crashed holder fails over', async () => {
  const begin = (world: World): void => {
    world.chain.requireValidator();
    world.scheduler.after(4_000, 'fault', () => world.machine(amber).killNode(1e9));
  };
  expect(await run(begin, 90_000)).toMatchObject(moved);
});

test('vantages that hang in one round move nothing', async () => {
  const result = await run((world) => world.chain.hangVantages(100_000), 130_000);
  expect(result).toMatchObject({ ...untouched, downtimeMs: 0 });
});

describe('with one of two vantages dead', () => {
  const withFault = (fault: (world: World) => void) => (world: World) => {
    world.takeAway('vantage east', 1e9);
    world.scheduler.after(10_000, 'fault', () => fault(world));
  };
  test('a holder that reports its crash is replaced', async () => {
    const begin = withFault((world) => world.machine(amber).killNode(1e9));
    expect(await run(begin, 120_000)).toMatchObject(moved);
  });
  test('a lost machine is not fenced without an approval, because its last vote must be estimated', async () => {
    const begin = withFault((world) => world.injectFault(amber, 'crash', 0));
    expect(await run(begin, 90_000)).toMatchObject({ term: 1, executions: 1 });
  });
});
