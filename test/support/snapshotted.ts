import { expect, onTestFinished } from 'vitest';
import { toStableText } from './wording.ts';

const messages = new Set<string>();

// Vitest may try a matcher several times, so the snapshot is taken once, when the test ends.
const record = (message: string): void => {
  if (messages.size === 0) {
    onTestFinished(() => {
      // A column in a temporary file depends on the length of the paths that the file holds.
      const text = toStableText([...messages]).replace(/(<tmp>\S+:\d+):\d+/g, '$1:<column>');
      messages.clear();
      expect(text).toMatchSnapshot('messages');
    });
  }
  messages.add(message);
};

/**
 * Matches a message, or an error with its name, that contains all of `data`. The wording goes into
 * the test's snapshot, while the fields around it stay in the assertion. Not for concurrent tests.
 *
 *     expect(result).toEqual({ ok: false, reason: snapshotted(node) });
 *     expect(read).toThrow(snapshotted('StateBroken', file));
 */
export const snapshotted = (...data: readonly (string | number)[]): string => {
  const matcher = {
    $$typeof: Symbol.for('jest.asymmetricMatcher'),
    asymmetricMatch: (actual: unknown): boolean => {
      const text = actual instanceof Error ? `${actual.name}: ${actual.message}` : actual;
      // A single word is a code or a state, such as `ok`, and must not pass for a message.
      if (typeof text !== 'string' || !text.includes(' ')) return false;
      if (!data.every((value) => text.includes(String(value)))) return false;
      record(text);
      return true;
    },
    toString: () => 'Snapshotted',
    toAsymmetricMatcher: () => `Snapshotted ${JSON.stringify(data)}`,
  };
  return matcher as unknown as string;
};
