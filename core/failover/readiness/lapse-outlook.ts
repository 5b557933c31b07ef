import type { ValidatorConfig } from '../../config/config.ts';
import { separatesPromises } from '../../guard/builds.ts';
import type { NodeId } from '../../safety/ids.ts';
import { applyWrite, takeTerm, type Lease } from '../../safety/lease.ts';
import { rulesOutOtherPromisers } from '../../safety/peer-promises.ts';
import { acceptsEvidence, proveLapsed } from '../../safety/proofs.ts';
import type { NodeReport } from '../../safety/report.ts';
import { mayKeepTerm } from '../../safety/resumption.ts';
import { durationMs } from '../../safety/time.ts';
import { lapseMs, maxPromiseMs } from '../../safety/timing.ts';

/**
 * Predicts the evidence `lapsed`. It only works out what the table would hold after the wait, and
 * leaves every condition to `proveLapsed`.
 */

export interface LapseFacts {
  readonly config: Pick<ValidatorConfig, 'timing' | 'nodes' | 'policy'>;
  readonly lease: Lease;
  readonly reports: Readonly<Record<string, NodeReport | undefined>>;
}

export type LapseOutlook =
  /** The proof comes at most `waitMs` after the term is taken. */
  | { readonly isExpected: true; readonly waitMs: number }
  | { readonly isExpected: false; readonly reason: string };

/** The lease after a failover to this node has taken its term. */
export const supposeTermTaken = (lease: Lease, candidate: NodeId): Lease => {
  const { claim, attempt } = lease;
  const written = applyWrite(lease, takeTerm(lease, { claim, candidate, attempt }));
  return written.outcome === 'done' ? written.lease : lease;
};

/** A guard that has read the term gives no new promise, so its own expire. Those of a copy may not. */
const supposeTermRead = (report: NodeReport, { term }: Lease): NodeReport => ({
  ...report,
  floor: term,
  promised: rulesOutOtherPromisers(report, separatesPromises(report.build)) ? false : undefined,
});

/** Whether a failover to `to` would get the proof, if the holder were never heard from again. */
export const predictLapse = ({ config, lease, reports }: LapseFacts, to: NodeId): LapseOutlook => {
  const { timing } = config;
  const holder = reports[lease.holder];
  const candidate = reports[to];
  const promiseMs = holder?.asks && candidate?.promised ? maxPromiseMs : 0;
  const waitMs = lapseMs(durationMs(Math.max(holder?.leaseMs ?? 0, promiseMs)), timing);
  const taken = supposeTermTaken(lease, to);
  const proof = proveLapsed(taken, holder, {
    waitedMs: waitMs,
    timing,
    atMs: 0,
    candidate: candidate && supposeTermRead(candidate, taken),
  });
  return proof.outcome === 'proof'
    ? { isExpected: true, waitMs }
    : { isExpected: false, reason: proof.reason };
};

/** Why no standby would get the proof, or null if one would. */
export const explainNoLapse = (facts: LapseFacts): string | null => {
  const { holder } = facts.lease;
  const standbys = facts.config.nodes.map(({ id }) => id).filter((id) => id !== holder);
  const outlooks = (standbys.length > 0 ? standbys : [holder]).map((id) => predictLapse(facts, id));
  const reasons = outlooks.flatMap((outlook) => (outlook.isExpected ? [] : outlook.reason));
  return reasons.length < outlooks.length ? null : [...new Set(reasons)].join('; ');
};

/** True if a move to this node still needs a proof, and only a move to another would get a lapse. */
export const missesLapse = (facts: LapseFacts, node: NodeId): boolean => {
  const { config, lease, reports } = facts;
  if (node === lease.holder || !acceptsEvidence(config.policy, 'lapsed')) return false;
  if (mayKeepTerm(lease, config.policy, Object.values(reports))) return false;
  return !predictLapse(facts, node).isExpected && explainNoLapse(facts) === null;
};
