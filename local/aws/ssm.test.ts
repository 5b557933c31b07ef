import { afterEach, expect, test } from 'vitest';
import { type Clock, durationMs } from '../../core/safety/time.ts';
import { VirtualClock } from '../../test/support/virtual-clock.ts';
import type { LocalMachine, ScriptResult } from '../machines.ts';
import type { Caller } from './server.ts';
import { parseDocument, LocalSsm, type AgentQuirk } from './ssm.ts';

/**
 * The final statuses that SSM reports for a command, and agents that behave differently from that
 * status.
 */

const document = parseDocument({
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
const caller: Caller = {
  arn: 'arn:aws:iam::123456789012:role/baton',
  id: 'x',
} as unknown as Caller;
let ran: number[] = [];
afterEach(() => {
  ran = [];
});

const createMachine = (
  clock: Clock,
  options: Partial<LocalMachine> & { answer?: ScriptResult },
): LocalMachine => ({
  reachable: () => true,
  powerOff: async () => undefined,
  state: () => 'running',
  run: async () => {
    ran.push(clock.monotonicMs());
    return options.answer ?? { exitCode: 0, stdout: 'done', stderr: '' };
  },
  ...options,
});

/** The status of one command after each of these delays in milliseconds. */
const pollStatuses = async (
  options: Partial<LocalMachine> & { answer?: ScriptResult; whim?: AgentQuirk },
  afterMs: readonly number[],
): Promise<unknown[]> => {
  const clock = new VirtualClock();
  const machine = createMachine(clock, options);
  const ssm = new LocalSsm({
    ...{ machines: { get: () => machine }, clock, documents: { say: document }, visibleAfterMs: 0 },
    whim: () => options.whim ?? {},
  });
  const poll = async (): Promise<unknown[]> => {
    const sent = (await ssm.handle(
      'SendCommand',
      { DocumentName: 'say', InstanceIds: ['i-1'], Comment: 'c', TimeoutSeconds: 30 },
      caller,
    )) as {
      Command: { CommandId: string };
    };
    const seen: unknown[] = [];
    for (const ms of afterMs) {
      await clock.sleep((ms - clock.monotonicMs()) as never);
      const found = (await ssm.handle(
        'GetCommandInvocation',
        { CommandId: sent.Command.CommandId, InstanceId: 'i-1' },
        caller,
      )) as Record<string, string>;
      seen.push(
        `${found['Status']} ${found['StatusDetails']} ${found['StandardOutputContent']?.length}`,
      );
    }
    return seen;
  };
  return clock.run(poll());
};

test('an unreachable machine times out after the delivery and execution timeouts', async () => {
  expect(await pollStatuses({ reachable: () => false }, [31_000, 89_000, 91_000])).toEqual([
    'Pending Pending 0',
    'Pending Pending 0',
    'TimedOut DeliveryTimedOut 0',
  ]);
});
test('a terminated machine is undeliverable', async () => {
  expect(await pollStatuses({ state: () => 'terminated' }, [10])).toEqual([
    'Failed Undeliverable 0',
  ]);
});
test('a failed script, and one whose output is truncated', async () => {
  expect(await pollStatuses({ answer: { exitCode: 1, stdout: 'no', stderr: '' } }, [10])).toEqual([
    'Failed Failed 2',
  ]);
  expect(
    await pollStatuses({ answer: { exitCode: 0, stdout: 'x'.repeat(30_000), stderr: '' } }, [10]),
  ).toEqual(['Success Success 24000']);
});
test('a late agent runs a command that has timed out, and a command that runs twice is reported once', async () => {
  expect(await pollStatuses({ whim: { lateMs: 5_000 } }, [10, 6_000])).toEqual([
    'TimedOut ExecutionTimedOut 0',
    'TimedOut ExecutionTimedOut 0',
  ]);
  expect(ran).toEqual([5_000]);
  expect(await pollStatuses({ whim: { times: 2 } }, [10])).toEqual(['Success Success 4']);
  expect(ran.length).toBe(3);
});

test('an agent runs five commands at once, and the waiting ones after its next boot', async () => {
  const clock = new VirtualClock();
  const machine = createMachine(clock, {
    reachable: () => clock.monotonicMs() < 5_000 || clock.monotonicMs() >= 200_000,
    run: async () => {
      ran.push(clock.monotonicMs());
      await clock.sleep(durationMs(10_000));
      return { exitCode: 0, stdout: '', stderr: '' };
    },
  });
  const machines = { get: () => machine };
  const ssm = new LocalSsm({ machines, clock, documents: { say: document }, visibleAfterMs: 0 });
  const input = { DocumentName: 'say', InstanceIds: ['i-1'], Comment: 'c', TimeoutSeconds: 30 };
  for (let sent = 0; sent < 12; sent += 1) await ssm.handle('SendCommand', input, caller);
  await clock.run(clock.sleep(durationMs(300_000)));
  expect(ran).toEqual([0, 0, 0, 0, 0, 200_000, 200_000, 200_000, 200_000, 200_000]);
});
