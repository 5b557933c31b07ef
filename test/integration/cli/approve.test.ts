import { describe, expect, test } from 'vitest';
import { Approvals } from '../../../adapters/aws/stores/approvals.ts';
import { createOutput } from '../../../cli/io/output.ts';
import { BatonError } from '../../../core/errors.ts';
import { putPendingApproval } from '../../support/approvals.ts';
import { attestedFacts, formatFact } from '../../../core/approvals/attestation.ts';
import { chainNotSeenPhrase } from '../../../core/approvals/statement.ts';
import {
  answers,
  baton,
  client,
  enrolled,
  hub,
  batonText,
  records,
  set,
  started,
  stopTable,
  text,
  printedJson,
  typed,
  useCli,
  executions,
  expectError,
  errorText,
} from '../../support/cli/cli-harness.ts';
import {
  alex,
  amber,
  birch,
  makeApproval,
  makeReport,
  robin,
  run,
  sam,
} from '../../support/core.ts';
import { makeBaselines } from '../../support/cli/stop-signing.ts';
import { linesWith } from '../../support/cli/messages.ts';

useCli();

const attestation = () =>
  makeApproval({
    id: 'b'.repeat(32),
    purpose: 'attestation',
    validator: hub,
    expiresAtMs: 2_000_000_000_000,
    node: amber,
    sentence: `Nothing proves that amber (${amber}) cannot sign for hub-1.`,
  });
/** The chain has advanced ten blocks without this validator's signature. */
const silent = async () => ({
  result: {
    observation: 'failing' as const,
    head: 100,
    lastSigned: null,
    sentence: 'No signature.',
  },
  memory: { head: 100, lastSigned: null, stillMs: 0, observation: 'failing' as const },
});

describe('approve and deny', () => {
  const waiting = async (options: Parameters<typeof makeApproval>[0] = {}): Promise<void> => {
    await enrolled();
    await putPendingApproval(
      new Approvals({ client, table: 'baton' }),
      makeApproval({ validator: hub, expiresAtMs: 2_000_000_000_000, ...options }),
    );
    set({ caller: alex });
  };
  test('approve notifies the execution once', async () => {
    await waiting();
    expect(await baton('approve', 'hub-1', '--plan', 'f'.repeat(12))).toBe(0);
    expect(answers).toEqual([
      {
        token: 'token',
        answer: {
          answer: 'approved',
          approvalId: 'a'.repeat(32),
          by: [alex],
          sentence: expect.stringContaining('alex') as string,
        },
      },
    ]);
    expect(text).not.toContain('"token"');
    set({ caller: sam });
    expect(await baton('approve', 'hub-1')).toBe(4);
    expect(answers.length).toBe(1);
  });
  test('a decision that did not reach the execution is delivered when the same approver repeats it', async () => {
    await waiting();
    set({ unreachable: true });
    expect(await baton('approve', 'hub-1')).toBe(6);
    expect(answers).toEqual([]);
    set({ unreachable: false });
    expect(await baton('deny', 'hub-1')).toBe(4);
    expect(await baton('approve', 'hub-1')).toBe(0);
    expect(answers.length).toBe(1);
    expect(
      (await new Approvals({ client, table: 'baton' }).read('a'.repeat(32)))?.decisions.length,
    ).toBe(1);
  });
  test('a quorum of two needs both approvers', async () => {
    await waiting({ quorum: 2 });
    expect(await baton('approve', 'hub-1')).toBe(0);
    expect(printedJson).toMatchObject({ state: 'pending', counted: 1, quorum: 2 });
    expect(answers).toEqual([]);
    set({ caller: sam });
    expect(await baton('approve', 'hub-1')).toBe(0);
    expect(answers.length).toBe(1);
  });
  test('deny', async () => {
    await waiting();
    expect(await baton('deny', 'hub-1')).toBe(0);
    expect(answers[0]?.answer).toMatchObject({ answer: 'denied' });
  });
  test.each<[string, string[], string, string]>([
    ['another plan', ['--plan', 'e'.repeat(12)], alex, 'PlanChanged'],
    ['too few digits', ['--plan', 'fff'], alex, 'PlanChanged'],
    ['the requester', [], robin, 'ApproverNotAllowed'],
    ['a stranger', [], 'arn:aws:iam::1:user/eve', 'ApproverNotAllowed'],
  ])('%s is refused, and the execution is not notified', async (_, args, caller, errorCode) => {
    await waiting({ approvers: ['role/approver', 'role/requester'] });
    set({ caller });
    expect(await baton('approve', 'hub-1', ...args)).toBe(4);
    expectError({ code: errorCode });
    expect(answers).toEqual([]);
  });
  test('an empty or overlong text writes nothing', async () => {
    await waiting({ purpose: 'attestation' });
    for (const text of ['', 'x'.repeat(1_001)]) {
      expect(await baton('attest', 'hub-1', '--statement', text)).toBe(2);
      expect(await baton('pause', 'hub-1', '--reason', text)).toBe(2);
      expect(await baton('failover', 'hub-1', '--reason', text, '--no-wait')).toBe(2);
    }
    expect(
      (await new Approvals({ client, table: 'baton' }).read('a'.repeat(32)))?.decisions,
    ).toEqual([]);
    expect([await records().readPause(hub), started, answers]).toEqual([undefined, [], []]);
  });
  test('attest needs a statement and a pending attestation', async () => {
    await waiting();
    const approvals = new Approvals({ client, table: 'baton' });
    expect(await baton('attest', 'hub-1', '--statement', 'Plug pulled.')).toBe(2);
    expectError({ code: 'ApprovalUnknown' });
    await putPendingApproval(approvals, attestation());
    set({ onProbe: silent });
    await approvals.saveBaselines('b'.repeat(32), makeBaselines());
    expect(await baton('attest', 'hub-1', '--statement', 'Plug pulled.')).toBe(4);
    expectError({ code: 'ApprovalInvalid' });
    expect(errorText()).toMatchSnapshot();
    expect(await baton('attest', 'hub-1', '--statement', 'Plug of amber pulled.')).toBe(0);
    expect((await approvals.read('b'.repeat(32)))?.decisions).toMatchObject([
      { by: alex, statement: 'Plug of amber pulled.' },
    ]);
  });
});

describe('attest', () => {
  const id = 'b'.repeat(32);
  const approvals = () => new Approvals({ client, table: 'baton' });
  const requestAttestation = async (
    options: Parameters<typeof makeApproval>[0] = {},
  ): Promise<void> => {
    await enrolled();
    await putPendingApproval(approvals(), { ...attestation(), ...options });
    set({ caller: alex });
  };
  const counted = async () => (await approvals().read(id))?.decisions;

  test('the command that status shows attests nothing when it is pasted without a terminal, or with the earlier example statement', async () => {
    await requestAttestation();
    executions.set('one', { found: { status: 'RUNNING' }, events: [] });
    await batonText('status', 'hub-1');
    const line = /next: baton (attest .*?) {3}\(or: (.*)\)/.exec(text);
    expect([line?.[1], line?.[2]]).toEqual(['attest hub-1', 'baton deny hub-1 --attestation']);
    set({ onProbe: silent });
    await approvals().saveBaselines(id, makeBaselines());
    expect(await baton(...String(line?.[1]).split(' '))).toBe(2);
    expectError({ code: 'InputInvalid', field: '--statement' });
    for (const pasted of [
      'what you did',
      '…',
      '“what you did”',
      'amber: what you did',
      'what I did so that the node cannot sign',
    ]) {
      expect(await baton('attest', 'hub-1', '--statement', pasted), pasted).toBe(4);
    }
    expect([await counted(), answers]).toEqual([[], []]);
  });
  test.each(['I stopped the client of amber.', 'yes', ''])(
    'at a terminal, %j is neither fact',
    async (answer) => {
      await requestAttestation();
      set({ onProbe: silent });
      await approvals().saveBaselines(id, makeBaselines());
      typed.lines = [answer, 'amber'];
      expect(await batonText('attest', 'hub-1')).toBe(2);
      expect(await counted()).toEqual([]);
    },
  );
  test.each(attestedFacts)(
    'at a terminal, shows the risk and takes the fact %s with the node’s name',
    async (fact) => {
      await requestAttestation();
      set({ onProbe: silent });
      await approvals().saveBaselines(id, makeBaselines());
      typed.lines = [fact, 'birch'];
      expect(await batonText('attest', 'hub-1')).toBe(2);
      expect(text).toMatchSnapshot();
      typed.lines = [fact, 'Amber'];
      expect(await batonText('attest', 'hub-1')).toBe(0);
      expect(await counted()).toMatchObject([{ by: alex, statement: formatFact(fact, 'amber') }]);
    },
  );
  test('at a terminal, reports that the node still signs, and counts once it has stopped', async () => {
    await requestAttestation();
    let head = 100;
    const at = (observation: 'signing' | 'failing') => async () => {
      head += 1;
      const memory = { head, lastSigned: null, stillMs: 0, observation };
      return { result: { observation, head, lastSigned: null, sentence: 'x' }, memory };
    };
    let waits = 0;
    set({
      onProbe: at('signing'),
      onSleep: async () => {
        waits += 1;
        if (waits > 9) set({ onProbe: at('failing') });
      },
    });
    typed.lines = ['off', 'amber'];
    expect(await batonText('attest', 'hub-1')).toBe(0);
    expect(text).toMatchSnapshot();
  });
  test('from a script, is refused immediately while the node signs', async () => {
    await requestAttestation();
    set({
      onProbe: async () => ({
        result: { observation: 'signing', head: 101, lastSigned: 100, sentence: 'x' },
        memory: { head: 101, lastSigned: 100, stillMs: 0, observation: 'signing' },
      }),
    });
    expect(
      await baton('attest', 'hub-1', '--statement', 'I cut the power of amber at the PDU'),
    ).toBe(4);
    expectError({ code: 'HolderSigns' });
    expect(await counted()).toEqual([]);
  });
  test('reports an unobservable chain, and counts an operator who insists, with a note in the statement', async () => {
    await requestAttestation();
    typed.lines = ['off', 'amber'];
    expect(await batonText('attest', 'hub-1')).toBe(4);
    expect(linesWith(text, 'ECONNREFUSED')).toMatchSnapshot();
    set({ onConfirm: async () => true });
    typed.lines = ['off', 'amber'];
    expect(await batonText('attest', 'hub-1')).toBe(0);
    expect(await counted()).toMatchObject([
      { statement: `${formatFact('off', 'amber')} (${chainNotSeenPhrase})` },
    ]);
  });
});

describe('other commands', () => {
  test('status shows who may sign and what the guards report', async () => {
    await enrolled();
    await records().writeReport(makeReport({ validator: hub }));
    expect(await baton('status')).toBe(0);
    expect(printedJson).toMatchObject({
      validators: [
        {
          validator: 'hub-1',
          lease: { term: 1, phase: 'HELD', holder: amber },
          paused: null,
          waiting: null,
          nodes: [
            { name: 'amber', report: { signing: true } },
            { name: 'birch', report: null },
          ],
        },
      ],
    });
    expect(await baton('status', 'hub-9')).toBe(2);
  });
  test('pause and resume', async () => {
    await enrolled();
    expect(await baton('pause', 'hub-1', '--reason', 'Upgrade.')).toBe(0);
    expect(await records().readPause(hub)).toMatchObject({ by: robin, reason: 'Upgrade.' });
    expect(await baton('resume', 'hub-1')).toBe(0);
    expect(await records().readPause(hub)).toBe(undefined);
  });
  test('a timed pause ends automatically', async () => {
    await enrolled();
    expect(await baton('pause', 'hub-1', '--for', '2h')).toBe(0);
    const untilMs = 1_700_000_000_000 + 7_200_000;
    expect(printedJson).toMatchObject({ paused: true, untilMs });
    expect(await records().readPause(hub)).toEqual({
      by: robin,
      reason: expect.any(String) as string,
      atMs: 1_700_000_000_000,
      untilMs,
    });
    expect(await batonText('status', 'hub-1')).toBe(0);
    expect(linesWith(text, '2023-11-15 00:13:20 UTC')).toMatchSnapshot();
    await records().pause(hub, { by: robin, reason: 'x', atMs: 1, untilMs: 1_700_000_000_000 });
    await baton('status', 'hub-1');
    expect(printedJson).toMatchObject({ validators: [{ paused: null }] });
    expect(await baton('pause', 'hub-1', '--for', 'ever')).toBe(2);
    expectError({ code: 'InputInvalid', field: '--for' });
  });
  test('an unsuccessful failover has its own exit code', async () => {
    await enrolled();
    expect(await baton('failover', 'hub-1', '--to', 'birch')).toBe(6);
    expect(printedJson).toMatchObject({ status: 'FAILED', error: 'Unfenceable' });
    expect(started[0]).toMatch(/^hub-1\.t1\.by-hand-[a-f0-9]{8}$/);
    expect(await baton('switchover', 'hub-1', '--to', birch, '--no-wait')).toBe(0);
    expect(await baton('failover', 'hub-1', '--to', 'zebra')).toBe(2);
    expectError({ code: 'HolderUnknown' });
    expect(errorText()).toMatchSnapshot();
  });
  test('explain shows how the execution ended', async () => {
    expect(await baton('explain', run('hub-1.t1.x'))).toBe(0);
    expect(printedJson).toMatchObject({
      execution: 'hub-1.t1.x',
      status: 'FAILED',
      error: 'Unfenceable',
    });
    expect(await baton('explain', 'a b')).toBe(2);
  });
  test('no response from AWS has its own exit code', async () => {
    await stopTable();
    expect(await baton('status', 'hub-1')).toBe(5);
  });
  test('an error message includes the next command', () => {
    let shown = '';
    createOutput(
      { json: false, verbose: false },
      {
        out: () => undefined,
        err: (line) => {
          shown += line;
        },
        setExitCode: () => undefined,
        terminal: false,
      },
    ).failure(new BatonError('KeyMissing', 'no key', { fix: 'baton seal' }));
    expect(shown).toBe('KeyMissing: no key\n  next: baton seal\n');
  });
});
