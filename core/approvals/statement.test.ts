import { describe, expect, test } from 'vitest';
import { wording } from '../../test/support/message-matchers.ts';
import {
  isPlaceholder,
  mentionsName,
  acknowledgesChainNotSeen,
  chainNotSeenPhrase,
  prefixNodeName,
  checkStatement,
} from './statement.ts';

const nodeNames = ['amber', 'i-0a11ce0000000001'];
const unnamed = wording('amber', 'i-0a11ce0000000001');

describe('a statement about a node', () => {
  test.each([
    'I cut the power of amber at the PDU',
    'Amber: both cords pulled.',
    'i-0a11ce0000000001 is terminated, I saw it in the console',
    'AMBER’S disk is out',
    'I pulled the plug of amber … and saw it dark',
    '我已经拔掉 amber 的电源',
    `Cut amber’s power; ${chainNotSeenPhrase}`,
    'amber is off',
    'amber: amber off',
  ])('counts: %s', (statement) => {
    expect(checkStatement(statement, nodeNames)).toBe(null);
  });
  test.each([
    'what you did',
    '"what you did"',
    '“What you did.”',
    '  WHAT   YOU DID…',
    '‘what you did’ ...',
    'ｗｈａｔ ｙｏｕ ｄｉｄ',
    'what\u200b you did',
    'what-you-did',
    '…',
    '...',
    '"…"',
    '',
    ' ',
    '<text>',
    'what I did so that the node cannot sign',
    'amber: what you did',
    'what you did (i-0a11ce0000000001)',
    'What did you do?',
    'amber',
    'amber amber amber',
    `amber; ${chainNotSeenPhrase}`,
    'your statement that no other copy of the key can sign',
    'I removed the key from ... and no other copy of it can sign',
  ])("is recognized as one of Baton's examples, however it was typed: %s", (statement) => {
    expect(checkStatement(statement, nodeNames)).toEqual(wording());
  });
  test.each([
    ['amber off', wording('10')],
    ['x', wording('10')],
    ['a......................', wording('10')],
    ['amber amber ok', wording()],
    ['I pulled both power cords.', unnamed],
    ['I cut the power of birch.', unnamed],
    ['I cut the power of amber-2.', unnamed],
    ['I cut the power of chamber 7.', unnamed],
    ['I cut the power of i-0a11ce00000000012.', unnamed],
  ])('does not describe what was done: %s', (statement, reason) => {
    expect(checkStatement(statement, nodeNames)).toEqual(reason);
  });
});

test('a name matches only as a whole word', () => {
  expect(
    ['hub-1', '(hub-1)', 'the hub-1, dark', 'x - hub-1'].map((text) => mentionsName(text, 'hub-1')),
  ).toEqual([true, true, true, true]);
  expect(
    ['hub-10', 'hub-1-a', 'my-hub-1', 'ahub-1', 'hub'].map((text) => mentionsName(text, 'hub-1')),
  ).toEqual([false, false, false, false, false]);
});
test('special characters in a name match literally', () => {
  expect(
    ['hub.1 is dark', 'hub+1 is dark', 'hub1 is dark'].map((text) => mentionsName(text, 'hub.1')),
  ).toEqual([true, false, false]);
});
test('the typed name is prefixed to a statement that lacks it', () => {
  expect(prefixNodeName('I pulled the plug.', 'amber')).toBe('amber: I pulled the plug.');
  expect(prefixNodeName('I pulled the plug of Amber.', 'amber')).toBe(
    'I pulled the plug of Amber.',
  );
});
test('an operator can acknowledge that the chain cannot confirm the statement', () => {
  expect([
    acknowledgesChainNotSeen('Power of amber cut. Chain not seen!'),
    acknowledgesChainNotSeen('Power of amber cut, seen dark.'),
  ]).toEqual([true, false]);
});
test('the examples for the key and the breaker are recognized too', () => {
  const ours = [
    'I removed the key from … and no other copy of it can sign',
    'what you found, and why it is safe now',
  ];
  expect(ours.map((text) => isPlaceholder(text, []))).toEqual([true, true]);
  expect(isPlaceholder('I removed the key from amber; no other copy can sign.', [])).toBe(false);
});
