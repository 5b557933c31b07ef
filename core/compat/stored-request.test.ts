import { expect, test } from 'vitest';
import { joinRequestText, parseRequestText } from './stored-request.ts';

test('a request is one line of the parts that it has, with the cause last', () => {
  expect(joinRequestText({ cause: 'It is\ndown.', risk: '', effect: 'Fence amber.' })).toBe(
    'What will happen: Fence amber. What happened: It is down.',
  );
});

test('a part of a request may span lines', () => {
  expect(parseRequestText('What will happen: Fence\namber. Risk: None.')).toEqual({
    effect: 'Fence\namber.',
    risk: 'None.',
  });
});

test('the markers are those of release 0.3.0', () => {
  const parts = { effect: 'a', powerCut: 'b', risk: 'c', moves: 'd', approvers: 'e', cause: 'f' };
  const stored =
    'What will happen: a Power cut: b Risk: c Moves: d Approvals needed: e What happened: f';
  expect(joinRequestText(parts)).toBe(stored);
  expect(parseRequestText(stored)).toEqual(parts);
});
