import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  amber,
  birch,
  cedar,
  makeConfig,
  makeLease,
  makeReport,
  t,
} from '../../../test/support/core.ts';
import { appendProtocols } from '../../guard/builds.ts';
import { assumePromisesAtStart, buildPromiseFields } from '../../safety/peer-promises.ts';
import { proveLapsed } from '../../safety/proofs.ts';
import { durationMs, monotonicMs } from '../../safety/time.ts';
import { predictLapse } from './lapse-outlook.ts';

const base = makeConfig();
const build = appendProtocols('b', '', { follows: true });
/** Longer than any lapse, and shorter than the wait for a copy of the standby. */
const hourMs = 3_600_000;

const situations = fc.record({
  phase: fc.constantFrom('HELD', 'FENCING', 'RELEASED'),
  holder: fc.option(
    fc.record({
      armed: fc.constantFrom(true, true, false),
      armedTerm: fc.constantFrom(t(3), t(3), t(1), undefined),
      leaseMs: fc.integer({ min: 1, max: 600_000 }),
      asks: fc.constantFrom(undefined, [birch], [cedar], [birch, cedar]),
    }),
    { nil: undefined },
  ),
  standby: fc.constantFrom('ask', 'ask', 'ask', 'stop', 'never reported'),
  hasPredecessorEnded: fc.boolean(),
  startedMsAgo: fc.constantFrom(0, 45_000, 150_000, hourMs, 5 * hourMs),
  drift: fc.double({ min: 0, max: 0.2, noNaN: true }),
});

test('a lapse is predicted exactly if the fence gets it, and by the predicted time', async () => {
  const outcomes = new Set<string>();
  const property = fc.property(situations, (situation) => {
    const { phase, standby, hasPredecessorEnded: ended, startedMsAgo, drift } = situation;
    const timing = { ...base.timing, drift, marginMs: durationMs(2_000) };
    const term = t(phase === 'FENCING' ? 4 : 3);
    const lease = makeLease({ phase, term, releasedTerm: t(3) });
    const holder = situation.holder && makeReport(situation.holder);
    const before = makeReport({ node: birch, promised: false });
    const promises = assumePromisesAtStart({ before, ended, timing }, monotonicMs(-startedMsAgo));
    const reportAt = (atMs: number, highestTermSeen: number) => {
      const fields = buildPromiseFields({ highestTermSeen }, promises, monotonicMs(atMs));
      const own = standby === 'ask' ? fields : { floor: highestTermSeen };
      return standby === 'never reported' ? undefined : makeReport({ node: birch, build, ...own });
    };

    const reports = { [amber]: holder, [birch]: reportAt(0, term) };
    const outlook = predictLapse({ config: { ...base, timing }, lease, reports }, birch);

    const waitedMs = outlook.isExpected ? outlook.waitMs : hourMs;
    const taken = { ...lease, phase: 'FENCING', term: t(term + 1), candidate: birch } as const;
    const candidate = reportAt(waitedMs, taken.term);
    const { outcome } = proveLapsed(taken, holder, { waitedMs, timing, atMs: 0, candidate });
    expect(outcome).toBe(outlook.isExpected ? 'proof' : 'none');
    outcomes.add(`${outcome}${holder?.asks ? ' under ask' : ''}`);
  });
  await fc.assert(property, { seed: 1, numRuns: 2_000 });
  expect(outcomes.size).toBe(4);
});

test("an older guard's promise may be that of a copy, so no lapse is predicted", () => {
  const predict = (promised: boolean): boolean => {
    const standby = makeReport({ node: birch, build: 'b (protocols 1-7)', promised });
    const reports = { [amber]: makeReport({ asks: [birch] }), [birch]: standby };
    return predictLapse({ config: base, lease: makeLease(), reports }, birch).isExpected;
  };
  expect([predict(true), predict(false)]).toEqual([false, true]);
});
