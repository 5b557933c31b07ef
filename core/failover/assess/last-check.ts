import { BatonError } from '../../errors.ts';
import type { Lease } from '../../safety/lease.ts';
import type { NodeReport } from '../../safety/report.ts';
import { reportsFailure, type WaitsFor } from '../../watch/halted-chain.ts';
import type { VerdictState } from '../../watch/verdict.ts';
import { parseFailureMessage } from '../failure-cause.ts';
import { isInPlace, type Plan } from '../plan.ts';
import { explainNoDuties } from './preconditions.ts';
import {
  type FenceFacts,
  type OutlookInput,
  predictEvidence,
  canProve,
  explainNoProof,
} from '../readiness/proof-outlook.ts';

/**
 * The rules of the last check before a term is taken. Taking the term stops the holder, so the
 * check refuses a move that could not finish. It only protects uptime, and proves nothing.
 */

/**
 * - `planned`: the holder is presumed to sign, so everything must be in place.
 * - `automatic`: Baton saw the holder fail. Only what makes the fence pointless refuses it.
 * - `none`: an operator wants the holder fenced, or the holder does not sign and cannot start to.
 */
export type LastCheckScope = 'planned' | 'automatic' | 'none';

/** Whether taking the plan's term would stop the holder. */
export const wouldStopHolder = (plan: Plan, lease: Lease | undefined): lease is Lease => {
  // The conditional write reports what has happened to a lease that no longer matches the plan.
  if (lease?.term !== plan.term || lease.phase !== plan.phase) return false;
  return plan.phase !== 'FENCING' && plan.phase !== 'FENCED';
};

export const getLastCheckScope = (plan: Plan, lease: Lease | undefined): LastCheckScope => {
  if (!wouldStopHolder(plan, lease)) return 'none';
  if (plan.candidate === plan.holder && !isInPlace(plan)) return 'none';
  if (plan.kind === 'switchover') return 'planned';
  // Baton itself decides to leave a new holder, even in an execution that an operator started.
  const isOnward = plan.phase === 'RELEASED' && lease.claim === plan.execution;
  return plan.cause.kind === 'operator' && !isOnward ? 'none' : 'automatic';
};

/** The error with which the state CheckRelease failed, as Step Functions reported it. */
export interface ReleaseFailure {
  readonly error: string;
  readonly cause: string;
}

/** The errors of CheckRelease that show that the release itself would fail. */
const releaseObstacles = ['KeyMissing', 'KeyServiceFailed', 'CandidateNotReady'] as const;

/**
 * Any other failure, such as a throttled function, says little about a release that is still a
 * fence away. It refuses only a planned move, which can wait.
 */
export const checkReleaseFailure = (
  { validator }: Plan,
  scope: LastCheckScope,
  failure: ReleaseFailure | undefined,
): BatonError | null => {
  if (failure === undefined) return null;
  const fix = `baton doctor ${validator}`;
  const code = releaseObstacles.find((obstacle) => obstacle === failure.error);
  const reason = parseFailureMessage(failure.cause) || 'no reason given';
  if (code !== undefined) return new BatonError(code, reason, { fix });
  if (scope !== 'planned') return null;
  if (failure.error === 'LeaseUnreachable') {
    return new BatonError(
      'KeyServiceFailed',
      `Baton could not check the release, because DynamoDB failed before KMS was called: ${reason}`,
      { fix },
    );
  }
  const message = `the function ReleaseKey failed with ${failure.error}: ${reason}`;
  return new BatonError('KeyServiceFailed', message, { fix });
};

/**
 * A holder that signs on promises is cut off from AWS, and the new term alone stops it, because its
 * peers then refuse. That an unchecked SSM agent might respond is too little to risk that.
 */
const getFences = ({ lease, reports, silent, fences }: OutlookInput): FenceFacts =>
  silent.includes(lease.holder) && reports[lease.holder]?.asks && !('value' in fences.agent)
    ? { ...fences, agent: { value: 'presumed, because its guard is silent' } }
    : fences;

/** Refuses if every kind of evidence that the policy accepts is known to be unavailable. */
export const checkProofPossible = (input: OutlookInput): BatonError | null => {
  const { config, lease } = input;
  const prospects = predictEvidence({ ...input, fences: getFences(input) });
  if (canProve(prospects)) return null;
  return new BatonError('EvidenceImpossible', explainNoProof(config, lease, prospects), {
    fix: `baton doctor ${config.id}`,
  });
};

export interface HolderObservation {
  readonly verdict: VerdictState;
  readonly waitsFor: WaitsFor;
  readonly report: NodeReport | undefined;
  readonly isSilent: boolean;
  /** See core/watch/probation.ts. */
  readonly isRelapsing?: boolean;
}

/** Refuses if the failure for which an automatic failover was approved has ended. */
export const checkStillFailing = (
  { validator }: Plan,
  { verdict, waitsFor, report, isSilent, isRelapsing }: HolderObservation,
): BatonError | null => {
  const fix = `baton status ${validator}`;
  if (verdict === 'healthy' || verdict === 'suspect') {
    return isRelapsing ? null : new BatonError('Recovered', `${validator} signs again`, { fix });
  }
  if (verdict === 'inactive')
    return new BatonError('Unobservable', explainNoDuties(validator), { fix });
  if (verdict === 'halted' && waitsFor !== 'validator') {
    const message = `the chain has halted, and nothing shows that it waits for ${validator}`;
    return new BatonError('ChainHalted', message, { fix });
  }
  if (verdict === 'unobservable' && !isSilent && !reportsFailure(report)) {
    const message = `too few vantages can tell whether ${validator} signs, and the holder's guard reports that it does`;
    return new BatonError('Unobservable', message, { fix });
  }
  return null;
};
