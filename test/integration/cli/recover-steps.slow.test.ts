import { beforeEach, describe, expect, test } from 'vitest';
import { recordProof, release, settle, takeTerm } from '../../../core/safety/lease.ts';
import {
  baton,
  enrolled,
  executions,
  hub,
  batonText,
  listed,
  records,
  set,
  started,
  text,
  printedJson,
  useCli,
  expectError,
  errorText,
} from '../../support/cli/cli-harness.ts';
import { attempt, birch, cedar, proof, run } from '../../support/core.ts';
import {
  withAmber,
  reportFromBirch,
  withEc2State,
  evidence,
  newNodeArgs,
  leases,
  loseAmber,
  expectNothingStarted,
  path,
  recover,
} from '../../support/cli/recover-harness.ts';
import { linesWith } from '../../support/cli/messages.ts';

/**
 * `baton recover` once the new machine is configured: when it starts a failover, when it refuses,
 * and what it does when it is run again.
 */

useCli({ inMemory: true });

describe('a machine that is not ready', () => {
  beforeEach(() => loseAmber());
  test('is refused by name, with what to check', async () => {
    set({ onSleep: () => reportFromBirch({ synced: false }) });
    expect(await recover(...newNodeArgs, '--yes')).toBe(4);
    expectError({
      code: 'CandidateNotReady',
      fix: expect.stringContaining('baton doctor hub-1') as string,
    });
    expect(errorText()).toMatchSnapshot();
    await expectNothingStarted();
  });
  test('an old report does not show that its guard is alive', async () => {
    await reportFromBirch();
    set({ onSleep: async () => undefined });
    expect(await recover(...newNodeArgs, '--yes')).toBe(4);
    expectError({ code: 'CandidateNotReady' });
    expect(errorText()).toMatchSnapshot();
    await expectNothingStarted();
  });
  test('is awaited with --wait, which prints the reason', async () => {
    let polls = 0;
    set({
      onSleep: async () => {
        polls += 1;
        await reportFromBirch({ synced: polls > 200 });
      },
    });
    await batonText(
      'recover',
      'hub-1',
      '--to',
      'birch',
      '--file',
      path(),
      ...newNodeArgs,
      '--yes',
      '--wait',
    );
    expect(linesWith(text, /^\w.* birch /)).toMatchSnapshot();
    expect(started).toHaveLength(1);
  });
  test('includes one that was fenced and not readmitted', async () => {
    await records().writeQuarantine(hub, birch, { term: 1 as never, kind: 'stopped', atMs: 1 });
    expect(await recover(...newNodeArgs, '--yes')).toBe(4);
    expectError({ code: 'CandidateNotReady' });
    expect(errorText()).toMatchSnapshot();
  });
});

describe('when no proof is possible', () => {
  const refused = async (): Promise<{ message: string; fix: string }> => {
    expect(await recover(...newNodeArgs, '--yes')).toBe(4);
    expectError({ code: 'EvidenceImpossible' });
    await expectNothingStarted();
    return (printedJson as { error: { message: string; fix: string } }).error;
  };
  test('nothing starts, and the policy changes that would help are listed, strongest first', async () => {
    await loseAmber(withAmber({ power: false }));
    const { message, fix } = await refused();
    expect(message).toMatchSnapshot();
    expect(fix).toMatch(/power: true.*amber.*lapsed.*attested/);
  });
  test('that is reported without waiting, even if the machine is not ready either', async () => {
    await loseAmber(withAmber({ power: false }));
    set({ onSleep: () => reportFromBirch({ synced: false }) });
    await refused();
  });
  test('a machine that EC2 cannot find is not proven to be off', async () => {
    await loseAmber();
    set({ stack: withEc2State(undefined) });
    expect((await refused()).fix).not.toContain('power: true');
  });
  test('accepting attested makes a proof possible, and the failover starts', async () => {
    const assumptions = { attested: 'Whoever attests has cut the power and seen it dark.' };
    await loseAmber((item) => {
      withAmber({ power: false })(item);
      item['policy'] = {
        approvers: ['role/approver'],
        evidence: ['stopped', 'attested'],
        assumptions,
      };
    });
    expect(await recover(...newNodeArgs, '--yes')).toBe(0);
    expect(evidence().map(({ outlook }) => outlook)).toEqual(['never', 'people']);
  });
});

describe('run again', () => {
  const there = { name: 'hub-1.t1.by-hand-1', status: 'RUNNING', startedMs: 1 };
  const began = (input: Record<string, unknown>) => {
    listed.push({ ...there, name: 'hub-2.t1.one' }, there);
    const details = { input: JSON.stringify({ validator: 'hub-1', ...input }) };
    executions.set(there.name, {
      found: { status: 'SUCCEEDED', sentence: 'birch signs.' },
      events: [],
      full: [{ id: 1, type: 'ExecutionStarted', atMs: 1, before: 0, details }],
    });
  };
  beforeEach(async () => {
    await loseAmber();
    await enrolled();
  });
  test.each<[string, Record<string, unknown>]>([
    ['to it', { to: birch }],
    ['to whom Assess chooses', {}],
  ])('follows the execution %s, and starts no second one', async (_, input) => {
    began(input);
    expect(await recover('--wait')).toBe(0);
    expect(printedJson).toMatchObject({ at: 'ended', execution: there.name, status: 'SUCCEEDED' });
    expect(await recover()).toBe(0);
    expect(printedJson).toMatchObject({ at: 'running', execution: there.name, status: 'RUNNING' });
    expect(started).toEqual([]);
  });
  test('leaves an execution to another node alone', async () => {
    began({ to: cedar });
    expect(await recover()).toBe(4);
    expectError({ code: 'RecoverRefused', fix: `baton explain ${there.name}` });
    expect(started).toEqual([]);
  });
  test('is not blocked by a move that waits for its window', async () => {
    began({ to: birch, notBefore: '2026-01-01T00:00:00Z' });
    expect(await recover()).toBe(0);
    expect(started).toHaveLength(1);
  });
  test('is refused until an operator ends the pause', async () => {
    await baton('pause', 'hub-1', '--reason', 'looking');
    expect(await recover()).toBe(4);
    expectError({ code: 'Paused', fix: 'baton resume hub-1' });
    expect(started).toEqual([]);
  });
  test('takes over an abandoned term, and reports when it is done', async () => {
    const current = await leases().read(hub);
    if (!current) throw new Error('not enrolled');
    const claim = run('hub-1.t1.by-hand-0');
    const taken = await leases().mustWrite(
      takeTerm(current, { claim, candidate: birch, attempt: attempt('1') }),
    );
    expect(await recover()).toBe(0);
    expect(started[0]).toMatch(/^hub-1\.t2\.by-hand-/);
    const driven = { validator: hub, term: taken.term, claim };
    await leases().mustWrite(
      recordProof(driven, { evidence: proof({ term: taken.term }), attempt: attempt('2') }),
    );
    await leases().mustWrite(release(driven, { candidate: birch, attempt: attempt('3') }));
    expect(await recover()).toBe(4);
    expectError({ code: 'RecoverRefused' });
    await leases().mustWrite(settle(driven, { attempt: attempt('4') }));
    expect(await recover()).toBe(0);
    expect(printedJson).toMatchObject({ at: 'done' });
    expect(started).toHaveLength(1);
  });
});
