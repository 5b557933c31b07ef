import * as z from 'zod';
import {
  getPrincipalName,
  isSelfApproval,
  maySelfApprove,
  type ApprovalRecord,
} from './approval.ts';
import type { Evidence, EvidenceKind } from './evidence.ts';
import { term, validatorId, type NodeId } from './ids.ts';
import type { Lease, TermOwner } from './lease.ts';
import type { NodeReport } from './report.ts';
import { durationMs } from './time.ts';
import { lapseMs, type Timing } from './timing.ts';
import { watermark } from './watermark.ts';
import { isWritersDisk } from './writer-record.ts';

/**
 * The result of checking whether the holder is fenced.
 *
 * Each `prove…` function checks one kind of evidence. It returns a proof for exactly the lease's
 * holder and term, or the reason why there is none. Silence, errors and unknown states are never
 * proof.
 */

export type Proof =
  | { readonly outcome: 'proof'; readonly evidence: Evidence }
  | { readonly outcome: 'none'; readonly reason: string };

const noProof = (reason: string): Proof => ({ outcome: 'none', reason });

/** True if the validator's policy allows a release on this kind of evidence. */
export const acceptsEvidence = (
  policy: { readonly evidence: readonly EvidenceKind[] },
  kind: EvidenceKind,
): boolean => policy.evidence.includes(kind);

/** Proofs are taken only in FENCING. Returns the reason in any other phase, or null. */
const checkFencing = (lease: Lease): string | null =>
  lease.phase === 'FENCING' ? null : `the lease is ${lease.phase}, not FENCING`;

/** Evidence `relinquished`: the holder's guard reports that it gave up exactly this term. */
export const proveRelinquished = (
  lease: Lease,
  report: NodeReport | undefined,
  options: { atMs: number },
): Proof => {
  const wrongPhase = checkFencing(lease);
  if (wrongPhase !== null) return noProof(wrongPhase);
  if (!report?.relinquished) return noProof('the guard has not relinquished');
  if (report.validator !== lease.validator || report.node !== lease.holder) {
    return noProof(`the report is about ${report.node}, not about the holder ${lease.holder}`);
  }
  if (report.relinquished.term !== lease.term) {
    return noProof(`it relinquished term ${report.relinquished.term}, not term ${lease.term}`);
  }
  const lastDuty = report.relinquished.watermark;
  return {
    outcome: 'proof',
    evidence: {
      kind: 'relinquished',
      node: lease.holder,
      term: lease.term,
      by: `guard of ${lease.holder}`,
      atMs: options.atMs,
      how: 'The guard closed the gate, verified it, dropped the key and gave up this term.',
      ...(lastDuty === null ? {} : { watermark: lastDuty }),
    },
  };
};

/** The last line that the SSM document `fence` prints. It parses only if every check passed. */
export const fenceOutput = z.strictObject({
  baton: z.literal('fence'),
  validator: validatorId,
  term,
  nonce: z.string(),
  /**
   * The systemd unit, from the node's facts file. Limited in length, because it becomes part of the
   * evidence.
   */
  unit: z.string().regex(/^[A-Za-z0-9@._/-]{1,200}$/),
  unitActive: z.enum(['inactive', 'failed']),
  unitMasked: z.literal(true),
  guardActive: z.enum(['inactive', 'failed']),
  tasks: z.literal(0),
  keyFiles: z.literal(0),
  watermark: watermark.nullable(),
  /**
   * The id of the last guard that reported from this machine's disk, or null if the disk names
   * none.
   */
  writer: z
    .string()
    .regex(/^[0-9a-f]{32}$/)
    .nullable(),
  ok: z.literal(true),
});

/** The line before it, which documents before 0.5.0 do not print. */
const fenceDetails = z.object({
  takeovers: z.array(z.object({ writer: z.string(), acked: z.number(), sent: z.number() })),
});

/**
 * Evidence `stopped`: a fence command ran on the holder, for this term and nonce, and passed every
 * check.
 * @param command `attempt` numbers the commands of a term, from 0. `report` is the holder's report.
 * If it names a writer, the command must have run on that writer's disk: an SSM identity is copied
 * along with the disk, and stopping a copy proves nothing about the machine that signs.
 * @param deriveNonce derives the nonce of each command of a term.
 */
export const proveStopped = (
  lease: Lease,
  command: {
    instance: NodeId;
    nonce: string;
    attempt?: number;
    commandId: string;
    output: unknown;
    details?: unknown;
    report: NodeReport | undefined;
    atMs: number;
  },
  deriveNonce: (owner: TermOwner, attempt?: number) => string,
): Proof => {
  const wrongPhase = checkFencing(lease);
  if (wrongPhase !== null) return noProof(wrongPhase);
  if (command.instance !== lease.holder) {
    return noProof(`the command ran on ${command.instance}, not on the holder ${lease.holder}`);
  }
  if (command.nonce !== deriveNonce(lease, command.attempt)) {
    return noProof('the command was not sent for this term of this execution');
  }
  const parsed = fenceOutput.safeParse(command.output);
  if (!parsed.success) {
    return noProof(
      `the command's output does not show a verified stop: ${parsed.error.issues.map(({ path }) => path.join('.'))[0] || 'output'}`,
    );
  }
  const { data } = parsed;
  if (
    data.validator !== lease.validator ||
    data.term !== lease.term ||
    data.nonce !== command.nonce
  ) {
    return noProof('the output is about another validator, term or nonce');
  }
  const { report } = command;
  // Stryker disable next-line ArrayDeclaration: equivalent because an entry without a writer matches no report that has one
  const takeovers = fenceDetails.safeParse(command.details).data?.takeovers ?? [];
  if (report?.writer !== undefined && !isWritersDisk(report, { writer: data.writer, takeovers })) {
    return noProof(
      `the stopped machine's disk records guard ${data.writer ?? 'none'}, but guard ${report.writer} reports as ${lease.holder}, so one machine may be a copy of the other`,
    );
  }
  return {
    outcome: 'proof',
    evidence: {
      kind: 'stopped',
      node: lease.holder,
      term: lease.term,
      by: `SSM command ${command.commandId}`,
      atMs: command.atMs,
      how: `${data.unit} is ${data.unitActive} and masked, its guard is ${data.guardActive}, nothing of it runs, the key is wiped.`,
      ...(data.watermark === null ? {} : { watermark: data.watermark }),
    },
  };
};

/**
 * Returns why a holder under policy `ask` may still be signing, or null if it cannot be.
 *
 * Such a holder needs a promise from every peer that it declared, so one missing promise stops it.
 * The candidate can vouch for that if it is one of those peers, has read this term, and reports no
 * unexpired promise. Baton trusts the candidate's report because it is about to trust it with the
 * key.
 */
const checkPromisesExpired = (
  lease: Lease,
  peers: readonly NodeId[],
  candidate: NodeReport | undefined,
): string | null => {
  if (lease.candidate === lease.holder || !peers.includes(lease.candidate)) {
    return `${lease.candidate} is not among the peers that the holder queries in term ${lease.releasedTerm}, so its report proves nothing`;
  }
  if (!candidate) {
    return `${lease.candidate} never reported: it may have promised the holder not to take over`;
  }
  if (candidate.validator !== lease.validator || candidate.node !== lease.candidate) {
    return `the report is about ${candidate.node}, not about the candidate ${lease.candidate}`;
  }
  if (candidate.floor < lease.term) {
    return `the guard of ${lease.candidate} has not read term ${lease.term} yet, and may promise the holder more time`;
  }
  if (candidate.promised === undefined) {
    return `the guard of ${lease.candidate} cannot rule out a promise to the holder. With the policy ask, that ends about 4.5 hours after the guard's last start`;
  }
  if (candidate.promised) {
    return `the guard of ${lease.candidate} reports that a promise to the holder may still be valid, so the holder may sign until it expires`;
  }
  return null;
};

/** True if the holder's guard has declared a deadline for the term in which it received the key. */
export const isArmed = (lease: Lease, report: NodeReport): boolean =>
  report.armed && report.armedTerm === lease.releasedTerm;

/**
 * Evidence `lapsed`: an armed guard has certainly stopped. Either its reads of the lease failed and
 * its deadline passed, or a read showed it this term.
 * @param options `waitedMs` is a lower bound on the time since TakeTerm was acknowledged.
 * `candidate` is the candidate's report, read after TakeTerm. It matters only under policy `ask`.
 */
export const proveLapsed = (
  lease: Lease,
  report: NodeReport | undefined,
  options: {
    waitedMs: number;
    timing: Pick<Timing, 'drift' | 'marginMs'>;
    atMs: number;
    candidate?: NodeReport | undefined;
  },
): Proof => {
  const wrongPhase = checkFencing(lease);
  if (wrongPhase !== null) return noProof(wrongPhase);
  if (!report) return noProof('the holder has never reported');
  if (report.validator !== lease.validator || report.node !== lease.holder) {
    return noProof(`the report is about ${report.node}, not about the holder ${lease.holder}`);
  }
  if (!isArmed(lease, report)) {
    return noProof(`its guard did not declare itself armed for term ${lease.releasedTerm}`);
  }
  const requiredMs = lapseMs(durationMs(report.leaseMs), options.timing);
  if (!(options.waitedMs >= requiredMs)) {
    return noProof(`${Math.floor(options.waitedMs)} of ${requiredMs} ms have passed`);
  }
  const livePromise = report.asks
    ? checkPromisesExpired(lease, report.asks, options.candidate)
    : null;
  if (livePromise !== null) return noProof(livePromise);
  const peerDetail = report.asks
    ? ` Without AWS it signs only while its peers promise not to take over, and the guard of ${lease.candidate} has promised nothing.`
    : '';
  return {
    outcome: 'proof',
    evidence: {
      kind: 'lapsed',
      node: lease.holder,
      term: lease.term,
      by: `guard of ${lease.holder}, armed in term ${lease.releasedTerm}`,
      atMs: options.atMs,
      how: `${Math.floor(options.waitedMs)} ms have passed since the term was taken; an armed guard stops within ${requiredMs} ms.${peerDetail}`,
    },
  };
};

/** The `how` of evidence that no second operator has checked. */
export const markSelfAttested = (statement: string): string =>
  `Self-attested: ${statement}`.slice(0, 1_000);

/**
 * Evidence `attested`: a quorum of operators stated for exactly this term and node that it cannot
 * sign. The requester counts only where `maySelfApprove` allows it.
 */
export const proveAttested = (
  lease: Lease,
  record: ApprovalRecord | undefined,
  options: { atMs: number; singleOperator?: boolean },
): Proof => {
  const wrongPhase = checkFencing(lease);
  if (wrongPhase !== null) return noProof(wrongPhase);
  if (!record) return noProof('there is no attestation');
  if (record.purpose !== 'attestation' || record.state !== 'approved') {
    return noProof(`the record is an ${record.purpose} and ${record.state}`);
  }
  if (
    record.validator !== lease.validator ||
    record.term !== lease.term ||
    record.node !== lease.holder
  ) {
    return noProof('the attestation is about another validator, term or node');
  }
  if (record.execution !== lease.claim) {
    return noProof('the attestation was given to another execution');
  }
  const requesterCounts = maySelfApprove(options.singleOperator, record.quorum);
  const statements = record.decisions.flatMap(({ answer, by, statement }) =>
    answer === 'approve' &&
    (requesterCounts || getPrincipalName(by) !== getPrincipalName(record.requester)) &&
    statement !== undefined
      ? [{ by, statement }]
      : [],
  );
  const attesterCount = new Set(statements.map(({ by }) => getPrincipalName(by))).size;
  if (attesterCount < record.quorum)
    return noProof(`it has ${attesterCount} of ${record.quorum} required attestations`);
  const how = statements.map(({ statement }) => statement).join('; ');
  const isSelfAttested = statements.some(({ by }) =>
    isSelfApproval({ by, answer: 'approve' }, record.requester),
  );
  return {
    outcome: 'proof',
    evidence: {
      kind: 'attested',
      node: lease.holder,
      term: lease.term,
      by: statements
        .map(({ by }) => by)
        .join(', ')
        .slice(0, 2_048),
      atMs: options.atMs,
      how: isSelfAttested ? markSelfAttested(how) : how.slice(0, 1_000),
    },
  };
};
