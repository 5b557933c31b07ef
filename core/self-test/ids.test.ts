import { expect, test } from 'vitest';
import type { ValidatorId } from '../safety/ids.ts';
import { epochMs } from '../safety/time.ts';
import { createThrowawayId, getCreationTime, isThrowaway } from './ids.ts';

test('a throwaway id holds the second of its creation', () => {
  const id = createThrowawayId(epochMs(1_800_000_000_999), '12ab');
  expect(id).toBe('baton-self-test-1800000000-12ab');
  expect(getCreationTime(id)).toBe(1_800_000_000_000);
});

test('a throwaway id without a time counts as long abandoned', () => {
  expect(getCreationTime('baton-self-test-x' as ValidatorId)).toBe(0);
});

test('only the ids that start with the prefix are reserved', () => {
  expect(isThrowaway('baton-self-test-1-ab.t1.by-hand')).toBe(true);
  expect(isThrowaway('my-baton-self-test-')).toBe(false);
});
