import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  amber,
  birch,
  cedar,
  fencing,
  makePromiseRequest,
  makeReport,
  t,
  v,
} from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { signedText } from '../guard/peer-signature.ts';
import {
  promiseResponse,
  respondToRequest,
  hasLivePromise,
  maxSilenceMs,
  assumePromisesAtStart,
  promiseRequest,
  buildPromiseFields,
  checkUnanimous,
  type PromiseResponse,
  type ResponderState,
  type PromiseRequest,
  type PromiseRound,
} from './peer-promises.ts';
import { proveLapsed } from './proofs.ts';
import { maySign, createHoldState, onPromises } from './right-to-sign.ts';
import { createWriterState, onAcknowledged, onReportRead, checkTakeover } from './sole-writer.ts';
import { durationMs, monotonicMs, type MonotonicMs } from './time.ts';
import { lapseMs, usablePromiseMs } from './timing.ts';

const at = (ms: number): MonotonicMs => monotonicMs(ms);
const timing = { drift: 0.05, marginMs: durationMs(2_000), stopMs: durationMs(3_000) };
const responder = (options: Partial<ResponderState> = {}): ResponderState => ({
  validator: v,
  hold: createHoldState(birch, { relinquished: 0, highestTermSeen: 1 }),
  promises: { untilMs: at(500) },
  writer: { mode: 'writer', ackedMs: at(0) },
  idle: true,
  peers: [amber, cedar],
  ...options,
});
const refusalFor = (
  options: Partial<ResponderState>,
  fields: Partial<PromiseRequest> = {},
  nowMs = at(1_000),
): string => {
  const before = responder(options);
  const { answer: response, promises } = respondToRequest(
    before,
    makePromiseRequest(fields),
    nowMs,
  );
  expect(response).toEqual({
    ...makePromiseRequest(fields),
    outcome: 'refused',
    why: response.why,
  });
  expect(promises).toBe(before.promises);
  return response.why;
};

describe('a promise request', () => {
  test('an idle guard that has read no higher term promises, starting now', () => {
    const result = respondToRequest(responder(), makePromiseRequest(), at(1_000));
    expect(result.answer).toEqual({
      ...makePromiseRequest(),
      outcome: 'promised',
      why: wording(),
    });
    expect(result.promises).toEqual({ untilMs: 16_000 });
  });
  test('a shorter promise does not shorten a longer one', () => {
    expect(
      respondToRequest(
        responder({ promises: { untilMs: at(60_000) } }),
        makePromiseRequest(),
        at(1_000),
      ).promises,
    ).toEqual({ untilMs: 60_000 });
  });
  test('is refused if it is addressed to another guard', () => {
    expect(refusalFor({}, { validator: 'hub-2' as typeof v })).toEqual(wording());
    expect(refusalFor({}, { asked: cedar })).toEqual(wording());
  });
  test('is refused if it comes from an unknown node or from the guard itself', () => {
    expect(refusalFor({ peers: [cedar] })).toEqual(wording(amber));
    expect(refusalFor({ peers: [amber, birch] }, { asker: birch })).toEqual(wording(birch));
  });
  test('is refused by a guard that is not the proven writer, or has had no acknowledgement for too long', () => {
    expect(refusalFor({ writer: { mode: 'new', ackedMs: at(0) } })).toEqual(wording());
    expect(refusalFor({ writer: { mode: 'displaced', ackedMs: at(0) } })).toEqual(wording());
    expect(refusalFor({ writer: { mode: 'writer', ackedMs: null } })).toEqual(wording());
    expect(refusalFor({ promises: null })).toEqual(wording());
    expect(refusalFor({}, {}, at(14_400_000))).toEqual(wording());
    expect(respondToRequest(responder(), makePromiseRequest(), at(14_399_999)).answer.outcome).toBe(
      'promised',
    );
  });
  test('is refused by a guard that holds a term, is not idle, or has read a higher term', () => {
    const hold = createHoldState(birch, { relinquished: 0, highestTermSeen: 1 });
    expect(refusalFor({ hold: { ...hold, term: t(1) } })).toEqual(wording('term 1'));
    expect(refusalFor({ idle: false })).toEqual(wording());
    expect(refusalFor({ hold: { ...hold, highestTermSeen: 2 } })).toEqual(
      wording('term 2', 'term 1'),
    );
    expect(
      respondToRequest(
        responder({ hold: { ...hold, highestTermSeen: 2 } }),
        makePromiseRequest({ term: t(2) }),
        at(1_000),
      ).answer.outcome,
    ).toBe('promised');
  });
  test('the schemas limit every field', () => {
    const response = { ...makePromiseRequest(), outcome: 'promised', why: 'x' };
    expect(promiseRequest.safeParse(makePromiseRequest()).success).toBe(true);
    expect(promiseResponse.safeParse(response).success).toBe(true);
    for (const overrides of [
      { promiseMs: 0 },
      { promiseMs: 60_001 },
      { promiseMs: 1.5 },
      { nonce: 'a'.repeat(63) },
      { nonce: 'g'.repeat(64) },
      { nonce: `${'a'.repeat(64)}b` },
      { nonce: `b${'a'.repeat(64)}` },
      { more: 1 },
    ]) {
      expect(promiseRequest.safeParse({ ...makePromiseRequest(), ...overrides }).success).toBe(
        false,
      );
      expect(promiseResponse.safeParse({ ...response, ...overrides }).success).toBe(false);
    }
    for (const overrides of [{ outcome: 'perhaps' }, { why: '' }, { why: 'x'.repeat(201) }]) {
      expect(promiseResponse.safeParse({ ...response, ...overrides }).success).toBe(false);
    }
    expect(
      promiseResponse.safeParse({ ...response, why: 'x'.repeat(200), promiseMs: 60_000 }).success,
    ).toBe(true);
  });
  test('the signed text covers the purpose, the challenge and the whole message', () => {
    expect(signedText('question', 'c', makePromiseRequest())).toBe(
      `["baton","question","c",{"asked":"${birch}","asker":"${amber}","nonce":"${'a'.repeat(64)}","promiseMs":15000,"term":1,"validator":"hub-1"}]`,
    );
  });
});

describe('the promises that a guard assumes when it takes over', () => {
  const previousReport = (promised: boolean | undefined) =>
    promised === undefined ? makeReport() : makeReport({ promised });
  test('the longest promise, if the previous guard has exited and had promised nothing', () => {
    expect(
      assumePromisesAtStart({ before: previousReport(false), ended: true, timing }, at(100)),
    ).toEqual({
      untilMs: 60_100,
    });
    expect(assumePromisesAtStart({ before: undefined, ended: false, timing }, at(100))).toEqual({
      untilMs: 60_100,
    });
    expect(
      assumePromisesAtStart(
        { before: undefined, ended: false, timing, promiseMs: durationMs(4) },
        at(100),
      ),
    ).toEqual({ untilMs: 104 });
  });
  test.each([
    [false, false],
    [true, true],
    [undefined, true],
  ])('promised %s, ended %s: for as long as a clone could keep promising', (promised, ended) => {
    expect(
      assumePromisesAtStart({ before: previousReport(promised), ended, timing }, at(100)),
    ).toEqual({
      untilMs: 15_984_206,
      othersUntilMs: 15_984_206,
    });
  });
  test.each([
    [true, true, 60_100],
    [true, false, 15_984_206],
    [undefined, true, 15_984_206],
  ])(
    'after a guard that separates its promises: promised %s, ended %s',
    (promised, ended, untilMs) => {
      const options = { before: previousReport(promised), ended, separatesPromises: true, timing };
      expect(assumePromisesAtStart(options, at(100)).untilMs).toBe(untilMs);
    },
  );
  test('are left out of the report while a clone could promise, even after a promise', () => {
    const inherited = { untilMs: at(2_000), othersUntilMs: at(2_000) };
    const request = makePromiseRequest();
    const { promises } = respondToRequest(responder({ promises: inherited }), request, at(1_000));
    const reported = [1_999, 2_000, 16_000].map(
      (ms) => buildPromiseFields({ highestTermSeen: 1 }, promises, at(ms)).promised,
    );
    expect(reported).toEqual([undefined, true, false]);
  });
  test('are reported until they expire, and unknown counts as promised', () => {
    expect(hasLivePromise({ untilMs: at(100) }, at(99))).toBe(true);
    expect(hasLivePromise({ untilMs: at(100) }, at(100))).toBe(false);
    expect(hasLivePromise(null, at(100))).toBe(true);
    expect(buildPromiseFields({ highestTermSeen: 7 }, { untilMs: at(100) }, at(100))).toEqual({
      floor: 7,
      promised: false,
    });
    expect(buildPromiseFields({ highestTermSeen: 7 }, null, at(100))).toEqual({
      floor: 7,
    });
  });
});

describe('a round of requests', () => {
  const questions = [
    makePromiseRequest(),
    makePromiseRequest({ asked: cedar, nonce: 'b'.repeat(64) }),
  ];
  const round: PromiseRound = {
    term: t(1),
    sentMs: at(0),
    promiseMs: durationMs(15_000),
    requests: questions,
  };
  const response = (index: number, options: Partial<PromiseResponse> = {}): PromiseResponse => ({
    ...(questions[index] ?? makePromiseRequest()),
    outcome: 'promised',
    why: 'w',
    ...options,
  });
  const none = (node: string): string => wording(node);
  test('counts if every declared peer has promised', () => {
    expect(checkUnanimous(round, [birch, cedar], [response(0), response(1)])).toBe(null);
    expect(checkUnanimous(round, [cedar], [null, response(1)])).toBe(null);
  });
  test('does not count if any peer is missing', () => {
    expect(checkUnanimous(round, [], [])).toEqual(wording());
    expect(checkUnanimous(round, [birch, cedar], [response(0), null])).toEqual(none(cedar));
    expect(checkUnanimous(round, [birch, cedar], [response(0)])).toEqual(none(cedar));
    expect(
      checkUnanimous({ ...round, requests: [makePromiseRequest()] }, [birch, cedar], [response(0)]),
    ).toEqual(wording(cedar));
    expect(checkUnanimous({ ...round, term: t(2) }, [birch], [response(0)])).toEqual(
      wording(birch),
    );
    expect(
      checkUnanimous({ ...round, promiseMs: durationMs(15_001) }, [birch], [response(0)]),
    ).toEqual(wording(birch));
    expect(
      checkUnanimous(round, [birch], [response(0, { outcome: 'refused', why: 'no' })]),
    ).toEqual(wording(birch));
  });
  test.each<Partial<PromiseResponse>>([
    { validator: 'hub-2' as typeof v },
    { asker: cedar },
    { asked: cedar },
    { term: t(2) },
    { promiseMs: durationMs(15_001) },
    { nonce: 'b'.repeat(64) },
  ])('a response to another request does not count: %o', (options) => {
    expect(checkUnanimous(round, [birch], [response(0, options)])).toEqual(none(birch));
  });
});

describe("the holder's deadline", () => {
  const held = {
    ...createHoldState(amber, { relinquished: 0, highestTermSeen: 1 }),
    term: t(1),
    deadlineMs: at(12_000),
  };
  const round = { term: t(1), sentMs: at(10_000), promiseMs: durationMs(15_000) };
  test('is the later of its read and the promises, counted from the start of the round', () => {
    expect(onPromises(held, round, timing, at(11_000))).toEqual({ ...held, deadlineMs: 18_571 });
    expect(
      onPromises({ ...held, deadlineMs: at(20_000) }, round, timing, at(11_000)).deadlineMs,
    ).toBe(20_000);
  });
  test('is not extended for another term, without a term, or after it has passed', () => {
    expect(onPromises(held, { ...round, term: t(2) }, timing, at(11_000))).toBe(held);
    expect(onPromises(held, round, timing, at(12_000))).toBe(held);
    const idle = createHoldState(amber, { relinquished: 0, highestTermSeen: 1 });
    expect(onPromises(idle, round, timing, at(11_000))).toBe(idle);
  });
  test("a promise outlasts the holder's reliance on it, for any drift of the two clocks", async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 60_000 }),
        fc.double({ min: 0, max: 0.2, noNaN: true }),
        fc.double({ min: -1, max: 1, noNaN: true }),
        fc.double({ min: -1, max: 1, noNaN: true }),
        (promise, drift, a, b) => {
          const input = { drift, stopMs: durationMs(0), marginMs: durationMs(0) };
          const signsFor = usablePromiseMs(durationMs(promise), input) / (1 + a * drift);
          expect(signsFor).toBeLessThanOrEqual(promise / (1 + b * drift) + 1e-6);
        },
      ),
    );
  });
});

/**
 * One node identity on two machines: birch is cut off from the table and keeps promising, while a
 * clone takes over its report.
 */
test("a standby's clone reports no live promise only after the isolated original has stopped promising", () => {
  const item = makeReport({
    node: birch,
    writer: 'b'.repeat(32),
    sequence: 7,
    floor: 1,
    promised: false,
    leaseMs: 15_000,
  });
  const cutOff = { mode: 'writer', ackedMs: at(0) } as const;
  const waits = lapseMs(durationMs(15_000), timing);
  const copy = onReportRead(createWriterState('c'.repeat(32)), item, at(0));
  expect(
    checkTakeover(copy, {
      nowMs: at(waits),
      timing,
      idleReportMs: durationMs(1),
      lease: undefined,
      ended: false,
    }),
  ).toBe(null);
  const promises = assumePromisesAtStart({ before: item, ended: false, timing }, at(waits));
  const fieldsAt = (ms: number) =>
    makeReport({ node: birch, ...buildPromiseFields({ highestTermSeen: 2 }, promises, at(ms)) });
  const lapse = (ms: number) =>
    proveLapsed(fencing(), makeReport({ asks: [birch] }), {
      waitedMs: ms,
      timing,
      atMs: 0,
      candidate: fieldsAt(ms),
    }).outcome;
  // The slowest clock on one machine and the fastest on the other.
  const lastRealMs = maxSilenceMs / 0.95;
  expect(
    respondToRequest(responder({ writer: cutOff }), makePromiseRequest(), at(maxSilenceMs - 1))
      .answer.outcome,
  ).toBe('promised');
  expect(lapse((lastRealMs + 60_000 / 0.95) * 1.05)).toBe('none');
  expect(lapse(16_100_000)).toBe('proof');
});

/**
 * amber is cut off from AWS only, and keeps signing on birch's promises. A machine with a copy of
 * amber's disk waits for amber's report to stop changing.
 */
test('a clone of a holder under policy ask does not open when the report stops changing', () => {
  const item = makeReport({ writer: 'a'.repeat(32), sequence: 7, asks: [birch] });
  const held = { leaseMs: durationMs(15_000), stopMs: durationMs(3_000), timed: false };
  const holder = onAcknowledged(createWriterState('a'.repeat(32)), item, {
    ...held,
    sentMs: at(0),
  });
  const hold = {
    ...createHoldState(amber, { relinquished: 0, highestTermSeen: 1 }),
    term: t(1),
    deadlineMs: at(12_000),
  };
  const on = onPromises(
    hold,
    { term: t(1), sentMs: at(11_000), promiseMs: durationMs(60_000) },
    timing,
    at(11_500),
  );
  expect(holder.mode).toBe('writer');
  expect(maySign(on, at(40_000))).toBe(true);
  const copy = onReportRead(createWriterState('c'.repeat(32)), item, at(0));
  const now = {
    nowMs: at(40_000),
    timing,
    idleReportMs: durationMs(1),
    lease: undefined,
    ended: false,
  };
  expect(checkTakeover(copy, now)).toContain('NodeUnproven');
  const plain = makeReport({ writer: 'a'.repeat(32), sequence: 7 });
  expect(checkTakeover(onReportRead(createWriterState('c'.repeat(32)), plain, at(0)), now)).toBe(
    null,
  );
});

describe('a lapse under policy ask', () => {
  const input = { waitedMs: 100_000, timing, atMs: 0 };
  const holder = makeReport({ asks: [birch, cedar] });
  const candidateReport = (more: object = {}) =>
    makeReport({ node: birch, floor: 2, promised: false, ...more });
  const reason = (
    candidate: ReturnType<typeof candidateReport> | undefined,
    lease = fencing(),
    report = holder,
  ): string => {
    const found = proveLapsed(lease, report, { ...input, candidate });
    return found.outcome === 'none' ? found.reason : '';
  };
  test("is proven by the candidate's report", () => {
    expect(proveLapsed(fencing(), holder, { ...input, candidate: candidateReport() })).toEqual({
      outcome: 'proof',
      evidence: {
        kind: 'lapsed',
        node: amber,
        term: 2,
        by: wording(amber, 'term 1'),
        atMs: 0,
        how: wording('100000 ms', '18579 ms', birch),
      },
    });
  });
  test("needs a candidate that is one of the holder's peers", () => {
    const refusal = (node: string) => wording(node, 'term 1');
    expect(reason(candidateReport(), fencing(), makeReport({ asks: [cedar] }))).toEqual(
      refusal(birch),
    );
    expect(
      reason(candidateReport(), fencing({ candidate: amber }), makeReport({ asks: [amber] })),
    ).toEqual(refusal(amber));
  });
  test('needs a report from the candidate itself', () => {
    expect(reason(undefined)).toEqual(wording(birch));
    expect(reason(candidateReport({ node: cedar }))).toEqual(wording(cedar, birch));
    expect(reason(candidateReport({ validator: 'hub-2' }))).toEqual(wording(birch));
  });
  test('needs a candidate that has read this term and has no live promise', () => {
    expect(reason(candidateReport({ floor: 1 }))).toEqual(wording(birch, 'term 2'));
    const live = wording(birch);
    expect(reason(candidateReport({ promised: true }))).toEqual(live);
    expect(reason(makeReport({ node: birch, floor: 2 }))).toEqual(live);
  });
  test('still needs the wait', () => {
    expect(
      proveLapsed(fencing(), holder, { ...input, waitedMs: 18_578, candidate: candidateReport() }),
    ).toEqual({
      outcome: 'none',
      reason: wording('18578', '18579 ms'),
    });
  });
});
