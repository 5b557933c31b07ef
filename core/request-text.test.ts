import { expect, test } from 'vitest';
import { joinRequestText } from './request-text.ts';

test('a request is one line of the parts that it has, with the cause last', () => {
  expect(joinRequestText({ cause: 'It is\ndown.', risk: '', effect: 'Fence amber.' })).toBe(
    'What will happen: Fence amber. What happened: It is down.',
  );
});
