import { begun, brief, withAttempt } from '../../core/failover/attempts.ts';
import { personOf } from '../../core/safety/approval.ts';
import { oneLine } from '../../core/safety/text.ts';
import { asksAgainMs, outlookOf } from '../../core/view/remarks.ts';
import type { ValidatorSnapshot } from '../../core/view/snapshot.ts';
import { statusOf } from '../../core/view/status.ts';
import { whyFailed, withNames } from '../../core/view/words.ts';
import { readSnapshot, type SnapshotSources } from '../queries/snapshot.ts';
import { conclude as contract } from '../contract.ts';
import { handlerOf, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { closingNotice } from './one-question.ts';

/** From the first missed duty; where the watch saw none, from the proof of the fence. */
const downMsOf = (
  { outage, lease, history, attempts, atMs }: ValidatorSnapshot,
  execution: string,
): number | null => {
  const startedMs = attempts.find((one) => one.execution === execution)?.startedMs ?? atMs;
  const untilMs = history.find((one) => one.execution === execution)?.atMs ?? atMs;
  const backMs = outage?.backMs ?? Infinity;
  if (outage?.sinceMs && outage.sinceMs <= untilMs && backMs >= startedMs) {
    return Math.min(backMs, untilMs) - outage.sinceMs;
  }
  return lease?.claim === execution && lease.evidence
    ? Math.max(0, untilMs - lease.evidence.atMs)
    : null;
};

/** Notes how an execution ended, and tells from the view who may sign and what to type next. */
export const conclude: Task<typeof contract, keyof SnapshotSources | 'notify'> = async (
  input,
  deps,
  signal,
) => {
  const { validator, execution, thrown } = input;
  const read = await readSnapshot(deps, validator, signal);
  const why = thrown ? whyFailed(thrown.state, thrown.error, thrown.cause) : '';
  const what = brief(withNames(read, `${input.what} ${oneLine(why)}`.trim()), 1_500);
  const end = {
    name: input.end,
    atMs: read.atMs,
    what: brief(what, 600),
    next: withNames(read, input.next),
    answeredBy: input.answeredBy.map(personOf),
    downMs: downMsOf(read, execution),
  };
  const attempt = { ...begun(input, read.atMs), end };
  // Without this note the watch would not ask again, so a table that gives no answer is tried
  // again.
  await deps.records.journal.noteAttempt(validator, attempt, signal).catch((error: Error) => {
    if (error.name !== 'LeaseInvalid') throw error;
  });
  if (read.open?.execution === execution && read.open.state === 'pending') {
    await deps.notify.send(closingNotice(read.open, what), signal);
  }

  // As everybody will see it in a moment, when this execution has ended.
  const seen = {
    ...read,
    attempts: withAttempt(read.attempts, attempt),
    running: read.running.filter((one) => one !== execution),
    claimRunning: read.claimRunning && read.lease?.claim !== execution,
  };
  const {
    signer,
    outage,
    remarks: [first],
  } = statusOf(seen);
  // The watch may not have seen the new signatures yet.
  const isSettled = seen.lease?.claim === execution && seen.lease.phase === 'HELD';
  if (isSettled) return { sentence: what, who: signer, next: end.next };

  const isGeneral = /^baton (status|failover) /.test(end.next);
  const advice =
    first?.level === 'act' && first.command?.startsWith('baton ') ? first.command : end.next;
  const outlook = asksAgainMs(seen) === null ? null : outlookOf(seen);
  return {
    sentence: [what, outage, outlook].filter(Boolean).join(' '),
    who: signer,
    next: isGeneral ? advice : end.next,
  };
};

export const handler = handlerOf({ name: 'Conclude', ...contract }, conclude, {
  clock: make.clock,
  records: make.records,
  lease: make.lease,
  approvals: make.approvals,
  workflow: make.workflow,
  tableCheck: make.tableCheck,
  watchShards: make.watchShards,
  notify: make.notify,
  measure: make.measure,
});
