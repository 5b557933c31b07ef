import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { findNodePower, isProviderPower } from '../../core/config/power.ts';
import { hasSameHeartbeat, trackHeartbeat } from '../../core/failover/fencing/fence-progress.ts';
import {
  decidePowerCut,
  type AgentLife,
  type CutInput,
  type GuardLife,
} from '../../core/failover/fencing/power-cut.ts';
import { getTakeoverWait } from '../../core/guard/takeover-wait.ts';
import { acceptsEvidence } from '../../core/safety/proofs.ts';
import { stopsWithoutTable } from '../../core/safety/report.ts';
import { durationMs } from '../../core/safety/time.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import { findSigningStandby } from '../queries/signing-standby.ts';
import type { ProofSearch } from './proof-search.ts';

/** Collects what shows whether the holder's machine is alive, for `decidePowerCut`. */

/** During a failover a guard reports every 2 s, and a waiting one signals every second. */
const guardQuietMs = 3_000;
/** Public samples show 0.3 to 0.8 s from SendCommand until the command begins. */
const deliveryMs = 2_000;
/** SSM gives up delivering the ping after this time, so it says nothing about the agent since. */
const maxPingAgeMs = 30_000;
/** A slow SSM must not delay the cut. */
const pingReadMs = durationMs(1_000);

/** True if Watch found the guard silent, and it has shown no life since. */
const isHolderSilent = ({ report, pass: { silence } }: ProofSearch): boolean =>
  report !== undefined && silence !== undefined && hasSameHeartbeat(report, silence);

const getGuardLife = (search: ProofSearch): GuardLife => {
  const { report, pass, waitedMs } = search;
  if (report === undefined) return 'unknown';
  const { hasChanged, sinceMs } = trackHeartbeat(pass.progress, report, waitedMs);
  if (isHolderSilent(search)) return 'silent';
  const waitsInVain = getTakeoverWait(report)?.remainingMs === null;
  return hasChanged && waitedMs - sinceMs < guardQuietMs && !waitsInVain ? 'working' : 'unknown';
};

/** The state of the command that Watch sent when the guard did not respond. */
const readPing = async ({
  deps,
  lease,
  pass,
  signal,
}: ProofSearch): Promise<'finished' | 'unfinished' | 'none'> => {
  if (pass.isPingFinished === true) return 'finished';
  const ping = pass.silence?.node === lease.holder ? pass.silence.ping : undefined;
  if (ping === undefined || deps.clock.epochMs() - ping.atMs > maxPingAgeMs) return 'none';
  const result = await deps.fenceCommand.result(
    { commandId: ping.commandId, node: lease.holder },
    AbortSignal.any([signal, deps.clock.timeout(pingReadMs)]),
  );
  if (result.outcome === 'unknown') return 'none';
  // A failed poll must not make a live agent look silent, which would cut the power early.
  if (result.outcome === 'pending' && result.failure !== undefined) return 'none';
  pass.isPingFinished = result.outcome !== 'pending';
  return pass.isPingFinished ? 'finished' : 'unfinished';
};

/** The guard has seen this term, so its machine is up, but only the command can prove the stop. */
const awaitsCommand = ({ config, lease, report }: ProofSearch): boolean =>
  !acceptsEvidence(config.policy, 'relinquished') && (report?.floor ?? 0) >= lease.term;

const readAgentLife = async (search: ProofSearch): Promise<AgentLife> => {
  const latest = search.pass.commands?.latest;
  if (latest === 'failed') {
    search.pass.progress.hasStopFailed = true;
    return 'failed';
  }
  const ping = await readPing(search);
  if (ping === 'finished') return 'working';
  const isUndelivered = latest === 'queued' && search.waitedMs >= deliveryMs;
  if (ping === 'unfinished' || isUndelivered) return 'silent';
  return awaitsCommand(search) ? 'working' : 'unknown';
};

/**
 * A holder that keeps signing without the table and has not seen this term is healthy, unless Watch
 * has seen it miss a duty. Only an operator's failover, or Watch's verdict, is worth its power.
 */
const keepsSigning = async (search: ProofSearch): Promise<boolean> => {
  const { deps, config, lease, report, plan, signal } = search;
  const isUrgent = plan === undefined || (plan.kind === 'failover' && plan.resumes === undefined);
  if (isUrgent || report === undefined || report.floor >= lease.term) return false;
  if (!report.signing || stopsWithoutTable(report)) return false;
  const watched = await deps.records
    .readWatch(lease.validator, homeVantage, signal)
    .catch(logAndReturn('Reading the verdict', undefined));
  if (watched?.state === 'failing') return false;
  const standby = await findSigningStandby(deps, config, lease, signal).catch(
    logAndReturn('Reading the reports of the standbys', undefined),
  );
  return standby === undefined;
};

export const readSignsOfLife = async (search: ProofSearch): Promise<CutInput> => {
  const { policy, timing } = search.config;
  const [agent, isSigning] = await Promise.all([
    acceptsEvidence(policy, 'stopped') ? readAgentLife(search) : null,
    keepsSigning(search),
  ]);
  return {
    timing,
    waitedMs: search.waitedMs,
    guard: acceptsEvidence(policy, 'relinquished') ? getGuardLife(search) : null,
    agent,
    isHolderSilent: isHolderSilent(search),
    keepsSigning: isSigning,
  };
};

/** Unlike the cut, this counts an unreadable confirmation as given, so that the fence keeps trying. */
const canProvePowerOff = async ({ deps, config, lease, signal }: ProofSearch): Promise<boolean> => {
  const power = findNodePower(config, lease.holder);
  if (!power || !acceptsEvidence(config.policy, 'powered-off')) return false;
  if (!isProviderPower(power)) return true;
  return deps.records.servers
    .isConfirmed(lease.holder, power, signal)
    .catch(logAndReturn('Reading the confirmation of the switch', true));
};

/**
 * When the lapse that this fence waits for is due, or null. An attestation interrupts the wait, so it
 * comes first only if the lapse is far off, and Watch's retry does not ask again.
 */
export const getAwaitedLapseMs = (search: ProofSearch): number | null => {
  const { config, plan, attestation, pass } = search;
  const { lapseDueMs } = pass.progress;
  if (lapseDueMs === undefined) return null;
  const isRetry = plan?.resumes !== undefined && plan.cause.kind !== 'operator';
  const mayAsk = acceptsEvidence(config.policy, 'attested') && !attestation && !isRetry;
  return mayAsk && lapseDueMs > 2 * config.timing.fenceDeadlineMs ? null : lapseDueMs;
};

/**
 * True if the machine is lost, only an attestation can prove that, and an operator has already been
 * called. Otherwise the fence waits for its deadline, so that a reboot pages nobody.
 */
export const isAttestationDue = async (search: ProofSearch): Promise<boolean> => {
  const { config, plan, attestation, waitedMs } = search;
  const { policy, timing } = config;
  const hasOperator =
    plan !== undefined &&
    (plan.approval.required ||
      plan.cause.kind === 'operator' ||
      (plan.resumes ?? plan.undoes) !== undefined);
  if (!acceptsEvidence(policy, 'attested') || attestation || !hasOperator) return false;
  if (waitedMs < timing.powerOffAfterMs || !isHolderSilent(search)) return false;
  if (getAwaitedLapseMs(search) !== null || (await canProvePowerOff(search))) return false;
  return decidePowerCut(await readSignsOfLife(search)).action === 'cut';
};
