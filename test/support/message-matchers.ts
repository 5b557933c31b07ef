import { expect, onTestFinished } from 'vitest';

/**
 * Matchers that stand for a message within an expected value, so that a test asserts codes and
 * fields exactly and leaves the wording to its snapshot:
 *
 *     expect(result).toEqual({ code: 'Paused', message: wording('hub-1') });
 *
 * They do not work under `.not` or in concurrent tests.
 */

type Datum = string | number;

/** The messages that the running test has matched, in order. */
const matched: string[] = [];

const addToSnapshot = (message: string): void => {
  if (matched.push(message) > 1) return;
  onTestFinished((context) => {
    const messages = matched.splice(0).join('\n');
    if (context.task.result?.state !== 'fail') context.expect(messages).toMatchSnapshot('wording');
  });
};

class Wording {
  readonly $$typeof = Symbol.for('jest.asymmetricMatcher');
  readonly data: readonly string[];

  constructor(data: readonly (Datum | Wording)[]) {
    this.data = data.flatMap((datum) => (datum instanceof Wording ? datum.data : String(datum)));
  }

  asymmetricMatch(actual: unknown): boolean {
    if (typeof actual !== 'string' || actual === '') return false;
    if (!this.data.every((datum) => actual.includes(datum))) return false;
    addToSnapshot(actual);
    return true;
  }

  toAsymmetricMatcher(): string {
    return `Wording<${this.data.join(', ')}>`;
  }
}

/**
 * Matches a message that names all of `data`, and adds it to the test's snapshot. Another
 * `wording` in `data` contributes its own. The type is that of the text that it stands for.
 */
export const wording = (...data: Datum[]): string => new Wording(data) as unknown as string;

/** For `toThrow`: an error whose message names `data`. A BatonError's name is its code. */
export const errorNamed = (name: string, ...data: Datum[]): Error =>
  expect.objectContaining({ name, message: wording(...data) }) as Error;
