import { expect, test } from 'vitest';
import { describeCompanionProblem } from './companions.ts';

test('a problem is described as a sentence about its unit', () => {
  expect(describeCompanionProblem('feeder.service on amber', 'crashing')).toBe(
    'Companion service feeder.service on amber keeps crashing.',
  );
});
