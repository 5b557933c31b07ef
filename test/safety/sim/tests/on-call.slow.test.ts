import { describe, expect, test } from 'vitest';
import { amber, birch, cedar } from '../../../support/core.ts';
import { simulate } from '../simulate.ts';
import {
  listAttempts,
  failsAsHolder,
  concurrentRequests,
  runWithoutRepair,
  unanswered,
} from '../on-call.ts';
import { swarmOptions } from '../faults/swarm.ts';
import type { World } from '../world.ts';

const seeds = (length: number): number[] => Array.from({ length }, (_, index) => index + 1);

test.each(seeds(6))(
  'concurrent requests from operators and watchers leave one pending request: seed %i',
  async (seed) => {
    const world = await runWithoutRepair({ seed, scenario: concurrentRequests }, 29_000);
    const ends = [...world.states.executions.values()].map(({ error, status }) => error || status);
    expect(ends.toSorted()).toEqual(['Joined', 'RUNNING', 'Replaced']);
    expect(world.states.executions.get('hub-1.t1.other')?.status).toBe('RUNNING');
    expect(world.checker.violations).toEqual([]);
  },
);

test('two watchers repeat an expired request once, and the back-off doubles each time', async () => {
  // Watch must first see it sign, or the outage has no known start.
  const begin = (world: World) =>
    world.scheduler.after(7_000, 'fault', () => unanswered.begin(world));
  const world = await runWithoutRepair({ seed: 1, scenario: { ...unanswered, begin } }, 607_000);
  const expired = [...world.states.executions.values()].filter(({ error }) => error === 'Expired');
  const pauses = expired.slice(1).map(({ startMs }, index) => startMs - expired[index]!.endedMs);
  expect(pauses.map((ms) => Math.round(ms / 60_000))).toEqual([1, 2, 4]);
  const attempts = listAttempts(world).filter(({ end }) => end?.name !== 'Joined');
  expect(attempts.map(({ folded }) => folded)).toEqual([undefined, 2]);
  // The outage spans all three back-offs.
  expect(attempts[1]?.end?.downMs).toBeGreaterThan((1 + 2 + 4) * 60_000);
  expect(JSON.stringify(world.table.items.get('breaker#starts#cometbft hub'))).not.toContain(
    attempts[0]?.execution,
  );
});

test('a denied request is not repeated', async () => {
  const world = await runWithoutRepair(
    { seed: 1, scenario: { ...unanswered, answerers: ['denier'] } },
    300_000,
  );
  expect(listAttempts(world).filter(({ end }) => end?.name !== 'Joined')).toMatchObject([
    {
      askedBy: 'watch',
      end: { name: 'Denied', answeredBy: ['nick'], what: 'nick denied the plan.' },
    },
  ]);
});

describe('a new holder that does not sign', () => {
  test.each([
    [
      'the next node',
      failsAsHolder(3, [birch], { mode: 'auto' }),
      'Done',
      { holder: cedar, term: 3, phase: 'HELD' },
    ],
    [
      'the node that the approval covers',
      failsAsHolder(3, [birch]),
      'WentBack',
      { holder: amber, term: 3, phase: 'HELD' },
    ],
    [
      'the first holder',
      failsAsHolder(2, [birch]),
      'WentBack',
      { holder: amber, term: 3, phase: 'HELD' },
    ],
    [
      'each node once',
      failsAsHolder(3, [birch, cedar, amber]),
      'NotSigning',
      { holder: cedar, term: 4, phase: 'RELEASED' },
    ],
  ])('hands the key to %s', async (_, scenario, name, lease) => {
    const world = await runWithoutRepair({ seed: 1, scenario }, 240_000);
    expect(world.checker.violations).toEqual([]);
    expect(listAttempts(world)).toMatchObject([
      {
        end: {
          name,
          what: expect.stringMatching(/^birch got the key, but its guard reports/) as string,
        },
      },
    ]);
    expect(world.lease()).toMatchObject(lease);
  });
});

test.each(seeds(Number(process.env['SEEDS'] ?? 24)))(
  'no such incident lets two nodes sign under the faults of seed %i',
  async (seed) => {
    const scenario = [
      failsAsHolder(3, [birch, cedar]),
      failsAsHolder(2, [birch], { mode: 'auto' }),
      failsAsHolder(3, [birch], {
        mode: 'auto',
        power: false,
        evidence: ['relinquished', 'lapsed'],
      }),
      { ...concurrentRequests, answerers: ['late', 'double'] as const },
    ][seed % 4]!;
    expect((await simulate({ ...swarmOptions(seed), scenario })).violations).toEqual([]);
  },
);
