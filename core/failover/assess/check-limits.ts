import { reportsCrashLoop } from '../../compat/down-kind.ts';
import { pluralize } from '../../format.ts';
import type { Lease } from '../../safety/lease.ts';
import { getRecordedExcuse, isAboveWatermark } from '../../watch/excuse.ts';
import { isSilentHolder } from '../../watch/outage.ts';
import { getLimits, maxUnsignedInARow, type ValidatorLimits } from './validator-limits.ts';
import type { AssessInput } from './assess-input.ts';
import {
  askInstead,
  refuse,
  toResult,
  type PreconditionResult,
  type Refusal,
} from './check-result.ts';
import { maxEpochWaitMs } from './unsettled.ts';

/** A limit stops a loop, but must not stop a rescue. So approvers decide, where there are any. */

const formatSeconds = (lengthMs: number): string => `${Math.round(lengthMs / 1_000)} s`;

/**
 * Ethereum keys are enrolled only after they have missed attestations. Those misses say nothing
 * about the first holder until it has signed, crashed or fallen silent.
 */
const awaitsFirstAttestation = (
  { duty, outage, reports, nowMs }: AssessInput,
  lease: Lease,
): boolean => {
  if (duty?.kind !== 'eip3076' || lease.term !== 1) return false;
  const report = reports[lease.holder];
  const hasSigned = isAboveWatermark(outage?.lastSigned ?? 0, lease, duty);
  return !hasSigned && !reportsCrashLoop(report) && !isSilentHolder(outage, report, nowMs);
};

/** The chain shows the misses from before a term until its holder has had a duty. */
const refuseBeforeFirstDuty = (
  input: AssessInput,
  lease: Lease,
  { verifyEndMs }: ValidatorLimits,
): Refusal | null => {
  const { config, request, outage, nowMs } = input;
  // Watch has applied this itself, from newer facts than its record has.
  const excuse = request.cause.kind === 'alarm' && getRecordedExcuse(outage, nowMs);
  if (excuse) return refuse('CoolDown', excuse.text, `baton status ${config.id}`);
  const agoMs = nowMs - (lease.evidence?.atMs ?? -Infinity);
  if (awaitsFirstAttestation(input, lease) && agoMs < maxEpochWaitMs) {
    return refuse(
      'CoolDown',
      `It was enrolled ${formatSeconds(agoMs)} ago. A first attestation can take ${maxEpochWaitMs / 60_000} minutes. Until it has attested, Baton moves the validator only if its client keeps crashing or its guard falls silent.`,
      `baton status ${config.id}`,
    );
  }
  if (nowMs >= verifyEndMs) return null;
  return refuse(
    'CoolDown',
    `The holder got the key ${formatSeconds(agoMs)} ago, and has another ${formatSeconds(verifyEndMs - nowMs)} to sign.`,
    `baton failover ${config.id}`,
  );
};

const checkDailyLimit = (
  { config, nowMs }: AssessInput,
  { failoversMs, unsignedInARow, dailyEndMs }: ValidatorLimits,
): PreconditionResult => {
  const unsigned = unsignedInARow === 0 ? '' : `; ${unsignedInARow} in a row without a signature`;
  const reason =
    unsignedInARow >= maxUnsignedInARow
      ? `${unsignedInARow} failovers in a row did not restore signing`
      : `${pluralize(failoversMs.length, 'failover')} within a day`;
  const refusal = refuse(
    'CircuitBreaker',
    `${reason}, so Baton starts no more by itself. An operator must find the cause first.`,
    `baton failover ${config.id}`,
  );
  const result = toResult(
    'circuit-breaker',
    `${failoversMs.length} within a day${unsigned}`,
    `fewer than ${config.policy.maxPerDay}; fewer than ${maxUnsignedInARow} in a row without a signature`,
    nowMs < dailyEndMs ? refusal : null,
  );
  return askInstead(config, result, {
    kind: 'limit',
    message: `${reason}, so the cause may not be the node.`,
  });
};

const checkCoolDown = (
  input: AssessInput,
  lease: Lease,
  limits: ValidatorLimits,
): PreconditionResult => {
  const { config, nowMs } = input;
  const [lastMs] = limits.failoversMs;
  const seen = lastMs === undefined ? 'none within a day' : `${formatSeconds(nowMs - lastMs)} ago`;
  const length = `${limits.coolDownMs / 1_000} s`;
  const check = (refusal: Refusal | null): PreconditionResult =>
    toResult('cool-down', seen, `${length} between two`, refusal);
  const early = refuseBeforeFirstDuty(input, lease, limits);
  if (early || nowMs >= limits.coolDownEndMs) return check(early);
  const message = `The last failover was ${seen}; the cool-down lasts ${length}.`;
  const refusal = refuse('CoolDown', message, `baton failover ${config.id}`);
  return askInstead(config, check(refusal), { kind: 'limit', message });
};

export const checkLimits = (input: AssessInput, lease: Lease): PreconditionResult[] => {
  const limits = getLimits(input, input.nowMs);
  return [checkDailyLimit(input, limits), checkCoolDown(input, lease, limits)];
};
