import { describe, expect, test } from 'vitest';
import { amber, birch } from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { isDrainRequest, operatorRequest } from './request.ts';

const listIssues = (request: object): string[] =>
  operatorRequest
    .safeParse(request)
    .error?.issues.map(({ path, message }) => `${path.join('.')}: ${message}`) ?? [];
const move = (execution: string, kind = 'failover') => ({
  want: 'move',
  execution,
  reason: 'Asked.',
  move: { validator: 'hub-1', kind },
});
const id = '0123456789ab';
const moves = [{ validator: 'hub-1', from: amber, to: birch, term: 1, config: 'c'.repeat(64) }];
const list = (kind: string, machines: string[], moves: object[]) => ({
  want: 'moves',
  id,
  kind,
  machines,
  reason: 'Asked.',
  moves,
});

describe("the name of an operator's execution", () => {
  const refusal = 'execution: expected VALIDATOR.tTERM.by-hand-…';
  test.each([
    ['hub-1.t1.by-hand-1', 'failover'],
    ['hub-1.t12.by-hand-a1-b2', 'switchover'],
    ['hub-1.t1.lower-floor-a1', 'failover'],
    ['hub-1.t1.drill-real-a1', 'switchover'],
  ])('may be %s for a %s', (execution, kind) => {
    expect(listIssues(move(execution, kind))).toEqual([]);
  });
  test.each([
    ['one that Watch uses', 'hub-1.t1.again-0a1b2c3d'],
    ["another validator's", 'hub-2.t1.by-hand-1'],
    ["a drill's, which would exempt a failover from the limits", 'hub-1.t1.drill-real-a1'],
    ['without a term', 'hub-1.tx.by-hand-1'],
    ['followed by another name', 'hub-1.t1.by-hand-1.t2.x'],
    ['preceded by another line', 'x\nhub-1.t1.by-hand-1'],
  ])('may not be %s', (_, execution) => {
    expect(listIssues(move(execution))).toContain(refusal);
  });
});

test.each([
  ['a drain', list('drain', [amber], moves), []],
  ['a drain of an idle machine', list('drain', [amber], []), []],
  ['a drain of no machine', list('drain', [], moves), [wording()]],
  ['a return', list('return', [], moves), []],
  ['a return that names a machine', list('return', [amber], moves), [wording()]],
  ['an empty return', list('return', [], []), [wording()]],
])('validates %s', (_, request, issues) => {
  expect(listIssues(request)).toEqual(issues);
});

test.each([
  [list('drain', [amber], moves), true],
  [{ want: 'undo-drain', machines: [amber] }, true],
  [{ want: 'cancel-moves', id }, true],
  [move('hub-1.t1.by-hand-1'), false],
  [{ want: 'alert-test' }, false],
  [{ want: 'tell-stop' }, false],
])('only the stack executes the requests about drains (%#)', (request, isDrain) => {
  expect(isDrainRequest(operatorRequest.parse(request))).toBe(isDrain);
});
