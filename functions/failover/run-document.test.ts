import { expect, test } from 'vitest';
import type { CommandResult } from '../../adapters/aws/fencing/ssm-command.ts';
import { never } from '../../test/support/deps.ts';
import { VirtualClock } from '../../test/support/virtual-clock.ts';
import { runDocument } from './run-document.ts';

const done: CommandResult = { outcome: 'done', output: {} };
const busy: CommandResult = {
  outcome: 'failed',
  reason: 'another command of this validator is at work',
  code: 'Refused',
};
const old: CommandResult = {
  outcome: 'failed',
  reason: 'this node has seen term 9',
  code: 'OldTerm',
};

/** Each command ends with the next of these results. The last one repeats. */
const tryWith = async (results: readonly CommandResult[], limitMs = 45_000) => {
  const clock = new VirtualClock();
  const sentMs: number[] = [];
  const result = await clock.run(
    runDocument({
      clock,
      send: async (attempt) => {
        sentMs.push(clock.monotonicMs());
        return String(attempt);
      },
      result: async (commandId) => results[Number(commandId)] ?? { outcome: 'pending' },
      isFinal: (ended) => ended.outcome === 'failed' && ended.code === 'OldTerm',
      limitMs,
      signal: never,
    }),
  );
  return { result, sentMs: sentMs.map((ms) => ms - (sentMs[0] ?? 0)) };
};

test.each<[string, CommandResult[], CommandResult, number[]]>([
  ['one that does its work is sent once', [done], done, [0]],
  [
    'one that came to nothing is sent again, further apart',
    [busy, { outcome: 'unknown', reason: 'SSM reports Undeliverable' }, done],
    done,
    [0, 3_000, 9_000],
  ],
  ['three are enough', [busy, busy, busy, done], busy, [0, 3_000, 9_000]],
  ['one that can end in no other way is sent once', [old, done], old, [0]],
  ['one without an end is waited for', [], { outcome: 'pending' }, [0]],
])('%s', async (_, results, result, sentMs) => {
  expect(await tryWith(results)).toEqual({ result, sentMs });
});
test('does not retry when there is no time left', async () => {
  expect(await tryWith([busy, done], 3_000)).toEqual({ result: busy, sentMs: [0] });
});

test.each([
  ['ThrottlingException', 2, 'done'],
  ['AccessDeniedException', 1, 'thrown'],
  ['InvalidInstanceId', 1, 'thrown'],
])('a send that fails once with %s is made %i times', async (name, expectedSends, expected) => {
  const clock = new VirtualClock();
  let sends = 0;
  const send = async (): Promise<string> => {
    sends += 1;
    if (sends === 1) throw Object.assign(new Error(), { name });
    return 'id';
  };
  const outcome = await clock
    .run(runDocument({ clock, send, result: async () => done, limitMs: 45_000, signal: never }))
    .then(
      (result) => result.outcome,
      () => 'thrown',
    );
  expect([sends, outcome]).toEqual([expectedSends, expected]);
});
