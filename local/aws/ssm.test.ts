import { afterEach, expect, test } from 'vitest';
import type { Clock } from '../../core/safety/time.ts';
import { VirtualClock } from '../../test/support/virtual-clock.ts';
import type { LocalMachine, ScriptResult } from '../machines.ts';
import type { Caller } from './server.ts';
import { documentOf, LocalSsm, type AgentWhim } from './ssm.ts';

/** The ends that SSM tells of a command, and agents that do not do as it tells. */

const document = documentOf({
  schemaVersion: '2.2',
  description: 'Says something.',
  parameters: {},
  mainSteps: [
    {
      name: 'say',
      action: 'aws:runShellScript',
      precondition: { StringEquals: ['platformType', 'Linux'] },
      inputs: { timeoutSeconds: 60, runCommand: ['say'] },
    },
  ],
});
const me: Caller = { arn: 'arn:aws:iam::123456789012:role/baton', id: 'x' } as unknown as Caller;
let ran: number[] = [];
afterEach(() => {
  ran = [];
});

const machineOf = (
  clock: Clock,
  of: Partial<LocalMachine> & { answer?: ScriptResult },
): LocalMachine => ({
  reachable: () => true,
  powerOff: async () => undefined,
  state: () => 'running',
  run: async () => {
    ran.push(clock.monotonicMs());
    return of.answer ?? { exitCode: 0, stdout: 'done', stderr: '' };
  },
  ...of,
});

/** What the service says of one command after each of these milliseconds. */
const told = async (
  of: Partial<LocalMachine> & { answer?: ScriptResult; whim?: AgentWhim },
  afterMs: readonly number[],
): Promise<unknown[]> => {
  const clock = new VirtualClock();
  const machine = machineOf(clock, of);
  const ssm = new LocalSsm({
    ...{ machines: { get: () => machine }, clock, documents: { say: document }, visibleAfterMs: 0 },
    whim: () => of.whim ?? {},
  });
  const look = async (): Promise<unknown[]> => {
    const sent = (await ssm.handle(
      'SendCommand',
      { DocumentName: 'say', InstanceIds: ['i-1'], Comment: 'c', TimeoutSeconds: 30 },
      me,
    )) as {
      Command: { CommandId: string };
    };
    const seen: unknown[] = [];
    for (const ms of afterMs) {
      await clock.sleep((ms - clock.monotonicMs()) as never);
      const found = (await ssm.handle(
        'GetCommandInvocation',
        { CommandId: sent.Command.CommandId, InstanceId: 'i-1' },
        me,
      )) as Record<string, string>;
      seen.push(
        `${found['Status']} ${found['StatusDetails']} ${found['StandardOutputContent']?.length}`,
      );
    }
    return seen;
  };
  return clock.run(look());
};

test('a machine that cannot be reached: given up after the time to deliver and the time to run', async () => {
  expect(await told({ reachable: () => false }, [31_000, 89_000, 91_000])).toEqual([
    'Pending Pending 0',
    'Pending Pending 0',
    'TimedOut DeliveryTimedOut 0',
  ]);
});
test('a machine that is gone for good', async () => {
  expect(await told({ state: () => 'terminated' }, [10])).toEqual(['Failed Undeliverable 0']);
});
test('a script that failed, and one that printed more than the service shows', async () => {
  expect(await told({ answer: { exitCode: 1, stdout: 'no', stderr: '' } }, [10])).toEqual([
    'Failed Failed 2',
  ]);
  expect(
    await told({ answer: { exitCode: 0, stdout: 'x'.repeat(30_000), stderr: '' } }, [10]),
  ).toEqual(['Success Success 24000']);
});
test('an agent that is late runs what the service has given up, and one that runs it twice tells it once', async () => {
  expect(await told({ whim: { lateMs: 5_000 } }, [10, 6_000])).toEqual([
    'TimedOut ExecutionTimedOut 0',
    'TimedOut ExecutionTimedOut 0',
  ]);
  expect(ran).toEqual([5_000]);
  expect(await told({ whim: { times: 2 } }, [10])).toEqual(['Success Success 4']);
  expect(ran.length).toBe(3);
});
