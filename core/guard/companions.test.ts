import { expect, test } from 'vitest';
import { wording } from '../../test/support/message-matchers.ts';
import { describeCompanionProblem } from './companions.ts';

test('a problem is described as a sentence about its unit', () => {
  expect(describeCompanionProblem('feeder.service on amber', 'crashing')).toEqual(
    wording('feeder.service on amber'),
  );
});
