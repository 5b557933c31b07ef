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
import { long } from '../../test/support/schema.ts';
import { deriveFenceNonce } from '../failover/fencing/fence-nonce.ts';
import type { Decision } from './approval.ts';
import {
  proveAttested,
  proveLapsed,
  proveRelinquished,
  proveStopped,
  type Proof,
} from './proofs.ts';
import { durationMs } from './time.ts';

/** The exact evidence that is stored in the lease, and the exact reason when there is no proof. */

const lease = fencing();
const fenced = fencing({ phase: 'FENCED' });
const otherValidator = fencing({ validator: 'hub-2' as typeof lease.validator });
const notFencing: Proof = noProof(wording('FENCED', 'FENCING'));
const nonce = 'd4e2f6bc177ef2a37a12beadb6d3903e';
const lastDuty = { kind: 'consensus' as const, height: 12, round: 1, step: 2 };

describe('relinquished', () => {
  const relinquished = { term: t(2), watermark: lastDuty };
  const evidence = {
    kind: 'relinquished',
    node: amber,
    term: t(2),
    by: wording(amber),
    atMs: 5,
    how: wording(),
  };
  test('the proof carries the watermark when the guard knows it', () => {
    expect(proveRelinquished(lease, makeReport({ relinquished }), { atMs: 5 })).toStrictEqual({
      outcome: 'proof',
      evidence: { ...evidence, watermark: lastDuty },
    });
    expect(
      proveRelinquished(lease, makeReport({ relinquished: { term: t(2), watermark: null } }), {
        atMs: 5,
      }),
    ).toStrictEqual({
      outcome: 'proof',
      evidence,
    });
  });
  test('explains why there is no proof', () => {
    expect(proveRelinquished(fenced, makeReport({ relinquished }), { atMs: 5 })).toStrictEqual(
      notFencing,
    );
    expect(proveRelinquished(lease, undefined, { atMs: 5 })).toStrictEqual(noProof(wording()));
    expect(proveRelinquished(lease, makeReport(), { atMs: 5 })).toStrictEqual(noProof(wording()));
    expect(
      proveRelinquished(lease, makeReport({ node: birch, relinquished }), { atMs: 5 }),
    ).toStrictEqual(noProof(wording(birch, amber)));
    expect(
      proveRelinquished(otherValidator, makeReport({ relinquished }), { atMs: 5 }),
    ).toStrictEqual(noProof(wording(amber)));
    expect(
      proveRelinquished(lease, makeReport({ relinquished: { ...relinquished, term: t(1) } }), {
        atMs: 5,
      }),
    ).toStrictEqual(noProof(wording('term 1', 'term 2')));
  });
});

describe('stopped', () => {
  const output = makeFenceOutput({ nonce, guardActive: 'failed', watermark: lastDuty });
  const input = { instance: amber, nonce, commandId: 'c-1', output, report: undefined, atMs: 5 };
  const evidence = {
    kind: 'stopped',
    node: amber,
    term: t(2),
    by: 'SSM command c-1',
    atMs: 5,
    how: wording('cometbft.service'),
  };
  test('the nonce is the first half of SHA-256 over ["fence",validator,term,claim]', () => {
    expect(deriveFenceNonce(lease)).toBe(nonce);
  });
  test('the proof carries the watermark when the node knew it', () => {
    expect(proveStopped(lease, input, deriveFenceNonce)).toStrictEqual({
      outcome: 'proof',
      evidence: { ...evidence, watermark: lastDuty },
    });
    expect(
      proveStopped(lease, { ...input, output: { ...output, watermark: null } }, deriveFenceNonce),
    ).toStrictEqual({ outcome: 'proof', evidence });
  });
  test('explains why there is no proof', () => {
    expect(proveStopped(fenced, input, deriveFenceNonce)).toStrictEqual(notFencing);
    expect(proveStopped(lease, { ...input, instance: birch }, deriveFenceNonce)).toStrictEqual(
      noProof(wording(birch, amber)),
    );
    expect(proveStopped(lease, { ...input, nonce: 'x' }, deriveFenceNonce)).toStrictEqual(
      noProof(wording()),
    );
    expect(proveStopped(lease, { ...input, output: null }, deriveFenceNonce)).toStrictEqual(
      noProof(wording('output')),
    );
    expect(
      proveStopped(
        lease,
        { ...input, output: { ...output, tasks: 1, keyFiles: 1 } },
        deriveFenceNonce,
      ),
    ).toStrictEqual(noProof(wording('tasks')));
    expect(
      proveStopped(
        lease,
        { ...input, output: { ...output, watermark: { ...lastDuty, step: 9 } } },
        deriveFenceNonce,
      ),
    ).toStrictEqual(noProof(wording('watermark.step')));
    for (const wrong of [{ validator: 'hub-2' }, { term: 3 }, { nonce: 'x' }]) {
      expect(
        proveStopped(lease, { ...input, output: { ...output, ...wrong } }, deriveFenceNonce),
      ).toStrictEqual(noProof(wording()));
    }
  });
});

describe('lapsed', () => {
  const input = {
    waitedMs: 18_579.9,
    timing: { drift: 0.05, marginMs: durationMs(2_000) },
    atMs: 5,
  };
  test('the proof states the time waited and the time required', () => {
    expect(proveLapsed(lease, makeReport(), input)).toStrictEqual({
      outcome: 'proof',
      evidence: {
        kind: 'lapsed',
        node: amber,
        term: t(2),
        by: wording(amber, 'term 1'),
        atMs: 5,
        how: wording('18579 ms'),
      },
    });
  });
  test('explains why there is no proof', () => {
    expect(proveLapsed(fenced, makeReport(), input)).toStrictEqual(notFencing);
    expect(proveLapsed(lease, undefined, input)).toStrictEqual(noProof(wording()));
    expect(proveLapsed(lease, makeReport({ node: birch }), input)).toStrictEqual(
      noProof(wording(birch, amber)),
    );
    expect(proveLapsed(otherValidator, makeReport(), input)).toStrictEqual(noProof(wording(amber)));
    for (const wrong of [{ armed: false }, { armedTerm: t(2) }]) {
      expect(proveLapsed(lease, makeReport(wrong), input)).toStrictEqual(
        noProof(wording('term 1')),
      );
    }
    expect(proveLapsed(lease, makeReport(), { ...input, waitedMs: 18_578.9 })).toStrictEqual(
      noProof(wording('18578', '18579 ms')),
    );
  });
});

describe('attested', () => {
  const statementBy = (
    by: string,
    statement: string,
    options: Partial<Decision> = {},
  ): Decision => ({
    by,
    answer: 'approve',
    statement,
    atMs: 2,
    ...options,
  });
  const input = makeApproval({
    purpose: 'attestation',
    state: 'approved',
    term: t(2),
    node: amber,
    decisions: [statementBy(alex, 'I pulled the plug.')],
  });
  test('the proof names exactly the attesters who count', () => {
    const decisions = [
      statementBy(alex, 'I pulled the plug.'),
      statementBy(robin, 'I asked for it.'),
      statementBy(sam, 'I saw it dark.'),
      statementBy('role/kim', 'It runs.', { answer: 'deny' }),
      { by: 'role/lee', answer: 'approve' as const, atMs: 3 },
    ];
    expect(proveAttested(lease, { ...input, quorum: 2, decisions }, { atMs: 5 })).toStrictEqual({
      outcome: 'proof',
      evidence: {
        kind: 'attested',
        node: amber,
        term: t(2),
        by: `${alex}, ${sam}`,
        atMs: 5,
        how: 'I pulled the plug.; I saw it dark.',
      },
    });
    expect(proveAttested(lease, { ...input, quorum: 3, decisions }, { atMs: 5 })).toStrictEqual(
      noProof(wording()),
    );
  });
  test("long names and statements are truncated to the lease's limits", () => {
    const decisions = [
      statementBy(`role/${long(2_043)}`, long(1_000)),
      statementBy(sam, 'I saw it dark.'),
    ];
    expect(proveAttested(lease, { ...input, decisions }, { atMs: 5 })).toMatchObject({
      evidence: { by: `role/${long(2_043)}`, how: long(1_000) },
    });
  });
  test('explains why there is no proof', () => {
    expect(proveAttested(fenced, input, { atMs: 5 })).toStrictEqual(notFencing);
    expect(proveAttested(lease, undefined, { atMs: 5 })).toStrictEqual(noProof(wording()));
    expect(proveAttested(lease, { ...input, purpose: 'approval' }, { atMs: 5 })).toStrictEqual(
      noProof(wording()),
    );
    expect(proveAttested(lease, { ...input, state: 'expired' }, { atMs: 5 })).toStrictEqual(
      noProof(wording()),
    );
    for (const wrong of [
      { validator: 'hub-2' as typeof lease.validator },
      { term: t(1) },
      { node: birch },
    ]) {
      expect(proveAttested(lease, { ...input, ...wrong }, { atMs: 5 })).toStrictEqual(
        noProof(wording()),
      );
    }
    expect(proveAttested(lease, { ...input, execution: run('two') }, { atMs: 5 })).toStrictEqual(
      noProof(wording()),
    );
  });
});
