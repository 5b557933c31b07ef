import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { amber, birch, makeReport } from '../../test/support/core.ts';
import type { NodeId } from '../safety/ids.ts';
import {
  surveyPollIntervalMs,
  findContinuousSigners,
  maxSurveyPolls,
  type ReportSnapshot,
  findSuspectedSigners,
} from './survey.ts';

/**
 * Two reporting guards, a handover between them, and a survey that reads each node at a different
 * time. Times are in ms, and the handover is at 0.
 */

interface Write {
  readonly sentMs: number;
  readonly landsMs: number;
  readonly signing: boolean;
}
interface Times {
  /** The gaps between a guard's reports. `delays` is how long each takes to reach the table. */
  readonly gaps: readonly number[];
  readonly delays: readonly number[];
}

/** Two read timeouts: the write's own, and that of the previous write in the queue. */
const maxDelayMs = 4_000;
const beginMs = -40_000;
const endMs = 60_000;
const reportCount = 60;

const some = (min: number, max: number) =>
  fc.array(fc.integer({ min, max }), { minLength: reportCount, maxLength: reportCount });
const times = fc.record({ gaps: some(2_000, 4_500), delays: some(0, maxDelayMs) });

/** Writes are serialized, so none lands before the previous one. */
const buildWrites = ({ gaps, delays: ways }: Times, signs: (atMs: number) => boolean): Write[] => {
  const writes: Write[] = [];
  let sentMs = beginMs;
  for (const [index, gap] of gaps.entries()) {
    sentMs += gap;
    if (sentMs > endMs) break;
    writes.push({
      sentMs,
      landsMs: Math.max(sentMs + (ways[index] ?? 0), writes.at(-1)?.landsMs ?? beginMs),
      signing: signs(sentMs),
    });
  }
  return writes;
};

/** The content of the node's item at an instant. */
const itemAt = (node: NodeId, writes: readonly Write[], atMs: number) => {
  const index = writes.findLastIndex(({ landsMs }) => landsMs <= atMs);
  const found = writes[index];
  return found && makeReport({ node, sequence: index + 1, signing: found.signing });
};

interface Reading {
  readonly startMs: number;
  /** When each node is read within each poll, and the survey's extra wait after it. */
  readonly polls: readonly {
    readonly amberMs: number;
    readonly birchMs: number;
    readonly restMs: number;
  }[];
}
const within = fc.integer({ min: 0, max: 6_000 });
const reading = (startMs: fc.Arbitrary<number>): fc.Arbitrary<Reading> =>
  fc.record({
    startMs,
    polls: fc.array(
      fc.record({ amberMs: within, birchMs: within, restMs: fc.integer({ min: 0, max: 2_000 }) }),
      {
        minLength: maxSurveyPolls,
        maxLength: maxSurveyPolls,
      },
    ),
  });

const buildPolls = (
  { startMs, polls }: Reading,
  amberWrites: readonly Write[],
  birchWrites: readonly Write[],
): ReportSnapshot[] => {
  let atMs = startMs;
  return polls.map(({ amberMs, birchMs, restMs }) => {
    const poll = {
      [amber]: itemAt(amber, amberWrites, atMs + amberMs),
      [birch]: itemAt(birch, birchWrites, atMs + birchMs),
    };
    atMs += Math.max(amberMs, birchMs) + surveyPollIntervalMs + restMs;
    return poll;
  });
};

/**
 * Amber stops signing at 0, and birch starts afterwards. Either amber dies, and its last write may
 * arrive at any time, or it stays alive and reports that it has stopped.
 */
const handOverWith = (options: {
  latestOpenMs: number;
  startsMs: fc.Arbitrary<number>;
  gone: fc.Arbitrary<boolean>;
}) =>
  fc.record({
    amberTimes: times,
    birchTimes: times,
    opensMs: fc.integer({ min: 1, max: options.latestOpenMs }),
    gone: options.gone,
    lateMs: fc.integer({ min: 0, max: 40_000 }),
    reading: reading(options.startsMs),
  });
/** The whole handover within one poll. */
const sudden = handOverWith({
  latestOpenMs: 300,
  startsMs: fc.integer({ min: -6_000, max: 0 }),
  gone: fc.constant(true),
});
const handOver = fc.oneof(
  handOverWith({
    latestOpenMs: 20_000,
    startsMs: fc.integer({ min: -12_000, max: 22_000 }),
    gone: fc.boolean(),
  }),
  sudden,
);
type HandOver = typeof handOver extends fc.Arbitrary<infer T> ? T : never;

const pollsFor = (options: HandOver): ReportSnapshot[] => {
  const writes = buildWrites(options.amberTimes, (atMs) => atMs < 0);
  const before = writes.filter(({ sentMs }) => sentMs < 0);
  const last = before.at(-1);
  const left =
    options.gone && last
      ? [...before.slice(0, -1), { ...last, landsMs: last.landsMs + options.lateMs }]
      : writes;
  return buildPolls(
    options.reading,
    left,
    buildWrites(options.birchTimes, (atMs) => atMs >= options.opensMs),
  );
};

const nodes = [amber, birch];
const signersIn = (polls: readonly ReportSnapshot[]): readonly NodeId[] =>
  findSuspectedSigners(nodes, polls);

describe('a handover', () => {
  test('is never mistaken for two signers, in any interleaving with the survey', async () => {
    await fc.assert(
      fc.property(handOver, (options) => {
        expect(signersIn(pollsFor(options))).toEqual([]);
      }),
      { numRuns: 3_000 },
    );
  });
  // The model must be able to produce the false alarm that the rule prevents.
  test.each([1, 2, 3])('would be mistaken for two signers with %i polls', async (count) => {
    const fewer = fc.assert(
      fc.property(
        sudden,
        (options) => findContinuousSigners(nodes, pollsFor(options).slice(0, count)).length < 2,
      ),
      { numRuns: 100_000, seed: 1, endOnFailure: true },
    );
    await expect(fewer).rejects.toThrow('Counterexample');
  });
});

test('two nodes that really sign concurrently are found by one survey', async () => {
  const quick = fc.record({ gaps: some(2_000, 4_500), delays: some(0, 400) });
  await fc.assert(
    fc.property(
      quick,
      quick,
      reading(fc.integer({ min: beginMs + 5_000, max: -10_000 })),
      (item, other, read) => {
        const signs = () => true;
        expect(
          signersIn(buildPolls(read, buildWrites(item, signs), buildWrites(other, signs))),
        ).toEqual(nodes);
      },
    ),
  );
});
