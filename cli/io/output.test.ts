import { expect, test } from 'vitest';
import { createOutput, type CommandResult, type Output } from './output.ts';

const capture = (json: boolean, use: (output: Output) => void): string => {
  const written: string[] = [];
  const write = (text: string): void => void written.push(text);
  use(
    createOutput(
      { json, verbose: false },
      { out: write, err: write, setExitCode: () => undefined, terminal: false },
    ),
  );
  return written.join('');
};

test.each<[Partial<CommandResult>, string]>([
  [{ next: null }, 'A\n'],
  [{ next: 'B' }, 'A\n  next: B\n'],
  [{ next: 'B', styled: true }, 'A\n  next: B\n'],
  [
    { next: { before: ['B'], qualifier: 'C', action: 'D', after: ['E'] } },
    'A\n  B\n  next, C: D\n  E\n',
  ],
])('advice ends the text of a result, and stays out of its JSON: %j', (fields, text) => {
  const result = { lines: ['A'], json: {}, ...fields };
  expect(capture(false, (output) => output.result(result))).toBe(text);
  expect(capture(false, (output) => output.show(result, 'T'))).toBe(`T\n${text}`);
  expect(JSON.parse(capture(true, (output) => output.result(result)))).toEqual({});
});
