import { describe, expect, test } from 'vitest';
import type { Action } from '../../../../functions/middleware/handler.ts';
import { amber, birch } from '../../../support/core.ts';
import { suspectAfter } from '../breaker.ts';
import { parsePlannedFault } from '../faults/faults.ts';
import { swarmOptions } from '../faults/swarm.ts';
import { publicKey } from '../enrolment.ts';
import { OwnKey } from '../node/own-key.ts';
import { restoreAfter } from '../restore.ts';
import { getScenario } from '../scenarios.ts';
import { simulate, type RunOptions } from '../simulate.ts';
import { storm } from '../storm.ts';
import type { Scenario, World } from '../world.ts';

/** The liveness check exempts only what needs an operator, and fails when Baton gives up. */

const run = async (scenario: Scenario, options: Partial<RunOptions> = {}) => {
  const { violations, liveness, lines } = await simulate({ seed: 1, scenario, ...options });
  const repaired = lines.some((line) => line.includes('An operator repairs'));
  return { violations, results: liveness.map(({ result }) => result), repaired };
};

/** The holder's machine is lost, and nobody requests a failover. */
const lost = (overrides: Partial<Scenario> = {}, also?: (world: World) => void): Scenario => ({
  ...getScenario('crash'),
  ...overrides,
  begin: (world) => {
    world.injectFault(amber, 'crash', 0);
    also?.(world);
  },
});

describe('Baton recovers without an operator', () => {
  test('when nobody has requested a failover', async () => {
    expect(await run(lost())).toEqual({ violations: [], results: ['recovered'], repaired: false });
  });
  test('twice, when the new holder fails too', async () => {
    expect(await run({ ...getScenario('crash'), nextFailure: 'killNode' })).toEqual({
      violations: [],
      results: ['recovered', 'recovered'],
      repaired: false,
    });
  });
  test('when the holder fails seconds after a switchover was denied', async () => {
    expect(await run({ ...getScenario('denied'), nextFailure: 'crash' })).toEqual({
      violations: [],
      results: ['recovered', 'recovered'],
      repaired: false,
    });
  });
});

test.each<[string, Scenario]>([
  ['noProof', lost({ power: false })],
  ['noHealthyNode', lost({}, (world) => world.injectFault(birch, 'powerOff', 0))],
  ['breakerOpen', lost({}, (world) => suspectAfter(world, 0))],
  ['tableRestored', lost({}, (world) => restoreAfter(world, { copyMs: 0, restoreMs: 500 }))],
  ['limitReached', lost({}, storm(5).begin)],
  [
    'denied',
    lost({ mode: 'approve', answerers: ['denier'] }, (world) => world.startWatch('home', 0)),
  ],
])(
  'a run is exempt as %s, and recovers by advice alone if a node works',
  async (name, scenario) => {
    expect(await run(scenario)).toEqual({
      violations: [],
      results: [name],
      repaired: name === 'noHealthyNode',
    });
  },
);

test.each([
  ['the advice names a fenced holder whose guard a copy has displaced', 7_300_054],
  ['the same, after other faults', 7_300_063],
  ['the advice names that guard in an unfinished move too', 270_200_408],
  ['the advice names a way out if no fence works on a holder whose client is dead', 261_231_084],
  ['a write that the network delays may take a term after the breaker has opened', 7_300_048],
  ['the advice starts the only node, which was switched off for an attestation', 270_102_642],
  ['an incident stays open after a denial, if Assess could not record its attempt', 270_102_671],
  ['the same, if the request came before Watch had recorded the outage', 270_103_547],
  ['the advice undoes a fence that a restored table does not know of', 270_104_632],
  ['the advice covers a machine that dies while its guard waits to take over', 270_104_703],
  ['the advice restarts a quarantined guard that a copy has displaced', 270_105_901],
  ['the same, if its last report names that copy', 270_105_790],
  ['a power cycle recovers a holder that cannot rule out a copy of itself', 270_105_198],
  ['a page gets its turn although the table is slow and the clocks differ', 270_105_460],
])('%s', async (_, seed) => {
  const options = swarmOptions(seed);
  // The case needs syncs that take no time. With the drawn ones, the seed has another schedule.
  for (const switches of [{}, options.switches]) {
    expect((await simulate({ ...options, switches })).violations).toEqual([]);
  }
});

describe('the check fails', () => {
  const withoutWatch = (name: string, act: Action<unknown, unknown>): Action<unknown, unknown> =>
    name === 'Watch' ? () => Promise.reject(new Error('disabled')) : act;

  test('if nobody signs beside a healthy standby, and goes on to find a second signer', async () => {
    const scenario = lost({}, (world) => {
      const standby = world.machine(birch);
      // The operator who repairs the machines afterwards gives it a key file.
      standby.heal = () => {
        standby.ownKey = new OwnKey(publicKey, { kind: 'consensus', height: 1, round: 0, step: 0 });
      };
    });
    const { verdict, liveness } = await simulate({ seed: 1, scenario, plant: withoutWatch });
    expect(liveness).toEqual([{ result: 'stuck' }]);
    expect(verdict.liveness[0]).toContain('Term 1 is HELD with holder amber. amber is crashed');
    expect(verdict.safety[0]).toMatch(/^birch signed/);
  });
  test('if a run is exempt, but Baton only warns', async () => {
    const unheard = lost({ power: false }, (world) => {
      const publish = world.topic.publish.bind(world.topic);
      const MessageAttributes = { severity: { StringValue: 'warning' } };
      world.topic.publish = (input) => publish({ ...input, MessageAttributes });
    });
    expect(await run(unheard)).toMatchObject({
      violations: [expect.stringMatching(/^no page/)],
      results: ['noProof'],
    });
  });
  test('if the holder signs, but its lease never returns to HELD', async () => {
    const planned = [
      parsePlannedFault('task Verify#1=slow'),
      parsePlannedFault('enter Verify#1=stop'),
    ];
    expect(await run(getScenario('crash'), { seed: 3, planned, plant: withoutWatch })).toEqual({
      violations: [expect.stringMatching(/Term 2 is RELEASED with holder birch.* birch signs/)],
      results: ['stuck'],
      repaired: false,
    });
  });
});

describe('an exemption follows from the world', () => {
  const lateMs = 150_000;

  test('a standby that comes back by itself is awaited, however long it takes', async () => {
    const scenario = lost({}, (world) => world.injectFault(birch, 'killNode', lateMs));
    expect(await run(scenario)).toMatchObject({ violations: [], results: ['recovered'] });
  });

  test.each([
    ['fault', 'noHealthyNode'],
    ['Baton', 'stuck'],
  ])('the last node is stopped late by: %s', async (cause, result) => {
    const scenario = lost({}, (world) => {
      // Nothing fails over before then.
      world.stoppedSchedules.add('Watch');
      world.scheduler.after(lateMs, cause, () => {
        world.ec2.serve('StopInstances', { InstanceIds: [birch] }, 0);
        world.stoppedSchedules.clear();
      });
    });
    expect((await run(scenario)).results).toEqual([result]);
  });
});
