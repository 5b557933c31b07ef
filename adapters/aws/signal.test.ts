import { expect, test } from 'vitest';
import { withSignal } from './signal.ts';

test('a signal is passed through, and without one the option is omitted', () => {
  const { signal } = new AbortController();
  expect(withSignal(signal).abortSignal).toBe(signal);
  expect(withSignal(undefined)).toStrictEqual({});
});
