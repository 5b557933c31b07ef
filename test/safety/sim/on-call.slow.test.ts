import { describe, expect, test } from 'vitest';
import { amber, birch, cedar } from '../../support/core.ts';
import { live } from './life.ts';
import { attemptsIn, failsAsHolder, manyAsk, played, unanswered } from './on-call.ts';
import { swarmOptions } from './swarm.ts';

const seeds = (length: number): number[] => Array.from({ length }, (_, index) => index + 1);

test.each(seeds(6))(
  'people and watchers who ask at once leave one open question: seed %i',
  async (seed) => {
    const world = await played({ seed, scenario: manyAsk }, 29_000);
    const ends = [...world.states.executions.values()].map(({ error, status }) => error || status);
    expect(ends.toSorted()).toEqual(['Joined', 'RUNNING', 'Replaced']);
    expect(world.states.executions.get('hub-1.t1.other')?.status).toBe('RUNNING');
    expect(world.judge.violations).toEqual([]);
  },
);

test('two watchers repeat an unanswered question once, each time after twice the pause', async () => {
  const world = await played({ seed: 1, scenario: unanswered }, 600_000);
  const asked = attemptsIn(world).filter(({ end }) => end?.name !== 'Joined');
  expect(asked.map(({ end }) => end?.name)).toEqual(['Expired', 'Expired', 'Expired', 'Expired']);
  const pauses = asked.slice(1).map(({ startedMs }, index) => startedMs - asked[index]!.end!.atMs);
  expect(pauses.map((ms) => Math.round(ms / 60_000))).toEqual([1, 2, 4]);
  // The outage spans all three pauses.
  expect(asked[3]?.end?.downMs).toBeGreaterThan((1 + 2 + 4) * 60_000);
  expect(JSON.stringify(world.table.items.get('breaker#starts#cometbft hub'))).not.toContain(
    asked[0]?.execution,
  );
});

test('a denied question is not repeated', async () => {
  const world = await played(
    { seed: 1, scenario: { ...unanswered, answerers: ['denier'] } },
    300_000,
  );
  expect(attemptsIn(world).filter(({ end }) => end?.name !== 'Joined')).toMatchObject([
    {
      askedBy: 'watch',
      end: { name: 'Denied', answeredBy: ['nick'], what: 'nick denied the plan.' },
    },
  ]);
});

describe('a new holder that does not sign', () => {
  test.each([
    ['the next node', failsAsHolder(3, [birch]), 'Done', { holder: cedar, term: 3, phase: 'HELD' }],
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
      { holder: amber, term: 4, phase: 'RELEASED' },
    ],
  ])('hands the key to %s', async (_, scenario, name, lease) => {
    const world = await played({ seed: 1, scenario }, 240_000);
    expect(world.judge.violations).toEqual([]);
    expect(attemptsIn(world)).toMatchObject([
      {
        end: {
          name,
          what: expect.stringMatching(/^birch got the key but was not seen signing/) as string,
        },
      },
    ]);
    expect(world.lease()).toMatchObject(lease);
  });
});

test.each(seeds(Number(process.env['SEEDS'] ?? 24)))(
  'none of it lets two sign under the faults of seed %i',
  async (seed) => {
    const scenario = [
      failsAsHolder(3, [birch, cedar]),
      failsAsHolder(2, [birch], { mode: 'auto' }),
      failsAsHolder(3, [birch], {
        mode: 'auto',
        power: false,
        evidence: ['relinquished', 'lapsed'],
      }),
      { ...manyAsk, answerers: ['late', 'double'] as const },
    ][seed % 4]!;
    expect((await live({ ...swarmOptions(seed), scenario })).violations).toEqual([]);
  },
);
