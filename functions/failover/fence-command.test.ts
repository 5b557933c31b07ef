import { beforeEach, describe, expect, test } from 'vitest';
import type { CommandResult } from '../../adapters/aws/ssm-command.ts';
import { deriveFenceNonce } from '../../core/failover/fence-nonce.ts';
import { amber, fenceOutputOf, fencing, run } from '../../test/support/core.ts';
import { never, World } from '../../test/support/deps.ts';
import {
  maxFenceCommands,
  readSentCommands,
  stopByCommand,
  type SentCommands,
} from './fence-command.ts';

/**
 * The fence commands of one term: what comes to nothing is followed by another, and each is proof
 * for itself alone.
 */

let world: World;
/** What SSM says of each command, by its id. */
let results: Record<string, CommandResult>;
const timedOut: CommandResult = { outcome: 'unknown', reason: 'SSM says TimedOut' };
const nonces = (count: number): string[] =>
  Array.from({ length: count }, (_, attempt) => deriveFenceNonce(fencing(), attempt));
const done = (attempt: number): CommandResult => ({
  outcome: 'done',
  output: fenceOutputOf({ nonce: deriveFenceNonce(fencing(), attempt) }),
});

/** One look, as an invocation that begins with it would have it. */
const look = async (waitedMs: number, tries?: SentCommands) => {
  const deps = world.deps();
  deps.fenceCommand.result = async ({ commandId }) => results[commandId] ?? { outcome: 'pending' };
  const of = {
    deps,
    config: world.config,
    lease: fencing(),
    report: undefined,
    waitedMs,
    signal: never,
  };
  return stopByCommand(of, tries ?? (await readSentCommands(of)));
};
const sent = (): string[] => world.sent.map((one) => one.replace(`${amber}/`, ''));

beforeEach(() => {
  world = new World();
  results = {};
});

describe('a command that came to nothing', () => {
  test.each<[string, CommandResult]>([
    ['was given up', timedOut],
    ['failed', { outcome: 'failed', reason: 'another command of this validator is at work' }],
    ['printed what is no proof', { outcome: 'done', output: { ok: true } }],
  ])('because it %s is followed by others, further and further apart', async (_, end) => {
    for (let index = 1; index <= 10; index += 1) results[`c-${index}`] = end;
    const sentMs: number[] = [];
    for (let waitedMs = 2_000; waitedMs < 1_000_000; waitedMs += 1_000) {
      const before = world.sent.length;
      expect((await look(waitedMs)).outcome).toBe('none');
      if (world.sent.length > before) sentMs.push(waitedMs);
    }
    expect(sentMs).toEqual([2_000, 12_000, 32_000, 72_000, 152_000, 312_000]);
    expect(sent()).toEqual(nonces(maxFenceCommands));
  });
  test('says why, and when the next one is sent', async () => {
    await look(2_000);
    results['c-1'] = { outcome: 'failed', reason: 'process 7 (x) is in the way: kill 7' };
    expect(await look(3_000)).toEqual({
      outcome: 'none',
      reason:
        'the command failed: process 7 (x) is in the way: kill 7 (command 1 of 6; the next one is sent in 9 s)',
    });
  });
  test('is proof when it ends well after all', async () => {
    results['c-1'] = timedOut;
    await look(2_000);
    await look(12_000);
    expect(sent()).toEqual(nonces(2));
    results['c-1'] = done(0);
    expect(await look(13_000)).toMatchObject({
      outcome: 'proof',
      evidence: { kind: 'stopped', by: 'SSM command c-1' },
    });
  });
  test('lends its proof to no other, nor takes one', async () => {
    results['c-1'] = timedOut;
    await look(2_000);
    await look(12_000);
    results['c-2'] = done(0);
    expect((await look(13_000)).outcome).toBe('none');
    results['c-2'] = done(1);
    expect(await look(14_000)).toMatchObject({
      outcome: 'proof',
      evidence: { by: 'SSM command c-2' },
    });
  });
  test('is asked for once by each invocation', async () => {
    await look(2_000);
    const tries = { sent: [...world.intents], ends: new Map<number, string>() };
    results['c-1'] = timedOut;
    await look(3_000, tries);
    results['c-1'] = done(0);
    expect((await look(4_000, tries)).outcome).toBe('none');
    expect((await look(5_000)).outcome).toBe('proof');
  });
});

describe('never a storm', () => {
  test('while a command is on its way none is sent, but after SSM must have given it up', async () => {
    await look(2_000);
    await look(101_000);
    expect(world.sent.length).toBe(1);
    await look(102_000);
    expect(sent()).toEqual(nonces(2));
  });
  test('a function that ends between the intent and the command sends the same command', async () => {
    world.down.add('ssm');
    await expect(look(2_000)).rejects.toThrow('ssm');
    expect(world.intents).toEqual([{ nonce: deriveFenceNonce(fencing()) }]);
    world.down.delete('ssm');
    await look(60_000);
    await look(61_000);
    expect(sent()).toEqual(nonces(1));
  });
  test('a service that refuses to send is asked once a second', async () => {
    world.down.add('ssm');
    const tries: SentCommands = { sent: [], ends: new Map() };
    await expect(look(2_000, tries)).rejects.toThrow('ssm gives no answer');
    expect(await look(2_250, tries)).toEqual({ outcome: 'none', reason: 'ssm gives no answer' });
    world.down.delete('ssm');
    await look(2_999, tries);
    expect(world.sent).toEqual([]);
    await look(3_000, tries);
    expect(sent()).toEqual(nonces(1));
  });
  test('a command that cannot be sent hides no proof of one before it', async () => {
    results['c-1'] = timedOut;
    await look(2_000);
    world.down.add('ssm');
    await expect(look(12_000)).rejects.toThrow('ssm');
    results['c-1'] = done(0);
    expect((await look(13_000)).outcome).toBe('proof');
  });
  test('in a term that another execution fences nothing is sent', async () => {
    world.intents = [{ nonce: deriveFenceNonce(fencing({ claim: run('two') })), commandId: 'c-9' }];
    results['c-9'] = timedOut;
    expect(await look(500_000)).toEqual({
      outcome: 'none',
      reason: 'another execution sent the command of this term',
    });
    expect(world.sent).toEqual([]);
  });
});

test('what a release before this one has stored and sent goes on', async () => {
  world.intents = [{ nonce: deriveFenceNonce(fencing()), commandId: 'old' }];
  results['old'] = timedOut;
  expect((await look(5_000)).outcome).toBe('none');
  expect(world.sent).toEqual([]);
  await look(12_000);
  expect(sent()).toEqual([deriveFenceNonce(fencing(), 1)]);
  results['old'] = done(0);
  expect(await look(13_000)).toMatchObject({
    outcome: 'proof',
    evidence: { by: 'SSM command old' },
  });
});
