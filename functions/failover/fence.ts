import { getNodeName } from '../../core/config/node-names.ts';
import { attemptId } from '../../core/safety/ids.ts';
import { recordProof } from '../../core/safety/lease.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import { durationMs, elapsedMs } from '../../core/safety/time.ts';
import type { Timing } from '../../core/safety/timing.ts';
import { isSameReport } from '../../core/watch/holder-health.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import { endAll } from '../../adapters/power/switch.ts';
import { requireConfig, requireOwnedLease } from '../queries/validator.ts';
import { fence as contract } from './contract.ts';
import type { Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { readPendingOrder } from '../queries/power-orders.ts';
import { recordPoweredOff } from './announce-cut.ts';
import { isCommandUnderWay } from './fence-command.ts';
import type { FenceDeps, Pass, ProofSearch } from './proof-search.ts';
import { seekProof } from './seek-proof.ts';
import { getAwaitedLapseMs, isAttestationDue } from './signs-of-life.ts';
import { createStepHandler } from '../middleware/throwaway.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';

/** How long one pass polls before it returns to the state machine. */
const passMs = durationMs(3_000);
const maxPolls = 60;
/**
 * Time between passes does not count towards a lapse, so a pass is extended up to this limit when a
 * lapse is near.
 */
const maxPassMs = 15_000;
/**
 * EC2 has taken 19 minutes to stop a bare-metal instance. This factor makes the default deadline 24
 * minutes.
 */
const deadlinesWhileStopping = 12;
/** A wait of minutes, for EC2, a reboot or a lapse, needs fewer polls. */
const latePollMs = durationMs(1_000);
/**
 * A live guard relinquishes on its next lease read, and the validator is down until Fence sees
 * that, so poll quickly at first.
 */
const earlyPollMs = 50;
const earlyMs = 500;
/** A machine that has lost its power already may be shown as off this soon after the order. */
const quickCutMs = 1_200;
/** How long past the deadline the workflow may try to request the approval of a cut. */
const maxRequestMs = 30_000;
/** Lets the fence outlast a failed read at the end of a lapse. */
const lapseGraceMs = 10_000;
const minAttestMs = 300_000;

const getPollMs = (
  { fencePollMs, fenceDeadlineMs, powerOffAfterMs }: Timing,
  state: {
    readonly pass: Pass;
    readonly report: NodeReport | undefined;
    readonly waitedMs: number;
  },
): number => {
  const isLong = state.pass.stopping === true || state.pass.progress.lapseDueMs !== undefined;
  if (isLong && state.waitedMs >= fenceDeadlineMs) return latePollMs;
  const awaitsReboot = state.waitedMs < (state.pass.progress.rebootEndMs ?? 0);
  if (awaitsReboot && state.waitedMs >= powerOffAfterMs) return latePollMs;
  const mayRelinquish =
    state.report !== undefined && !isSameReport(state.report, state.pass.silence);
  const isJustCut = state.waitedMs - (state.pass.progress.cutMs ?? -Infinity) < quickCutMs;
  return isJustCut || (mayRelinquish && state.waitedMs < earlyMs)
    ? Math.min(earlyPollMs, fencePollMs)
    : fencePollMs;
};

/** The time after which the fence gives up. */
const getDeadlineMs = (search: ProofSearch, isAttested: boolean): number => {
  const { policy, timing } = search.config;
  const { progress, stopping } = search.pass;
  // If the policy accepts attestation, request it at the normal deadline instead of waiting for
  // EC2.
  const waitsForEc2 = stopping === true && (!policy.evidence.includes('attested') || isAttested);
  // A cut that had to wait for a neighbour, an approval or a reboot still gets its full time.
  const unblockedMs = progress.blockedMs === undefined ? 0 : (progress.cutMs ?? 0);
  const fromMs = Math.max(unblockedMs, progress.rebootEndMs ?? 0);
  const deadlineMs = fromMs + timing.fenceDeadlineMs * (waitsForEc2 ? deadlinesWhileStopping : 1);
  // A retry counts its time anew, so a lapse must fit into one fence.
  const lapseEndMs = (getAwaitedLapseMs(search) ?? -Infinity) + lapseGraceMs;
  return Math.max(deadlineMs, progress.switchDueMs ?? 0, lapseEndMs);
};

/** A request that nobody answers must not hold up the retry, which waits for the lapse, for long. */
const getAttestSeconds = ({ config, pass }: ProofSearch): number => {
  const lapseMs = Math.max(pass.progress.lapseDueMs ?? Infinity, minAttestMs);
  return Math.ceil(Math.min(config.policy.approvalMs, lapseMs) / 1_000);
};

/**
 * A holder gets its term back only once nothing that was sent can stop it. A guard that reports
 * stores its new term at once, and its node then refuses the commands of this one.
 */
const mayStillBeHit = async (search: ProofSearch, isReporting: boolean): Promise<boolean> => {
  const { deps, config, lease, pass, signal } = search;
  if (!isReporting && pass.commands && (await isCommandUnderWay(search, pass.commands))) {
    return true;
  }
  return (
    (await readPendingOrder(deps, { config, lease, node: lease.holder }, signal)) !== undefined
  );
};

/** Seeks proof that the holder cannot sign, and records the first proof in the lease. */
const runPass: Task<typeof contract, FenceDeps | 'metrics'> = async (input, deps, signal) => {
  const { clock, records } = deps;
  const startedMs = clock.monotonicMs();
  const [initialLease, { config }, silence, stored, neighbours] = await Promise.all([
    requireOwnedLease(deps, input, signal),
    requireConfig(deps, input.validator, signal),
    records.journal
      .readSilence(input.validator, homeVantage, signal)
      .catch(logAndReturn('Reading whether the holder is silent', undefined)),
    records.machines
      .readProgress(input.validator, input.term, signal)
      .catch(logAndReturn('Reading the progress of the fence', undefined)),
    records.machines
      .readNeighbours(input.validator, signal)
      .catch(logAndReturn('Reading which validators share a machine', [])),
  ]);
  const waitedMs = (): number => input.waitedMs + elapsedMs(startedMs, clock.monotonicMs());
  const progress = () => ({ pass: input.pass + 1, waitedMs: waitedMs() });
  const attestation =
    input.approvalId === null ? undefined : await deps.approvals.read(input.approvalId, signal);

  let firstReport: NodeReport | undefined;
  let lastReport: NodeReport | undefined;
  let lease = initialLease;
  let reason = '';
  // If an earlier pass could not store its progress, the wait for a shared switch must still end.
  const initial = { claim: input.claim, heartbeats: {}, ...(input.pass > 1 && { dueMs: 0 }) };
  const pass: Pass = {
    ordered: false,
    silence,
    sharesMachines: neighbours.length > 0,
    // An execution that takes over a term counts its own time.
    progress: stored?.claim === input.claim ? stored : initial,
  };
  const { plan, planHash } = input;
  const search = { deps, config, plan, planHash, attestation, pass, signal };
  for (let poll = 0; poll < maxPolls; poll += 1) {
    if (poll > 0) lease = await requireOwnedLease(deps, input, signal);
    if (lease.phase !== 'FENCING') {
      const kind = lease.evidence?.kind ?? 'attested';
      return {
        state: 'fenced',
        kind,
        ...progress(),
        sentence: `${getNodeName({ config }, lease.holder)} is fenced already: ${lease.evidence?.how ?? ''}`,
      };
    }
    // Treat an unreadable report as missing, so that it does not block the other kinds of evidence.
    lastReport = await records
      .readReport(input.validator, lease.holder, signal)
      .catch(logAndReturn("Reading the holder's report", undefined));
    firstReport ??= lastReport;
    const current = { ...search, lease, report: lastReport, waitedMs: waitedMs() };
    const proof = await seekProof(current, config.policy.evidence);
    if (proof.outcome === 'proof') {
      const { evidence } = proof;
      const attempt = attemptId.parse(`${input.claim}/RecordProof/${input.term}`);
      await deps.lease.mustWrite(recordProof(input, { evidence, attempt }), signal);
      if (evidence.kind === 'powered-off') await recordPoweredOff(current);
      deps.metrics.split('FenceMs', evidence.kind, waitedMs());
      const sentence = `${getNodeName({ config }, lease.holder)} is fenced (${evidence.kind}): ${evidence.how}`;
      return { state: 'fenced', kind: evidence.kind, ...progress(), sentence };
    }
    reason = proof.reason;
    const passedMs = elapsedMs(startedMs, clock.monotonicMs());
    const leftMs = (pass.progress.lapseDueMs ?? Infinity) - waitedMs();
    const isLapseNear = leftMs > 0 && passedMs + leftMs < maxPassMs;
    if (passedMs >= passMs && !isLapseNear) break;
    const pollMs = getPollMs(config.timing, { pass, report: lastReport, waitedMs: waitedMs() });
    await clock.sleep(
      durationMs(isLapseNear ? Math.min(pollMs, Math.ceil(leftMs)) : pollMs),
      signal,
    );
  }

  const storeProgress = (): Promise<void> =>
    records.machines
      .writeProgress(input.validator, input.term, pass.progress, signal)
      .catch(logAndReturn('Recording the progress of the fence', undefined));
  await storeProgress();
  const { obstacle } = pass;
  const latest = { ...search, lease, report: lastReport, waitedMs: waitedMs() };
  const deadlineMs = getDeadlineMs(latest, input.approvalId !== null);
  const pending = { state: 'pending', ...progress(), sentence: `No proof yet. ${reason}` } as const;
  if (obstacle?.kind === 'approval-pending' || obstacle?.kind === 'turn-pending') return pending;
  // If the request keeps failing, the fence still ends.
  if (obstacle?.kind === 'approval-needed' && waitedMs() < deadlineMs + maxRequestMs) {
    return { ...pending, neighbours: obstacle.neighbours };
  }
  if (latest.waitedMs < deadlineMs && !(await isAttestationDue(latest))) return pending;
  const isSpared = obstacle?.kind === 'holder-signs';
  const isReporting =
    firstReport !== undefined &&
    lastReport !== undefined &&
    lastReport.sequence > firstReport.sequence;
  const attestable = config.policy.evidence.includes('attested') && !isSpared;
  const holderAlive = isReporting || isSpared;
  const wouldReinstate = holderAlive && (!attestable || input.approvalId !== null);
  if ((wouldReinstate || pass.progress.isEnding) && (await mayStillBeHit(latest, isReporting))) {
    pass.progress.isEnding = true;
    await storeProgress();
    return pending;
  }
  return {
    state: 'exhausted',
    attestable,
    attestSeconds: getAttestSeconds(latest),
    holderAlive,
    ...progress(),
    sentence: `No accepted proof within ${Math.round(Math.min(deadlineMs, latest.waitedMs) / 1_000)} s. ${reason}`,
  };
};

/** Runs one pass, and always closes its sessions with management controllers. */
export const fence: typeof runPass = async (input, deps, ...rest) => {
  try {
    return await runPass(input, deps, ...rest);
  } finally {
    await endAll(deps.remotePower);
  }
};

export const handler = createStepHandler({ name: 'Fence', ...contract, warm: 'config' }, fence, {
  clock: make.clock,
  randomHex: make.randomHex,
  metrics: make.metrics,
  records: make.records,
  lease: make.lease,
  approvals: make.approvals,
  singleOperator: make.singleOperator,
  fenceCommand: make.fenceCommand,
  power: () => make.power('fence'),
  remotePower: make.remotePower,
  tableCheck: make.tableCheck,
});
