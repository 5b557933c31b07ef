import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { isAnnounced } from '../../core/approvals/joined.ts';
import { getNoticeAttributes } from '../../core/approvals/notice.ts';
import { formatRunbookLine } from '../../core/approvals/runbook.ts';
import { chainLabel } from '../../core/config/config.ts';
import { isReportedByDrain } from '../../core/drain/moves.ts';
import {
  createAttempt,
  repeatsEarlierEnd,
  truncateText,
  upsertAttempt,
} from '../../core/failover/attempts.ts';
import { parseCommand } from '../../core/compat/legacy-text.ts';
import { isFailure } from '../../core/failover/endings.ts';
import { getPrincipalName, isSelfApproval } from '../../core/safety/approval.ts';
import type { ExecutionName } from '../../core/safety/ids.ts';
import { epochMs } from '../../core/safety/time.ts';
import { toOneLine } from '../../core/safety/text.ts';
import { measureDowntimeMs } from '../../core/view/downtime.ts';
import {
  addressFailure,
  buildMoveReport,
  isObsoleteRefusal,
} from '../../core/alerts/ending-notice.ts';
import { getOutlook } from '../../core/problems/outlook.ts';
import { getScope } from '../../core/alerts/scope.ts';
import type { ValidatorSnapshot } from '../../core/problems/snapshot.ts';
import { buildValidatorStatus } from '../../core/view/status.ts';
import { adviseUnfenceable } from '../../core/problems/way-out.ts';
import { replaceIdsWithNames } from '../../core/format.ts';
import { describeStateFailure } from '../../core/view/format.ts';
import { readSnapshot, type SnapshotSources } from '../queries/snapshot.ts';
import { conclude as contract } from './contract.ts';
import type { Deps } from '../middleware/deps.ts';
import type { Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { joinIncidentPage } from './incident-page.ts';
import { buildClosingNotice } from './open-approval.ts';
import { createStepHandler } from '../middleware/throwaway.ts';

/** Makes a late decision fail, and frees the hourly slot of an execution that moved nothing. */
const completeWithdrawal = async (
  { approvals, limits }: Pick<Deps, 'approvals' | 'limits'>,
  { open, config, lease, atMs }: ValidatorSnapshot,
  execution: ExecutionName,
  signal: AbortSignal,
): Promise<void> => {
  if (open?.execution === execution) await approvals.withdraw(open.id, signal);
  if (!config || lease?.claim === execution) return;
  const release = { execution, calls: false, nowMs: epochMs(atMs) };
  // If this fails, the slot still expires within the hour.
  await limits
    .releaseSlot(chainLabel(config.chain), release, signal)
    .catch(logAndReturn('Releasing the slot in the hourly limit', undefined));
};

/** A denial is always an execution's last answer, so only that one needs its record. */
const wasSelfApproved = (
  { open }: ValidatorSnapshot,
  { execution, answeredBy }: { readonly execution: string; readonly answeredBy: readonly string[] },
): boolean =>
  open?.execution === execution &&
  [...answeredBy.slice(0, -1).map((by) => ({ by, answer: 'approve' })), ...open.decisions].some(
    (decision) => isSelfApproval(decision, open.requester),
  );

/** Records how an execution ended, and reports who may sign and which command to run next. */
export const conclude: Task<
  typeof contract,
  keyof SnapshotSources | 'notify' | 'limits' | 'metrics' | 'runbooks'
> = async (input, deps, signal) => {
  const { validator, execution, thrown } = input;
  // First, so that the alarm fires even if the table is unreachable.
  if (isFailure({ name: input.end, code: input.refusal ?? thrown?.error })) {
    deps.metrics.add('FailoversFailed', 1);
  }
  const snapshot = await readSnapshot(deps, validator, signal);
  const failureReason = thrown
    ? describeStateFailure(thrown.state, thrown.error, thrown.cause)
    : '';
  const summary = truncateText(
    replaceIdsWithNames(snapshot, `${input.what} ${toOneLine(failureReason)}`.trim()),
    1_300,
  );
  const end = {
    name: input.end,
    // An execution that an earlier release started passes no `refusal`.
    ...(input.refusal !== undefined && {
      code: input.refusal ?? thrown?.error.slice(0, 80) ?? null,
    }),
    atMs: snapshot.atMs,
    what: truncateText(summary, 600),
    next: replaceIdsWithNames(snapshot, input.next),
    answeredBy: input.answeredBy.map(getPrincipalName),
    ...(wasSelfApproved(snapshot, input) && { selfApproved: true }),
    downMs: measureDowntimeMs(snapshot, execution, input.end),
  };
  const attempt = { ...createAttempt(input, snapshot.atMs), end };
  if (input.end === 'Withdrawn') await completeWithdrawal(deps, snapshot, execution, signal);
  // Watch plans its retry from this record, so throw on an unreachable table and let the state
  // machine retry.
  await deps.records.journal.recordAttempt(validator, attempt, signal).catch((error: Error) => {
    if (error.name !== 'LeaseInvalid') throw error;
  });
  const { open } = snapshot;
  if (open?.execution === execution && open.state === 'pending' && isAnnounced(open)) {
    const scope = snapshot.config && { scope: getScope(snapshot.config) };
    await deps.notify.send({ ...buildClosingNotice(open, summary), ...scope }, signal);
  }
  const started = snapshot.attempts.find((entry) => entry.execution === execution);
  const recorded = { ...attempt, ...started, end };
  const report = buildMoveReport(snapshot, recorded);
  if (report) await deps.notify.send(report, signal);

  // The snapshot as it will be once this execution has ended.
  const finalSnapshot = {
    ...snapshot,
    attempts: upsertAttempt(snapshot.attempts, attempt),
    running: snapshot.running.filter((name) => name !== execution),
    claimRunning: snapshot.claimRunning && snapshot.lease?.claim !== execution,
  };
  const status = buildValidatorStatus(finalSnapshot);
  const { signer, outage } = status;
  const [topFinding] = status.remarks;
  // Watch may not have seen the new signatures yet.
  const sawSignatures =
    finalSnapshot.lease?.claim === execution || input.end === 'Done' || input.end === 'Withdrawn';
  const isBack = sawSignatures && finalSnapshot.lease?.phase === 'HELD';
  const repeated =
    isReportedByDrain(attempt, snapshot.lease) ||
    isObsoleteRefusal(snapshot, recorded) ||
    (!isBack && repeatsEarlierEnd(finalSnapshot.attempts, execution));
  const joined = repeated
    ? { repeated }
    : await joinIncidentPage(deps, { snapshot, attempt, cause: input.cause, isBack }, signal);
  const address = addressFailure(snapshot, attempt, {
    isBack,
    isMachineLost: 'incident' in joined,
  });
  const paging = {
    ...joined,
    attributes: getNoticeAttributes(address),
    runbookLine: formatRunbookLine('FailoverFailed', deps.runbooks),
  };
  if (isBack) {
    const downtime = end.downMs === null ? {} : { downMs: end.downMs };
    return { sentence: summary, who: signer, next: end.next, ...downtime, ...paging };
  }

  const [, subcommand] = parseCommand(end.next);
  const isGenericAdvice = subcommand === 'status' || subcommand === 'failover';
  const urgent = topFinding?.level === 'act' ? topFinding.command : null;
  const advice = urgent && parseCommand(urgent)[0] === 'baton' ? urgent : end.next;
  const outlook = finalSnapshot.running.length > 0 ? null : getOutlook(finalSnapshot, status);
  return {
    sentence: [summary, outage, outlook?.message, adviseUnfenceable(finalSnapshot)?.text]
      .filter(Boolean)
      .join(' '),
    who: signer,
    next: isGenericAdvice ? advice : end.next,
    ...paging,
  };
};

export const handler = createStepHandler({ name: 'Conclude', ...contract }, conclude, {
  clock: make.clock,
  records: make.records,
  lease: make.lease,
  approvals: make.approvals,
  workflow: make.workflow,
  tableCheck: make.tableCheck,
  watchShards: make.watchShards,
  notify: make.notify,
  limits: make.limits,
  metrics: make.metrics,
  runbooks: make.runbooks,
});
