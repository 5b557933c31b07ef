import { expect, onTestFinished } from 'vitest';
import { toStableText } from './wording.ts';

/**
 * Matchers that stand for a message within an expected value, so that a test asserts codes and
 * fields exactly and leaves the wording to its snapshot:
 *
 *     expect(result).toEqual({ code: 'Paused', message: wording('hub-1') });
 *     expect(read).toThrow(wording('StateBroken', file));
 *
 * They do not work under `.not` or in concurrent tests.
 */

type Datum = string | number;

/** The messages that the running test has matched. Vitest may try a matcher several times. */
const matched = new Set<string>();

const addToSnapshot = (message: string): void => {
  const isFirst = matched.size === 0;
  matched.add(message);
  if (!isFirst) return;
  onTestFinished((context) => {
    // A column in a temporary file depends on the length of the paths that the file holds.
    const text = toStableText([...matched]).replace(/(<tmp>\S+:\d+):\d+/g, '$1:<column>');
    matched.clear();
    if (context.task.result?.state !== 'fail') context.expect(text).toMatchSnapshot('wording');
  });
};

class Wording {
  readonly $$typeof = Symbol.for('jest.asymmetricMatcher');
  readonly data: readonly string[];

  constructor(data: readonly (Datum | Wording)[]) {
    this.data = data.flatMap((datum) => (datum instanceof Wording ? datum.data : String(datum)));
  }

  asymmetricMatch(actual: unknown): boolean {
    const text = actual instanceof Error ? `${actual.name}: ${actual.message}` : actual;
    // A single word is a code or a state, such as `ok`, and must not pass for a message.
    if (typeof text !== 'string' || !text.includes(' ')) return false;
    if (!this.data.every((datum) => text.includes(datum))) return false;
    addToSnapshot(text);
    return true;
  }

  toAsymmetricMatcher(): string {
    return `Wording<${this.data.join(', ')}>`;
  }
}

/**
 * Matches a message or error that names all of `data`, and adds it to the test's snapshot. Another
 * `wording` in `data` contributes its own. The type is that of the text that it stands for.
 */
export const wording = (...data: Datum[]): string => new Wording(data) as unknown as string;

/** For `toThrow`: an error whose message names `data`. A BatonError's name is its code. */
export const errorNamed = (name: string, ...data: Datum[]): Error =>
  expect.objectContaining({ name, message: wording(...data) }) as Error;
