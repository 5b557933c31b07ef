import { expect, test } from 'vitest';
import { exitCodes } from '../../io/exit-codes.ts';
import { Pause, reportResult, type Setup } from './phase.ts';

const createSetup = (printed: string[]): Setup =>
  ({ context: { output: { progress: (line: string) => void printed.push(line) } } }) as Setup;

const result = { lines: ['next-1/amber: installed'], next: 'baton apply', json: {} };

test('a step that succeeds prints all but its advice, whatever the validator is called', () => {
  const printed: string[] = [];
  reportResult(createSetup(printed), result);
  expect(printed).toEqual(result.lines);
});

test('a step that fails prints its advice too', () => {
  const printed: string[] = [];
  const failed = { ...result, exitCode: exitCodes.notFit };
  expect(() => reportResult(createSetup(printed), failed)).toThrow(Pause);
  expect(printed).toEqual([...result.lines, expect.stringContaining(result.next)]);
});
