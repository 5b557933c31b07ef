import { beforeEach, describe, expect, test } from 'vitest';
import type { CommandResult } from '../../adapters/aws/fencing/ssm-command.ts';
import { deriveFenceNonce } from '../../core/failover/fencing/fence-nonce.ts';
import { amber, makeFenceOutput, fencing, run, v, t } from '../../test/support/core.ts';
import { never, FakeWorld } from '../../test/support/deps.ts';
import { wording } from '../../test/support/message-matchers.ts';
import {
  maxFenceCommands,
  readSentCommands,
  stopByCommand,
  type SentCommands,
} from './fence-command.ts';

/**
 * The fence commands of one term: a failed command is followed by another, and each result is a
 * proof only for its own command.
 */

let world: FakeWorld;
/** SSM's result for each command, by id. */
let results: Record<string, CommandResult>;
const timedOut: CommandResult = { outcome: 'unknown', reason: 'SSM reports TimedOut' };
const nonces = (count: number): string[] =>
  Array.from({ length: count }, (_, attempt) => deriveFenceNonce(fencing(), attempt));
const done = (attempt: number): CommandResult => ({
  outcome: 'done',
  output: makeFenceOutput({ nonce: deriveFenceNonce(fencing(), attempt) }),
});

/** One poll, as the first of a new invocation. */
const poll = async (waitedMs: number, commands?: SentCommands) => {
  const deps = world.deps();
  deps.fenceCommand.result = async ({ commandId }) => results[commandId] ?? { outcome: 'pending' };
  const input = {
    deps,
    config: world.config,
    lease: fencing(),
    report: undefined,
    waitedMs,
    signal: never,
  };
  return stopByCommand(input, commands ?? (await readSentCommands(input)));
};
const sent = (): string[] => world.sent.map((item) => item.replace(`${amber}/`, ''));

beforeEach(() => {
  world = new FakeWorld();
  results = {};
});

describe('a command that gave no proof', () => {
  test.each<[string, CommandResult]>([
    ['was given up', timedOut],
    ['failed', { outcome: 'failed', reason: 'another command of this validator is at work' }],
    ['printed what is no proof', { outcome: 'done', output: { ok: true } }],
  ])('because it %s is retried with increasing delays', async (_, end) => {
    for (let index = 1; index <= 10; index += 1) results[`c-${index}`] = end;
    const sentMs: number[] = [];
    for (let waitedMs = 2_000; waitedMs < 1_000_000; waitedMs += 1_000) {
      const before = world.sent.length;
      expect((await poll(waitedMs)).outcome).toBe('none');
      if (world.sent.length > before) sentMs.push(waitedMs);
    }
    expect(sentMs).toEqual([2_000, 12_000, 32_000, 72_000, 152_000, 312_000]);
    expect(sent()).toEqual(nonces(maxFenceCommands));
  });
  test('reports why, and when the next one is sent', async () => {
    await poll(2_000);
    results['c-1'] = { outcome: 'failed', reason: 'process 7 (x) is in the way: kill 7' };
    expect(await poll(3_000)).toEqual({
      outcome: 'none',
      reason: wording('process 7 (x) is in the way: kill 7', '9 s'),
    });
  });
  test('is a proof if it succeeds late', async () => {
    results['c-1'] = timedOut;
    await poll(2_000);
    await poll(12_000);
    expect(sent()).toEqual(nonces(2));
    results['c-1'] = done(0);
    expect(await poll(13_000)).toMatchObject({
      outcome: 'proof',
      evidence: { kind: 'stopped', by: wording('c-1') },
    });
  });
  test('shares no proof with another command', async () => {
    results['c-1'] = timedOut;
    await poll(2_000);
    await poll(12_000);
    results['c-2'] = done(0);
    expect((await poll(13_000)).outcome).toBe('none');
    results['c-2'] = done(1);
    expect(await poll(14_000)).toMatchObject({
      outcome: 'proof',
      evidence: { by: wording('c-2') },
    });
  });
  test('is queried once per invocation', async () => {
    await poll(2_000);
    const commands = {
      sent: [(await world.records.readFenceIntent(v, t(2)))!],
      ends: new Map<number, string>(),
    };
    results['c-1'] = timedOut;
    await poll(3_000, commands);
    results['c-1'] = done(0);
    expect((await poll(4_000, commands)).outcome).toBe('none');
    expect((await poll(5_000)).outcome).toBe('proof');
  });
});

describe('rate limits', () => {
  test('no command is sent while one is pending, until SSM must have timed it out', async () => {
    await poll(2_000);
    await poll(101_000);
    expect(world.sent.length).toBe(1);
    await poll(102_000);
    expect(world.sent.length, 'it would outlast the deadline').toBe(1);
    await poll(130_000);
    expect(sent()).toEqual(nonces(2));
  });
  test('after a crash between the intent and the command, the same command is sent', async () => {
    world.down.add('ssm');
    await expect(poll(2_000)).rejects.toThrow('ssm');
    expect(await world.records.readFenceIntent(v, t(2))).toEqual({
      nonce: deriveFenceNonce(fencing()),
    });
    world.down.delete('ssm');
    await poll(60_000);
    await poll(61_000);
    expect(sent()).toEqual(nonces(1));
  });
  test('a service that rejects the send is retried once a second', async () => {
    world.down.add('ssm');
    const commands: SentCommands = { sent: [], ends: new Map() };
    await expect(poll(2_000, commands)).rejects.toThrow('ssm gives no answer');
    expect(await poll(2_250, commands)).toEqual({ outcome: 'none', reason: 'ssm gives no answer' });
    world.down.delete('ssm');
    await poll(2_999, commands);
    expect(world.sent).toEqual([]);
    await poll(3_000, commands);
    expect(sent()).toEqual(nonces(1));
  });
  test('rejected sends do not use up the commands of the term', async () => {
    world.down.add('ssm');
    const commands: SentCommands = { sent: [], ends: new Map() };
    for (let second = 2; second < 60; second += 1) {
      await expect(poll(second * 1_000, commands)).rejects.toThrow('ssm');
    }
    world.down.delete('ssm');
    results['c-1'] = done(0);
    expect((await poll(60_000, commands)).outcome).toBe('proof');
  });
  test('a command that cannot be sent does not hide the proof of an earlier one', async () => {
    results['c-1'] = timedOut;
    await poll(2_000);
    world.down.add('ssm');
    await expect(poll(12_000)).rejects.toThrow('ssm');
    results['c-1'] = done(0);
    expect((await poll(13_000)).outcome).toBe('proof');
  });
  test('nothing is sent in a term that another execution is fencing', async () => {
    await world.records.writeFenceIntent(v, t(2), {
      nonce: deriveFenceNonce(fencing({ claim: run('two') })),
      commandId: 'c-9',
    });
    results['c-9'] = timedOut;
    expect(await poll(500_000)).toEqual({
      outcome: 'none',
      reason: wording(),
    });
    expect(world.sent).toEqual([]);
  });
});

test('a command stored and sent by an earlier release is picked up', async () => {
  await world.records.writeFenceIntent(v, t(2), {
    nonce: deriveFenceNonce(fencing()),
    commandId: 'old',
  });
  results['old'] = timedOut;
  expect((await poll(5_000)).outcome).toBe('none');
  expect(world.sent).toEqual([]);
  await poll(12_000);
  expect(sent()).toEqual([deriveFenceNonce(fencing(), 1)]);
  results['old'] = done(0);
  expect(await poll(13_000)).toMatchObject({
    outcome: 'proof',
    evidence: { by: wording('old') },
  });
});

test('a failed poll ends no command: it is named, and the proof is taken from the next poll', async () => {
  const commands: SentCommands = { sent: [], ends: new Map() };
  results['c-1'] = { outcome: 'pending', failure: 'ThrottlingException' };
  await poll(2_000, commands);
  expect(await poll(20_000, commands)).toEqual({
    outcome: 'none',
    reason: wording('ThrottlingException'),
  });
  results['c-1'] = done(0);
  expect((await poll(21_000, commands)).outcome).toBe('proof');
  expect(sent()).toEqual(nonces(1));
});
