import type { Notice } from '../approvals/notice.ts';
import { hashJson } from '../canonical.ts';
import { getMoveExecution, type Batch } from '../failover/requests/batch.ts';
import { getPrincipalName } from '../safety/approval.ts';
import { dayMs } from '../safety/time.ts';
import { endWithPeriod, formatDuration, formatList, pluralize } from '../format.ts';
import {
  formatMachineNames,
  getRetryCommand,
  getUndoCommand,
  nameList,
  type Drain,
  type DrainEnd,
  type DrainRecord,
} from './record.ts';
import { listWaveNumbers } from './waves.ts';

/** What Slack and the other alert channels hear about a list, in place of its single moves. */

type Machines = Drain['machines'];

/** The same machines share one incident, so that a second drain or an undo resolves the first. */
const getPageKey = (machines: Machines): string =>
  hashJson(['drain', ...machines.map(({ id }) => id).toSorted()]).slice(0, 32);

/** The machines for which this is the latest drain. */
const listOwnMachines = ({ exclusions }: DrainRecord, { id, machines }: Drain): Machines =>
  machines.filter((machine) =>
    exclusions.some(({ node, drain }) => node === machine.id && drain === id),
  );

/**
 * The key of the notice that fits the list's state. It is due if it differs from `drain.notified`.
 * A machine that stays drained is mentioned once a day.
 */
export const getNoticeKey = (record: DrainRecord, drain: Drain, nowMs: number): string => {
  const { end, started, notified } = drain;
  if (!end) return `wave-${listWaveNumbers(started).at(-1) ?? 0}`;
  if (notified === undefined || notified.startsWith('wave-')) return 'end';
  const days = Math.floor((nowMs - end.atMs) / dayMs);
  return days > 0 && listOwnMachines(record, drain).length > 0 ? `day-${days}` : notified;
};

const describeList = (drain: Drain): string => `the ${nameList(drain)}`;

interface Content {
  readonly subject: string;
  readonly lines: readonly string[];
}

const describeStart = (drain: Drain, { moves, policies }: Batch): Content => {
  const waves = listWaveNumbers(moves.length).at(-1) ?? 0;
  const condition = policies.length > 0 ? 'Once the list is approved, ' : '';
  return {
    subject: `${describeList(drain)} has begun`,
    lines: [
      `${getPrincipalName(drain.by)} requested ${describeList(drain)}: ${endWithPeriod(drain.reason)}`,
      moves.length === 0
        ? 'There is nothing to move.'
        : `${condition}Baton moves ${pluralize(moves.length, 'validator')} in ${pluralize(waves, 'wave')}, and stops at the first failure.`,
      ...(drain.kind === 'drain' ? ['Do not reboot until Baton reports that it is safe.'] : []),
    ],
  };
};

const describeWave = (drain: Drain, { moves }: Batch): Content => {
  const waves = listWaveNumbers(moves.length);
  const wave = waves[drain.started - 1];
  const validators = moves.filter((_, index) => waves[index] === wave);
  return {
    subject: `wave ${wave} of ${waves.at(-1)} of ${describeList(drain)}`,
    lines: [
      `Finished: ${waves.indexOf(wave ?? 1)} of ${pluralize(moves.length, 'move')}.`,
      `Moving now: ${formatList(validators.map(({ validator }) => validator))}.`,
    ],
  };
};

const describeEnd = (drain: Drain, { state, message, next }: DrainEnd): Content => {
  const names = formatMachineNames(drain.machines);
  const subjects: Record<DrainEnd['state'], string> = {
    safe: `safe to reboot ${names}`,
    done: `${describeList(drain)} is complete`,
    blocked: `not safe to reboot ${names}`,
    stopped: `${describeList(drain)} has stopped`,
    cancelled: `${describeList(drain)} was cancelled`,
  };
  const warning = drain.kind === 'drain' ? ` It is not safe to reboot ${names}.` : '';
  const isInterrupted = state === 'stopped' || state === 'cancelled';
  const retry = getRetryCommand(drain);
  return {
    subject: subjects[state],
    lines: [
      message,
      ...(isInterrupted ? [`No further move starts, and those under way finish.${warning}`] : []),
      `${state === 'safe' ? 'After the maintenance' : 'Next'}: ${next}`,
      ...(state === 'blocked' && next !== retry ? [`Then, before you reboot: ${retry}`] : []),
      ...(state === 'stopped' && next !== retry ? [`Then, for the moves left: ${retry}`] : []),
    ],
  };
};

const describeReminder = (record: DrainRecord, drain: Drain, nowMs: number): Content => {
  const machines = listOwnMachines(record, drain);
  const names = formatMachineNames(machines);
  return {
    subject: `still drained: ${names}`,
    lines: [
      `${getPrincipalName(drain.by)} drained ${names} ${formatDuration(nowMs - drain.atMs)} ago: ${endWithPeriod(drain.reason)}`,
      'A drained machine is not used as a standby, and Baton raises no alarm about its nodes.',
      `If the maintenance is over: ${getUndoCommand(machines)}`,
    ],
  };
};

const toNotice = ({ subject, lines }: Content, machines: Machines): Notice => ({
  kind: 'trouble',
  severity: 'info',
  page: getPageKey(machines),
  subject: `Baton: ${subject}`,
  message: lines.join('\n'),
});

/** Waves and the end name the lead's execution, which puts them into the approval's Slack thread. */
export const buildDrainNotice = (options: {
  readonly record: DrainRecord;
  readonly drain: Drain;
  readonly batch: Batch;
  readonly nowMs: number;
}): Notice => {
  const { record, drain, batch, nowMs } = options;
  const { end, machines } = drain;
  const [lead] = batch.moves;
  const thread = lead && batch.policies.length > 0 && { execution: getMoveExecution(batch, lead) };
  if (!end && drain.started <= 1) return toNotice(describeStart(drain, batch), machines);
  if (!end) return { ...toNotice(describeWave(drain, batch), machines), ...thread };
  if (getNoticeKey(record, drain, nowMs) !== 'end') {
    return toNotice(describeReminder(record, drain, nowMs), machines);
  }
  const needsOperator = end.state === 'blocked' || end.state === 'stopped';
  return {
    ...toNotice(describeEnd(drain, end), machines),
    ...thread,
    ...(needsOperator ? { severity: 'warning' } : { over: true }),
    ...(end.state === 'stopped' && { runbook: 'FailoverFailed' }),
  };
};

export const buildUndoNotice = (drain: Drain, undone: Machines, by: string): Notice => {
  const names = formatMachineNames(undone);
  const lines = [
    `${getPrincipalName(by)} undid the drain of ${names}. Baton may move validators there again, unless its nodes were removed. It has moved none back.`,
    'To move them back: baton switchover --preferred',
  ];
  const content = { subject: `no longer drained: ${names}`, lines };
  return { ...toNotice(content, drain.machines), over: true };
};
