import { describe, expect, test } from 'vitest';
import { run, v } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import {
  decisionFailure,
  decisionResponse,
  decisionRequest,
  getDecisionCommands,
  planPrefixPattern,
} from './decision.ts';

const request = { validator: v, purpose: 'approval', answer: 'approve', plan: 'f'.repeat(12) };
const response = { state: 'pending', counted: 1, quorum: 2, execution: run('one'), validator: v };
const failure = { code: 'PlanChanged', message: 'not that one', fix: 'Read the plan.' };

describe('a decision request', () => {
  test.each([
    {},
    { purpose: 'attestation', statement: 'x'.repeat(1_000) },
    { answer: 'deny' },
    { plan: '0123456789abcdef'.repeat(4) },
    { plan: 'a'.repeat(8) },
  ])('%j is accepted unchanged', (overrides) => {
    expect(decisionRequest.parse({ ...request, ...overrides })).toEqual({
      ...request,
      ...overrides,
    });
  });
  test.each([
    { by: 'arn:aws:iam::123456789012:user/eve' },
    { validator: 'A' },
    { purpose: 'failover' },
    { answer: 'approved' },
    { statement: '' },
    { statement: 'x'.repeat(1_001) },
  ])('%j is refused', (overrides) => {
    expect(decisionRequest.safeParse({ ...request, ...overrides }).success).toBe(false);
  });
  test.each([
    '',
    'f'.repeat(7),
    'f'.repeat(65),
    'F'.repeat(8),
    'g'.repeat(8),
    `${'f'.repeat(8)}\n`,
    ` ${'f'.repeat(8)}`,
  ])('the plan %j is refused', (plan) => {
    expect(planPrefixPattern.test(plan)).toBe(false);
    const found = decisionRequest.safeParse({ ...request, plan });
    expect(found.error?.issues.map(({ message }) => message)).toEqual([wording('64')]);
  });
});

test.each([
  ['approval', `baton approve hub-1 --plan ${'f'.repeat(12)}`, 'baton deny hub-1'],
  ['attestation', 'baton attest hub-1', 'baton deny hub-1 --attestation'],
] as const)('the commands for an %s are %s and %s', (purpose, yes, no) => {
  expect(getDecisionCommands({ purpose, validator: v, planHash: 'f'.repeat(64) })).toEqual({
    yes,
    no,
  });
});

describe('a decision response', () => {
  test.each([
    {},
    { state: 'approved', counted: 0 },
    { state: 'denied', counted: 50 },
    { state: 'expired', quorum: 10 },
  ])('%j is accepted', (overrides) => {
    expect(decisionResponse.parse({ ...response, ...overrides })).toEqual({
      ...response,
      ...overrides,
    });
  });
  test.each([
    { token: 'x' },
    { state: 'open' },
    { counted: -1 },
    { counted: 51 },
    { counted: 0.5 },
    { quorum: 0 },
    { quorum: 11 },
    { execution: 'a b' },
    { validator: '' },
  ])('%j is refused', (overrides) => {
    expect(decisionResponse.safeParse({ ...response, ...overrides }).success).toBe(false);
  });
});

describe('a failure', () => {
  test.each([
    {},
    { field: 'x'.repeat(400) },
    { message: 'x'.repeat(3_000), fix: 'y'.repeat(3_000) },
  ])('%j is accepted', (overrides) => {
    expect(decisionFailure.parse({ ...failure, ...overrides })).toEqual({
      ...failure,
      ...overrides,
    });
  });
  test.each(['Unexpected', '', 7, undefined])(
    'with the unknown code %j becomes WorkflowFailed and keeps its message',
    (code) => {
      expect(decisionFailure.parse({ ...failure, code })).toEqual({
        ...failure,
        code: 'WorkflowFailed',
      });
    },
  );
  test('with an overlong message is truncated', () => {
    const input = { message: 'm'.repeat(3_001), fix: 'x'.repeat(3_001), field: 'y'.repeat(401) };
    expect(decisionFailure.parse({ ...failure, ...input })).toEqual({
      code: 'PlanChanged',
      message: 'm'.repeat(3_000),
      fix: 'x'.repeat(3_000),
      field: 'y'.repeat(400),
    });
  });
  test.each([{ message: '' }, { fix: '' }, { field: '' }, { message: 7 }, { stack: 'at' }])(
    '%j is refused',
    (overrides) => {
      expect(decisionFailure.safeParse({ ...failure, ...overrides }).success).toBe(false);
    },
  );
});
