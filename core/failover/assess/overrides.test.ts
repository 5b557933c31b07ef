import { expect, test } from 'vitest';
import { byHand, byWatch, makeAssessInput } from '../../../test/support/assess.ts';
import {
  amber,
  at,
  birch,
  fencing,
  makeConfig,
  makeLease,
  proof,
  run,
  t,
} from '../../../test/support/core.ts';
import { createAttempt } from '../attempts.ts';
import { assessRequest } from './assess.ts';
import type { AssessInput } from './assess-input.ts';

const { nowMs, configHash } = makeAssessInput();
const settled = (...names: string[]) => ({
  history: names.map((execution, index) => ({ execution, atMs: nowMs - 1_000 * (index + 1) })),
});
const switchover = { ...createAttempt({ ...byHand, execution: run('moved') }, 0), planned: true };
const lost = { view: 'few-show-misses', verdict: 'unobservable', silent: [amber] } as const;
const drained = { drains: { [birch]: 'drained' } } as const;
const fenced = (evidence = proof()) => ({ lease: fencing({ phase: 'FENCED', evidence }) });

const summarize = (input: Partial<AssessInput>, approvers: string[]): string => {
  const config = makeConfig({ policy: { mode: 'auto', approvers } });
  const result = assessRequest(makeAssessInput({ config, ...input }));
  if (result.decision === 'refused') return result.code;
  return result.approvalRequired ? `asks: ${result.plan.overrides?.[0]?.kind}` : 'moves';
};

test.each<[string, Partial<AssessInput>, string, string]>([
  ['a failover', settled('x'), 'asks: limit', 'CoolDown'],
  ['three failovers', settled('x', 'y', 'z'), 'asks: limit', 'CircuitBreaker'],
  ['a switchover', { ...settled('moved'), attempts: [switchover] }, 'moves', 'moves'],
  [
    'a drain, a return and a drill',
    settled('a.t1.drain-0123456789ab', 'a.t2.return-0123456789ab', 'a.t3.drill-back-1'),
    'moves',
    'moves',
  ],
  ['a limit and no standby', { ...settled('x'), silent: [birch] }, 'CandidateNotReady', 'CoolDown'],
  ['a forgotten drain', drained, 'asks: drain', 'CandidateNotReady'],
  [
    'a drained machine that is off',
    { ...drained, silent: [birch] },
    'CandidateNotReady',
    'CandidateNotReady',
  ],
  [
    'a drain, on request',
    { ...drained, request: byHand },
    'CandidateNotReady',
    'CandidateNotReady',
  ],
  ['the loss of the holder and a vantage', lost, 'asks: vantages', 'Unobservable'],
  ['the same, on request', { ...lost, request: byHand }, 'asks: vantages', 'Unobservable'],
  ['the same, after the fence', { ...lost, ...fenced() }, 'asks: vantages', 'moves'],
  [
    'the same, with the last duty in the proof',
    { ...lost, ...fenced(proof({ watermark: at(100, 0, 3) })) },
    'moves',
    'moves',
  ],
  [
    'a silent guard, with no miss in view',
    { ...lost, view: 'few' },
    'Unobservable',
    'Unobservable',
  ],
  [
    'misses in one view, with a live guard',
    { ...lost, silent: [] },
    'Unobservable',
    'Unobservable',
  ],
  ['a dead node whose guard has a record', { view: 'few' }, 'moves', 'moves'],
  [
    'a dead node whose guard has none',
    { view: 'few', duty: { kind: 'slot' } },
    'asks: vantages',
    'Unobservable',
  ],
  ['the loss of every vantage', { view: 'none', request: byHand }, 'Unobservable', 'Unobservable'],
])('mode auto after %s', (_, input, withApprovers, without) => {
  expect([summarize(input, ['role/approver']), summarize(input, [])]).toEqual([
    withApprovers,
    without,
  ]);
});

const move = { term: t(2), claim: run('moved') };
const approved = {
  ...move,
  config: configHash,
  wayBack: true,
  probationMs: 120_000,
  fewVantages: false,
};
const movedAgo = (agoMs: number) =>
  makeLease({ ...move, evidence: proof({ node: birch, atMs: nowMs - agoMs }) });
const onward = { ...byHand, execution: move.claim, onward: { first: birch, tried: [amber] } };

test.each<[string, Partial<AssessInput>, boolean]>([
  ['soon after the move', {}, true],
  ['later', { lease: movedAgo(120_000) }, false],
  ['later, by the same execution', { lease: movedAgo(900_000), request: onward }, true],
  ["on an operator's request", { request: byHand }, false],
  ['as a switchover', { request: { ...byWatch, kind: 'switchover' } }, false],
  ['under another configuration', { configHash: 'd'.repeat(64) }, false],
  ['in another term', { approved: { ...approved, term: t(1) } }, false],
  ['after a takeover', { approved: { ...approved, claim: run('other') } }, false],
  ['if the plan named none', { approved: { ...approved, wayBack: false } }, false],
  ['without a record', { approved: undefined }, false],
  ['to a drained machine', drained, false],
])('whether an approval covers the way back %s', (_, change, isCovered) => {
  const result = assessRequest(makeAssessInput({ lease: movedAgo(119_999), approved, ...change }));
  expect(result).toMatchObject({ approvalRequired: !isCovered, plan: { candidate: birch } });
  expect(result.decision === 'proceed' && result.plan.undoes).toBe(
    isCovered ? move.claim : undefined,
  );
});
