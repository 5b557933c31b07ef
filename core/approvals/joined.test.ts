import { expect, test } from 'vitest';
import { isAnnounced, toJoinedId } from './joined.ts';

test('a joined request keeps the length of its id, and is not announced', () => {
  const id = `${'a'.repeat(12)}${'b'.repeat(20)}`;
  expect(toJoinedId(id)).toBe(`${'0'.repeat(12)}${'b'.repeat(20)}`);
  expect(isAnnounced({ id: toJoinedId(id) })).toBe(false);
  expect(isAnnounced({ id })).toBe(true);
});
