import { describe, expect, test } from 'vitest';
import { makeAssessInput } from '../../../test/support/assess.ts';
import {
  amber,
  birch,
  cedar,
  makeConfig,
  makeLease,
  makeReport,
  run,
  t,
} from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { epochMs } from '../../safety/time.ts';
import { assessRequest } from './assess.ts';
import type { AssessInput } from './assess-input.ts';

const two = makeConfig();
const config = { ...two, nodes: [...two.nodes, { ...two.nodes[1]!, id: cedar, name: 'cedar' }] };
const cause = (kind: 'operator' | 'drill' | 'verdict') => ({ kind, by: 'robin', reason: 'x' });

/** birch has the key and does not sign; amber is further ahead than cedar. */
const assess = (change: Partial<AssessInput> = {}, request: Partial<AssessInput['request']> = {}) =>
  assessRequest({
    ...makeAssessInput(),
    config,
    configHash: 'c',
    lease: makeLease({ holder: birch, term: t(2), phase: 'RELEASED' }),
    reports: {
      [amber]: makeReport(),
      [birch]: makeReport({ node: birch, build: 'b2 (protocols 2-3)' }),
      [cedar]: makeReport({ node: cedar, height: 99 }),
    },
    silent: [],
    verdict: 'failing',
    paused: null,
    nowMs: epochMs(2),
    history: [{ execution: 'e', atMs: 1 }],
    claimRunning: false,
    dryRun: false,
    approvalAlways: false,
    window: null,
    request: {
      execution: run('one'),
      kind: 'failover',
      cause: cause('operator'),
      onward: { first: amber, tried: [birch] },
      ...request,
    },
    ...change,
  });

describe('after a new holder did not sign', () => {
  test.each(['operator', 'drill', 'verdict'] as const)(
    'a move that %s began continues to an untried node',
    (kind) => {
      const found = assess({}, { cause: cause(kind) });
      expect(found).toMatchObject({ plan: { holder: birch, candidate: cedar } });
      expect(found.gates.find(({ gate }) => gate === 'cool-down')?.required).toEqual(wording());
    },
  );
  test('the first holder is the last choice', () => {
    expect(assess({}, { onward: { first: amber, tried: [cedar, birch] } })).toMatchObject({
      plan: { candidate: amber },
    });
  });
  test('no node gets the key twice', () => {
    const found = assess({}, { onward: { first: amber, tried: [cedar, amber, birch] } });
    expect(found).toMatchObject({
      code: 'NoCandidate',
      sentence: wording(),
    });
    expect(found.gates).toContainEqual({
      gate: 'candidate',
      node: null,
      seen: wording(),
      required: wording(),
      verdict: 'closed',
    });
  });
  test.each([
    ['healthy', 'Recovered'],
    ['unobservable', 'Unobservable'],
    ['halted', 'ChainHalted'],
  ] as const)('a holder that is %s is not fenced, whatever the requester', (verdict, code) => {
    expect(assess({ verdict })).toMatchObject({ code });
  });
});
