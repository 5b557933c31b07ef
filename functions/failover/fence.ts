import type { ValidatorConfig } from '../../core/config/config.ts';
import { attemptId } from '../../core/safety/ids.ts';
import { recordProof } from '../../core/safety/lease.ts';
import { accepts } from '../../core/safety/proofs.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import { durationMs, elapsedMs } from '../../core/safety/time.ts';
import { lapseMs, type Timing } from '../../core/safety/timing.ts';
import { nameOf } from '../../core/view/words.ts';
import { isSameReport } from '../../core/watch/holder-word.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import { endAll } from '../../adapters/power/switch.ts';
import { needConfig, needDriven } from '../queries/validator.ts';
import { fence as contract } from '../contract.ts';
import { handlerOf, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { seekProof, type Pass } from './seek-proof.ts';

/** How long one pass looks before it hands back to the state machine. */
const passMs = durationMs(3_000);
const maxLooks = 60;
/** Time between two passes does not count towards a lapse, so a pass waits for one that is near. */
const longestPassMs = 15_000;
/** EC2 has taken 19 minutes to stop bare metal. The default deadline becomes 24 minutes. */
const deadlinesWhileStopping = 12;
/** After the deadline EC2 is asked less often. */
const latePollMs = durationMs(1_000);
/** A guard that lives relinquishes at its next read, and nobody signs until Fence sees that. */
const earlyPollMs = 50;
const earlyMs = 500;

const pollMsOf = (
  { fencePollMs, fenceDeadlineMs }: Timing,
  of: { readonly pass: Pass; readonly report: NodeReport | undefined; readonly waitedMs: number },
): number => {
  if (of.pass.stopping === true && of.waitedMs >= fenceDeadlineMs) return latePollMs;
  const mayRelinquish = of.report !== undefined && !isSameReport(of.report, of.pass.silence);
  return mayRelinquish && of.waitedMs < earlyMs ? Math.min(earlyPollMs, fencePollMs) : fencePollMs;
};

/** When to look for a lapse; proofOfLapse alone decides whether there is one. */
const lapseDueMs = (
  { policy, timing }: ValidatorConfig,
  report: NodeReport | undefined,
): number => {
  if (!report?.armed || !accepts(policy, 'lapsed')) return Infinity;
  const dueMs = lapseMs(durationMs(report.leaseMs), timing);
  return dueMs <= timing.fenceDeadlineMs ? dueMs : Infinity;
};

/** Seeks proof that the recorded active cannot sign, and records the first one in the lease. */
const seek: Task<
  typeof contract,
  | 'clock'
  | 'measure'
  | 'records'
  | 'lease'
  | 'approvals'
  | 'fenceCommand'
  | 'power'
  | 'remotePower'
  | 'tableCheck'
> = async (input, deps, signal) => {
  const { clock, records } = deps;
  const startedMs = clock.steadyMs();
  const [driven, { config }, silence] = await Promise.all([
    needDriven(deps, input, signal),
    needConfig(deps, input.validator, signal),
    records.journal.readSilence(input.validator, homeVantage, signal).catch(() => undefined),
  ]);
  const waitedMs = (): number => input.waitedMs + elapsedMs(startedMs, clock.steadyMs());
  const progress = () => ({ pass: input.pass + 1, waitedMs: waitedMs() });
  const attestation =
    input.approvalId === null ? undefined : await deps.approvals.read(input.approvalId, signal);

  let firstReport: NodeReport | undefined;
  let lastReport: NodeReport | undefined;
  let lease = driven;
  let reason = '';
  const pass: Pass = { ordered: false, silence };
  const of = { deps, config, attestation, pass, signal };
  for (let look = 0; look < maxLooks; look += 1) {
    if (look > 0) lease = await needDriven(deps, input, signal);
    if (lease.phase !== 'FENCING') {
      const kind = lease.evidence?.kind ?? 'attested';
      return {
        state: 'fenced',
        kind,
        ...progress(),
        sentence: `${nameOf({ config }, lease.holder)} is fenced already: ${lease.evidence?.how ?? ''}`,
      };
    }
    // A report that cannot be read is no report: silence, not an error of the other kinds of
    // evidence.
    lastReport = await records
      .readReport(input.validator, lease.holder, signal)
      .catch(() => undefined);
    firstReport ??= lastReport;
    const proof = await seekProof(
      { ...of, lease, report: lastReport, waitedMs: waitedMs() },
      config.policy.evidence,
    );
    if (proof.outcome === 'proof') {
      const { evidence } = proof;
      const attempt = attemptId.parse(`${input.claim}/RecordProof/${input.term}`);
      await deps.lease.mustWrite(recordProof(input, { evidence, attempt }), signal);
      deps.measure.split('FenceMs', evidence.kind, waitedMs());
      const sentence = `${nameOf({ config }, lease.holder)} is fenced (${evidence.kind}): ${evidence.how}`;
      return { state: 'fenced', kind: evidence.kind, ...progress(), sentence };
    }
    reason = proof.reason;
    const passedMs = elapsedMs(startedMs, clock.steadyMs());
    const leftMs = lapseDueMs(config, lastReport) - waitedMs();
    const isNear = leftMs > 0 && passedMs + leftMs < longestPassMs;
    if (passedMs >= passMs && !isNear) break;
    const pollMs = pollMsOf(config.timing, { pass, report: lastReport, waitedMs: waitedMs() });
    await clock.sleep(durationMs(isNear ? Math.min(pollMs, Math.ceil(leftMs)) : pollMs), signal);
  }

  const attestable = config.policy.evidence.includes('attested');
  // People who may attest are asked at the usual time.
  const waitsForEc2 = pass.stopping === true && (!attestable || input.approvalId !== null);
  const deadlineMs = config.timing.fenceDeadlineMs * (waitsForEc2 ? deadlinesWhileStopping : 1);
  if (waitedMs() < deadlineMs) {
    return { state: 'pending', ...progress(), sentence: `No proof yet. ${reason}` };
  }
  const holderAlive =
    firstReport !== undefined &&
    lastReport !== undefined &&
    lastReport.sequence > firstReport.sequence;
  return {
    state: 'exhausted',
    attestable,
    attestSeconds: Math.ceil(config.policy.approvalMs / 1_000),
    holderAlive,
    ...progress(),
    sentence: `No accepted proof within ${deadlineMs / 1_000} s. ${reason}`,
  };
};

/** One pass. It closes its sessions with management controllers, however it ends. */
export const fence: typeof seek = async (input, deps, ...rest) => {
  try {
    return await seek(input, deps, ...rest);
  } finally {
    await endAll(deps.remotePower);
  }
};

export const handler = handlerOf({ name: 'Fence', ...contract, warm: 'config' }, fence, {
  clock: make.clock,
  measure: make.measure,
  records: make.records,
  lease: make.lease,
  approvals: make.approvals,
  fenceCommand: make.fenceCommand,
  power: () => make.power('fence'),
  remotePower: make.remotePower,
  tableCheck: make.tableCheck,
});
