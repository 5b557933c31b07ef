import type { NodeReport } from '../../../core/safety/report.ts';
import {
  findLostTerm,
  createWriterState,
  nextSequence,
  onAcknowledged,
  onRefused,
  onReportRead,
  onSent,
  buildReportCondition,
  mayKeepAdopted,
  meetsReportCondition,
  checkTakeover,
  type WriterState,
} from '../../../core/safety/sole-writer.ts';
import { durationMs, monotonicMs, type MonotonicMs } from '../../../core/safety/time.ts';
import {
  findWriterRecord,
  hasEnded,
  withTakeover,
  type WriterRecord,
} from '../../../core/safety/writer-record.ts';
import { makeReport, t } from '../../support/core.ts';
import { fencedLease, machineSteps } from './clone-machines.ts';
import {
  canSign,
  getLocation,
  getWriterTiming,
  names,
  now,
  toWriterId,
  withLate,
  withMachine,
  type CloneScope,
  type CloneWorld,
  type Guard,
  type Machine,
  type SentReport,
} from './clone-world.ts';
import type { Model, Step } from './explorer.ts';
import { intern } from './intern.ts';
import { lapsedMs, timing } from './fence/world.ts';

/**
 * One node identity on two machines, within one term that it holds. The second machine is a clone
 * of the first one's disk, or of its running memory. Guards crash and restart, machines reboot,
 * reports arrive late, responses are lost, and one clock is slow while the other is fast.
 */

/** All greater ages are equivalent. */
const oldestMs = lapsedMs + 1;
const ageInstant = (at: MonotonicMs, ticks: number): MonotonicMs =>
  monotonicMs(Math.max(-oldestMs, at - ticks));

const ageGuard = (guard: Guard, ticks: { ack: number; seen: number }): Guard => {
  const { seen, ackedMs, mode } = guard.state;
  const state: WriterState = {
    ...guard.state,
    ackedMs: ackedMs === null ? null : ageInstant(ackedMs, ticks.ack),
    // For a writer, `sinceMs` is irrelevant.
    seen: seen && { ...seen, sinceMs: mode === 'new' ? ageInstant(seen.sinceMs, ticks.seen) : now },
  };
  return {
    ...guard,
    state,
    waits: guard.waits && { ...guard.waits, sentMs: ageInstant(guard.waits.sentMs, ticks.ack) },
  };
};

const describeWrite = ({ report }: SentReport): string =>
  `report ${report.sequence} of guard ${report.writer?.slice(0, 1) ?? '-'}`;

/** The guard has learned which report the table holds, and demotes a client that it may not keep. */
const learnReport = (
  world: CloneWorld,
  scope: CloneScope,
  index: number,
  guard: Guard,
): Omit<Step<CloneWorld>, 'describe'> => {
  const machine = world.machines[index] as Machine;
  const report = guard.state.seen?.report;
  const previous = findWriterRecord(machine.records, report?.writer);
  const ended =
    report !== undefined && hasEnded(report, previous, getLocation(machine, index, scope));
  const mayKeep = mayKeepAdopted(guard.state, t(1), { ended, abandonedTerm: 0 });
  const isUnguarded = machine.isUnguarded === true && (mayKeep || scope.broken === 'unconfirmed');
  return {
    to: withMachine(world, index, { guard, isUnguarded }),
    wrong:
      isUnguarded && machine.behind
        ? 'A guard keeps its adopted client, although the table shows that another machine went on.'
        : null,
  };
};

const readSteps = (world: CloneWorld, scope: CloneScope, index: number): Step<CloneWorld>[] => {
  const guard = world.machines[index]?.guard;
  if (guard?.state.seen !== null) return [];
  const state = onReportRead(guard.state, world.item, now);
  return [
    {
      describe: () => `The guard of ${names[index] ?? ''} reads its item.`,
      ...learnReport(world, scope, index, { ...guard, state }),
    },
  ];
};

const sendSteps = (world: CloneWorld, scope: CloneScope, index: number): Step<CloneWorld>[] => {
  const machine = world.machines[index];
  const guard = machine?.guard;
  if (!guard || guard.waits) return [];
  const { state } = guard;
  const seen = state.seen?.report;
  const here = getLocation(machine, index, scope);
  const previous = findWriterRecord(machine.records, seen?.writer);
  const ended = seen !== undefined && hasEnded(seen, previous, here);
  const sequence = nextSequence(state);
  if (
    sequence > scope.reports ||
    checkTakeover(state, {
      nowMs: now,
      timing,
      idleReportMs: durationMs(0),
      lease: world.fenced ? fencedLease : undefined,
      ended,
    }) !== null
  ) {
    return [];
  }
  const { relinquished } = {
    ...seen,
    ...(state.mode === 'new' ? findLostTerm(seen, previous) : {}),
  };
  const lost = relinquished ? { relinquished } : {};
  const report = makeReport({
    writer: state.me,
    sequence,
    after: seen?.sequence ?? 0,
    armed: scope.armed,
    leaseMs: timing.leaseMs,
    ...lost,
  });
  const waits = { report, over: buildReportCondition(state), sentMs: now, slack: 1 };
  const record = { writer: state.me, acked: report.after ?? 0, sent: sequence, place: here.place };
  const records =
    state.mode === 'new'
      ? withTakeover(machine.records, { ...record, boot: here.boot }, seen?.writer)
      : { ...machine.records, last: record };
  const to = withMachine(world, index, {
    guard: { ...guard, state: onSent(state, sequence), waits },
    records,
  });
  return [
    { describe: () => `The guard of ${names[index] ?? ''} sends ${describeWrite(waits)}.`, to },
  ];
};

const acknowledge = (
  world: CloneWorld,
  scope: CloneScope,
  index: number,
  guard: Guard,
  sent: NonNullable<Guard['waits']>,
): CloneWorld => {
  const machine = world.machines[index] as Machine;
  const { report, sentMs, slack } = sent;
  const state = onAcknowledged(guard.state, report, { ...getWriterTiming(scope), sentMs });
  const { place } = getLocation(machine, index, scope);
  const last = { writer: state.me, acked: report.sequence, sent: report.sequence, place };
  const next = withMachine(world, index, {
    guard: { ...guard, state, slack, waits: null },
    records: { ...machine.records, last },
    isUnguarded: false,
  });
  // The first report of a memory clone falls within the time in which both may sign.
  const isClonedTakeover = guard.state.mode === 'new' && state.me === world.clonedAdopter;
  const hasDiverged =
    scope.copy === 'memory'
      ? (report.after ?? 0) > world.common.acked && !isClonedTakeover
      : report.sequence > world.common.sent;
  return report.relinquished === undefined && hasDiverged
    ? withMachine(next, 1 - index, { behind: true })
    : next;
};

const tableSteps = (world: CloneWorld, scope: CloneScope, index: number): Step<CloneWorld>[] => {
  const machine = world.machines[index];
  const guard = machine?.guard;
  const sent = guard?.waits;
  if (!machine || !guard || !sent) return [];
  const name = names[index] ?? '';
  const idle = { ...guard, waits: null };
  const isAccepted = meetsReportCondition(world.item, sent.over, sent.report.sequence);
  const steps: Step<CloneWorld>[] = [
    {
      describe: () => `The guard of ${name} waits no longer.`,
      to: withLate(withMachine(world, index, { guard: idle }), sent),
    },
  ];
  if (isAccepted) {
    const item = sent.report;
    const isFromStaleDisk =
      machine.behind && item.relinquished === undefined && guard.state.mode === 'new';
    const violation = isFromStaleDisk
      ? `${name} goes on in the term from a disk that is behind.`
      : null;
    steps.push(
      {
        describe: () => `The table takes ${describeWrite(sent)}, and ${name} knows.`,
        to: acknowledge({ ...world, item }, scope, index, guard, sent),
        wrong: violation,
      },
      {
        describe: () => `The table takes ${describeWrite(sent)}; its reply is lost.`,
        to: { ...withMachine(world, index, { guard: idle }), item },
      },
    );
    return steps;
  }
  // The table already holds exactly this report, and either machine may have written it.
  const same = JSON.stringify(world.item) === JSON.stringify(sent.report);
  const state = same ? guard.state : onRefused(guard.state, world.item, now);
  const refused = { ...idle, state, haste: state.seen === guard.state.seen ? guard.haste : 1 };
  steps.push({
    describe: () => `The table refuses ${describeWrite(sent)} of ${name}.`,
    ...learnReport(world, scope, index, refused),
  });
  return steps;
};

const lateSteps = (world: CloneWorld): Step<CloneWorld>[] =>
  world.late.flatMap((sent, at) => {
    const late = world.late.filter((_, other) => other !== at);
    const lost = {
      describe: () => `Nothing comes of ${describeWrite(sent)}.`,
      to: { ...world, late },
    };
    if (!meetsReportCondition(world.item, sent.over, sent.report.sequence)) return [lost];
    return [
      lost,
      {
        describe: () => `The table takes ${describeWrite(sent)}, late.`,
        to: { ...world, late, item: sent.report },
      },
    ];
  });

const tickSteps = (world: CloneWorld, scope: CloneScope): Step<CloneWorld>[] => {
  // No deadline parts unarmed memory clones. Only the table does, which `learnReport` checks.
  if (scope.copy === 'memory' && !scope.armed) return [];
  const apartMs = world.apartMs === null ? null : Math.min(scope.meetMs, world.apartMs + 1);
  const all = {
    ...world,
    apartMs,
    machines: world.machines.map((machine) => ({
      ...machine,
      guard: machine.guard && ageGuard(machine.guard, { ack: 1, seen: 1 }),
    })),
  };
  const normalTick = all as unknown as CloneWorld;
  const steps: Step<CloneWorld>[] = [{ describe: () => 'A tick passes.', to: normalTick }];
  if (scope.exactClocks) return steps;
  for (const [index, { guard }] of world.machines.entries()) {
    if (!guard) continue;
    const name = names[index] ?? '';
    const holds = guard.state.ackedMs !== null && guard.state.ackedMs + timing.leaseMs > now;
    const unbounded = scope.broken === 'clock';
    if (
      (holds || guard.waits) &&
      (unbounded || ((!holds || guard.slack > 0) && (!guard.waits || guard.waits.slack > 0)))
    ) {
      const slackUsed = unbounded ? 0 : 1;
      const slow = {
        ...guard,
        slack: Math.max(0, guard.slack - slackUsed),
        waits: guard.waits && { ...guard.waits, slack: guard.waits.slack - slackUsed },
      };
      steps.push({
        describe: () => `A tick passes, which the slow clock of ${name} does not count.`,
        to: withMachine(normalTick, index, { guard: slow }),
      });
    }
    if (guard.state.mode !== 'new' || guard.haste === 0) continue;
    const fast = ageGuard({ ...guard, haste: guard.haste - 1 }, { ack: 1, seen: 2 });
    steps.push({
      describe: () => `A tick passes, which the fast clock of ${name} counts twice.`,
      to: withMachine(normalTick, index, { guard: fast }),
    });
  }
  return steps;
};

const encodeReport = intern(({ writer, sequence, after, relinquished }: NodeReport) => [
  writer?.[0],
  sequence,
  after,
  relinquished?.term,
]);

const encodeWrite = intern(({ report, over }: SentReport) => [
  encodeReport(report),
  over.base?.writer?.[0],
  over.base?.sequence,
]);

const encodeGuard = intern(({ state, slack, haste, waits }: Guard) => [
  state.me[0],
  state.mode,
  state.seen?.report ? encodeReport(state.seen.report) : '',
  state.mode === 'new' ? (state.seen?.sinceMs ?? '') : '',
  state.ackedMs ?? '',
  state.confirmed,
  state.sent,
  slack,
  state.mode === 'new' ? haste : '',
  waits && encodeWrite(waits),
  waits?.sentMs,
  waits?.slack,
]);

const encodeRecord = intern(({ writer, acked, sent, place, closed }: WriterRecord) => [
  writer[0],
  acked,
  sent,
  place,
  Boolean(closed),
]);

const encodeMachine = intern(({ place: at, guard, records, behind, isUnguarded }: Machine) => [
  at,
  isUnguarded === true,
  behind,
  guard && encodeGuard(guard),
  records.last && encodeRecord(records.last),
  ...records.takeovers.map(encodeRecord),
]);

const createWorld = (scope: CloneScope): CloneWorld => {
  const item = makeReport({
    writer: toWriterId(1),
    sequence: 1,
    after: 0,
    armed: scope.armed,
    leaseMs: timing.leaseMs,
  });
  const state = onAcknowledged(
    onSent(onReportRead(createWriterState(toWriterId(1)), undefined, now), 1),
    item,
    {
      ...getWriterTiming(scope),
      sentMs: now,
    },
  );
  const { place, boot } = getLocation({ place: 1 }, 0, scope);
  const last = { writer: toWriterId(1), acked: 1, sent: 1, place };
  const records = { last, takeovers: [{ ...last, acked: 0, boot }] };
  const first: Machine = {
    place: 1,
    guard: { state, slack: 1, haste: 0, waits: null },
    records,
    behind: false,
  };
  return {
    item,
    machines: [
      first,
      { place: null, guard: null, records: { last: null, takeovers: [] }, behind: false },
    ],
    late: [],
    common: { acked: 0, sent: 0 },
    clonedAdopter: null,
    fenced: false,
    hibernated: null,
    starts: 1,
    boots: 1,
    apartMs: null,
  };
};

export const cloneModel = (name: string, scope: CloneScope): Model<CloneWorld> => ({
  name,
  initial: createWorld(scope),
  steps: (world) => [
    ...[0, 1].flatMap((index) => [
      ...readSteps(world, scope, index),
      ...sendSteps(world, scope, index),
      ...tableSteps(world, scope, index),
    ]),
    ...lateSteps(world),
    ...machineSteps(world, scope),
    ...tickSteps(world, scope),
  ],
  wrong: ({ machines, apartMs }) => {
    if (apartMs !== null && apartMs < scope.meetMs) return null;
    return machines.every(({ guard, isUnguarded }) => isUnguarded === true || canSign(guard, scope))
      ? 'The machine and its copy can both sign.'
      : null;
  },
  encode: ({
    item,
    machines,
    late,
    common,
    clonedAdopter,
    fenced,
    hibernated,
    starts,
    boots,
    apartMs,
  }) =>
    [
      encodeReport(item),
      machines.map(encodeMachine).join('|'),
      late.map(encodeWrite).join('+'),
      scope.copy === 'memory' ? common.acked : common.sent,
      clonedAdopter?.[0],
      fenced,
      hibernated ? encodeGuard(hibernated) : '',
      starts,
      boots,
      apartMs,
    ].join('#'),
});
