import { expect, test } from 'vitest';
import { findAssessment } from './assessment.ts';

const first = { name: 'Assess', output: { plan: 'first' } };
const second = { name: 'Assess', output: { plan: 'second' } };
const refused = { name: 'Assess', output: { decision: 'refused' } };
const woken = { name: 'TakeTerm', output: { state: 'woken' } };
const taken = { name: 'TakeTerm', output: { state: 'taken', term: 2 } };

test.each([
  ['was refused', [refused], undefined],
  ['lost its only candidate', [first, woken, refused], 'first'],
  ['chose another candidate', [first, woken, second, taken], 'second'],
  ['fenced the holder, and then gave it a new term', [first, taken, second, taken], 'first'],
])('the plan of an execution that %s', (_, exits, plan) => {
  expect(findAssessment(exits)?.['plan']).toBe(plan);
});
