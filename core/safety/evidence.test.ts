import { describe, expect, test } from 'vitest';
import {
  alex,
  amber,
  birch,
  fencing,
  makeApproval,
  makeFenceOutput,
  makeReport,
  noProof,
  robin,
  run,
  sam,
  t,
} from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { deriveFenceNonce } from '../failover/fencing/fence-nonce.ts';
import {
  acceptsEvidence,
  proveAttested,
  proveLapsed,
  proveRelinquished,
  proveStopped,
} from './proofs.ts';
import { durationMs } from './time.ts';

const lease = fencing();
const nonce = 'd4e2f6bc177ef2a37a12beadb6d3903e';
const output = makeFenceOutput({
  nonce,
  guardActive: 'failed',
  watermark: { kind: 'consensus', height: 12, round: 0, step: 3 },
});
const timing = { drift: 0.05, marginMs: durationMs(2_000) };

describe('relinquished', () => {
  const relinquished = {
    term: t(2),
    watermark: { kind: 'consensus' as const, height: 12, round: 1, step: 2 },
  };
  test("is proof in the holder's own report, for exactly this term, and carries its watermark", () => {
    expect(proveRelinquished(lease, makeReport({ relinquished }), { atMs: 5 })).toMatchObject({
      outcome: 'proof',
      evidence: {
        kind: 'relinquished',
        node: amber,
        term: 2,
        watermark: { height: 12, round: 1, step: 2 },
      },
    });
  });
  test.each([
    ['of an earlier term', makeReport({ relinquished: { ...relinquished, term: t(1) } })],
    ['of a later term', makeReport({ relinquished: { ...relinquished, term: t(3) } })],
    ['of another node', makeReport({ node: birch, relinquished })],
    ['that was not given', makeReport()],
    ['of a node that never reported', undefined],
  ])('%s is not proof', (_, report) => {
    expect(proveRelinquished(lease, report, { atMs: 5 }).outcome).toBe('none');
  });
  test('is not proof in any phase but FENCING', () => {
    expect(
      proveRelinquished(fencing({ phase: 'FENCED' }), makeReport({ relinquished }), { atMs: 5 }),
    ).toEqual(noProof(wording('FENCED', 'FENCING')));
  });
});

describe('stopped', () => {
  const input = { instance: amber, nonce, commandId: 'c-1', output, report: makeReport(), atMs: 5 };
  test('is proof for exactly this instance, term and nonce, if every check passed', () => {
    expect(proveStopped(lease, input, deriveFenceNonce)).toMatchObject({
      outcome: 'proof',
      evidence: { kind: 'stopped', by: 'SSM command c-1', watermark: { height: 12 } },
    });
  });
  test('carries no watermark if the output has none', () => {
    const found = proveStopped(
      lease,
      { ...input, output: { ...output, watermark: null } },
      deriveFenceNonce,
    );
    expect(found.outcome === 'proof' && found.evidence.watermark).toBe(undefined);
  });
  test.each([
    ['another instance', { ...input, instance: birch }],
    ['another nonce', { ...input, nonce: 'b'.repeat(32) }],
    [
      'a nonce of another term in the output',
      { ...input, output: { ...output, nonce: 'c'.repeat(32) } },
    ],
    ['another term in the output', { ...input, output: { ...output, term: 3 } }],
    ['another validator', { ...input, output: { ...output, validator: 'hub-2' } }],
    ['a unit that still runs', { ...input, output: { ...output, unitActive: 'active' } }],
    ['a unit that is not masked', { ...input, output: { ...output, unitMasked: false } }],
    ['a running guard', { ...input, output: { ...output, guardActive: 'active' } }],
    ['tasks left', { ...input, output: { ...output, tasks: 1 } }],
    ['a key left', { ...input, output: { ...output, keyFiles: 1 } }],
    ['ok false', { ...input, output: { ...output, ok: false } }],
    ['an unknown field', { ...input, output: { ...output, extra: 1 } }],
    [
      'a unit too long for the evidence',
      { ...input, output: { ...output, unit: 'u'.repeat(1_001) } },
    ],
    ['an invalid unit name', { ...input, output: { ...output, unit: 'a\nb' } }],
    ['no output', { ...input, output: undefined }],
  ])('%s is not proof', (_, output) => {
    expect(proveStopped(lease, output, deriveFenceNonce).outcome).toBe('none');
  });
  test('is not proof if it ran on a copy of the machine, whose disk names another guard', () => {
    const [mine, theirs] = ['a'.repeat(32), 'b'.repeat(32)];
    const report = makeReport({ writer: mine });
    const ranOn = (writer: string | null, holderReport = report) =>
      proveStopped(
        lease,
        { ...input, report: holderReport, output: { ...output, writer } },
        deriveFenceNonce,
      );
    expect(ranOn(mine).outcome).toBe('proof');
    expect(ranOn(theirs)).toEqual(noProof(wording(theirs, mine, amber)));
    expect(ranOn(null)).toEqual(noProof(wording(mine, amber)));
    expect(ranOn(theirs, makeReport()).outcome).toBe('proof');
    expect(proveStopped(lease, { ...input, report: undefined }, deriveFenceNonce).outcome).toBe(
      'proof',
    );
  });
  test.each([
    ['its first report', 'proof', { after: 7, sequence: 8 }],
    ['a later report', 'none', { after: 8, sequence: 9 }],
  ])('a guard that the disk knows only as a takeover, with %s: %s', (_, outcome, progress) => {
    const writer = 'c'.repeat(32);
    const takeovers = [writer, 'd'.repeat(32)].map((id) => ({ writer: id, acked: 7, sent: 8 }));
    const command = {
      ...input,
      details: { takeovers },
      report: makeReport({ writer, ...progress }),
    };
    expect(proveStopped(lease, command, deriveFenceNonce).outcome).toBe(outcome);
  });
  test('the nonce is the same on each retry and differs by term and execution', () => {
    expect(deriveFenceNonce(fencing())).toBe(nonce);
    expect(nonce).toMatch(/^[a-f0-9]{32}$/);
    expect(deriveFenceNonce(fencing({ term: t(3) }))).not.toBe(nonce);
    expect(deriveFenceNonce(fencing({ claim: run('two') }))).not.toBe(nonce);
  });
  test('each command of a term has its own nonce, and is proof only with that nonce', () => {
    const [first, second, third] = [0, 1, 2].map((attempt) => deriveFenceNonce(lease, attempt)) as [
      string,
      string,
      string,
    ];
    expect(first).toBe(nonce);
    expect(new Set([first, second, third]).size).toBe(3);
    const proveWithAttempt = (attempt: number) =>
      proveStopped(
        lease,
        { ...input, nonce: second, output: { ...output, nonce: second }, attempt },
        deriveFenceNonce,
      );
    expect(proveWithAttempt(1).outcome).toBe('proof');
    expect(proveWithAttempt(2)).toEqual(noProof(wording()));
  });
});

describe('lapsed', () => {
  // 15,000 × 1.05 ÷ 0.95 + 2,000, rounded up
  test('is proof for an armed guard after lease × (1 + drift) ÷ (1 − drift) + margin', () => {
    expect(proveLapsed(lease, makeReport(), { waitedMs: 18_578, timing, atMs: 5 }).outcome).toBe(
      'none',
    );
    expect(proveLapsed(lease, makeReport(), { waitedMs: 18_579, timing, atMs: 5 }).outcome).toBe(
      'proof',
    );
  });
  test('uses the lease length that the guard declared, not the configured one', () => {
    expect(
      proveLapsed(lease, makeReport({ leaseMs: 60_000 }), { waitedMs: 18_579, timing, atMs: 5 })
        .outcome,
    ).toBe('none');
  });
  test.each([
    ['an unarmed guard', makeReport({ armed: false })],
    ['a guard armed in another term', makeReport({ armedTerm: t(2) })],
    ['a guard that declared nothing', (({ armedTerm: _, ...rest }) => rest)(makeReport())],
    ['another node', makeReport({ node: birch })],
    ['no report', undefined],
  ])('%s is not proof, however long the wait', (_, report) => {
    expect(proveLapsed(lease, report, { waitedMs: 86_400_000, timing, atMs: 5 }).outcome).toBe(
      'none',
    );
  });
  test('after a takeover by another execution, the guard must be armed for the term of its release', () => {
    const stolen = fencing({ term: t(5), releasedTerm: t(3) });
    expect(
      proveLapsed(stolen, makeReport({ armedTerm: t(3) }), { waitedMs: 20_000, timing, atMs: 5 })
        .outcome,
    ).toBe('proof');
    expect(
      proveLapsed(stolen, makeReport({ armedTerm: t(4) }), { waitedMs: 20_000, timing, atMs: 5 })
        .outcome,
    ).toBe('none');
  });
  test('a wait that is NaN is not proof', () => {
    expect(
      proveLapsed(lease, makeReport(), { waitedMs: Number.NaN, timing, atMs: 5 }).outcome,
    ).toBe('none');
  });
});

describe('attested', () => {
  const decisions = [
    { by: alex, answer: 'approve' as const, statement: 'I pulled the plug.', atMs: 2 },
  ];
  const input = makeApproval({
    purpose: 'attestation',
    state: 'approved',
    term: t(2),
    node: amber,
    decisions,
  });
  test('is proof from a second operator, for exactly this term and node', () => {
    expect(proveAttested(lease, input, { atMs: 5 })).toMatchObject({
      outcome: 'proof',
      evidence: { by: alex, how: 'I pulled the plug.' },
    });
  });
  test("is marked as self-attested if a single operator's own statement counts", () => {
    const attest = (statement: string, others: typeof decisions = []) => {
      const own = { by: robin, answer: 'approve' as const, statement, atMs: 2 };
      const record = { ...input, decisions: [own, ...others] };
      return proveAttested(lease, record, { atMs: 5, singleOperator: true });
    };
    expect(attest('It is off.')).toMatchObject({
      evidence: { by: robin, how: 'Self-attested: It is off.' },
    });
    expect(attest('It is off.', decisions)).toMatchObject({
      evidence: { how: 'Self-attested: It is off.; I pulled the plug.' },
    });
    expect(attest('x'.repeat(1_000))).toMatchObject({
      evidence: { how: 'Self-attested: '.padEnd(1_000, 'x') },
    });
  });
  test.each([
    ['an approval', { ...input, purpose: 'approval' as const }],
    ['a pending one', { ...input, state: 'pending' as const }],
    ['a declined one', { ...input, state: 'denied' as const }],
    ['another term', { ...input, term: t(3) }],
    ['another node', { ...input, node: birch }],
    ['another execution', { ...input, execution: run('two') }],
    [
      'the requester alone',
      {
        ...input,
        decisions: [
          { ...decisions[0], by: robin, answer: 'approve' as const, statement: 'x', atMs: 2 },
        ],
      },
    ],
    [
      'the requester in another role',
      {
        ...input,
        decisions: [
          {
            by: robin.replace('/requester/', '/approver/'),
            answer: 'approve' as const,
            statement: 'x',
            atMs: 2,
          },
        ],
      },
    ],
    ['too few operators', { ...input, quorum: 2 }],
    [
      'one operator by two roles',
      {
        ...input,
        quorum: 2,
        decisions: [
          ...decisions,
          {
            by: alex.replace('/approver/', '/admin/'),
            answer: 'approve' as const,
            statement: 'Me too.',
            atMs: 3,
          },
        ],
      },
    ],
    ['no statement', { ...input, decisions: [{ by: alex, answer: 'approve' as const, atMs: 2 }] }],
  ])('%s is not proof', (_, record) => {
    expect(proveAttested(lease, record, { atMs: 5 }).outcome).toBe('none');
  });
  test('two operators make a quorum of two', () => {
    const two = {
      ...input,
      quorum: 2,
      decisions: [
        ...decisions,
        { by: sam, answer: 'approve' as const, statement: 'I saw it dark.', atMs: 3 },
      ],
    };
    expect(proveAttested(lease, two, { atMs: 5 }).outcome).toBe('proof');
  });
  test('a missing record is not proof', () => {
    expect(proveAttested(lease, undefined, { atMs: 5 })).toEqual(noProof(wording()));
  });
});

test('only the evidence that the policy lists is accepted', () => {
  expect(acceptsEvidence({ evidence: ['stopped'] }, 'stopped')).toBe(true);
  expect(acceptsEvidence({ evidence: ['stopped'] }, 'lapsed')).toBe(false);
});
