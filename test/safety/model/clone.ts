import type { NodeReport } from '../../../core/safety/report.ts';
import {
  hasEnded,
  isProvenWriter,
  findLostTerm,
  createWriterState,
  nextSequence,
  onAcknowledged,
  onRefused,
  onReportRead,
  onSent,
  buildReportCondition,
  meetsReportCondition,
  checkTakeover,
  type WriterTiming,
  type ReportCondition,
  type WriterRecord,
  type WriterState,
} from '../../../core/safety/sole-writer.ts';
import { durationMs, monotonicMs, type MonotonicMs } from '../../../core/safety/time.ts';
import { makeReport } from '../../support/core.ts';
import type { Model, Step } from './explorer.ts';
import { lapsedMs, timing } from './fence/world.ts';
import { replaceAt } from './intern.ts';

/**
 * One node identity on two machines, within one term that it holds. The second machine is a clone
 * of the first one's disk, or of its running memory. Guards crash and restart, machines reboot,
 * reports arrive late, responses are lost, and one clock is slow while the other is fast.
 */

export interface CloneScope {
  readonly copy: 'disk' | 'memory';
  /** Whether the guards stop when the table does not respond. */
  readonly armed: boolean;
  /** The highest sequence number. `starts` limits how many guards are started. */
  readonly reports: number;
  readonly starts: number;
  /** The ticks after which only one of two memory clones may still be able to sign. */
  readonly meetMs: number;
  readonly broken: 'clock' | null;
}

interface SentReport {
  readonly report: NodeReport;
  readonly over: ReportCondition;
}

interface Guard {
  readonly state: WriterState;
  /**
   * The ticks that its clock may still miss since it sent the last acknowledged report. `haste` is
   * the ticks that it may count twice while it waits.
   */
  readonly slack: number;
  readonly haste: number;
  /** The write whose response it is waiting for. */
  readonly waits: (SentReport & { readonly sentMs: MonotonicMs; readonly slack: number }) | null;
}

interface Machine {
  /** Its boot id, or null before the clone is made. */
  readonly place: number | null;
  readonly guard: Guard | null;
  readonly memory: WriterRecord | null;
  /** True if the other machine has signed and reported since their disks diverged. */
  readonly behind: boolean;
}

interface CloneWorld {
  readonly item: NodeReport;
  readonly machines: readonly [Machine, Machine];
  /** Writes that no guard waits for any more, but that may still arrive. */
  readonly late: readonly SentReport[];
  /** The last sequence number sent before the clone was made. */
  readonly common: number;
  readonly starts: number;
  readonly boots: number;
  /** The ticks since the memory clone was resumed, up to `meetMs`. */
  readonly apartMs: number | null;
}

const now = monotonicMs(0);
/** All greater ages are equivalent. */
const oldestMs = lapsedMs + 1;
const names = ['the machine', 'its copy'] as const;
const maxLate = 1;

const toWriterId = (index: number): string => String(index).repeat(32);

const getWriterTiming = (scope: CloneScope): WriterTiming => ({
  leaseMs: timing.leaseMs,
  stopMs: timing.stopMs,
  timed: scope.armed,
});

const isProven = (guard: Guard | null, scope: CloneScope): boolean =>
  guard !== null && isProvenWriter(guard.state, now, getWriterTiming(scope));

/** A term that was given up is never opened again. */
const canSign = (guard: Guard | null, scope: CloneScope): boolean =>
  isProven(guard, scope) && guard?.state.seen?.report?.relinquished === undefined;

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

const getLockScope = (machine: Machine): string => String(machine.place);
const withMachine = (world: CloneWorld, index: number, changes: Partial<Machine>): CloneWorld => {
  const machine = { ...(world.machines[index] as Machine), ...changes };
  return {
    ...world,
    machines: replaceAt(world.machines, index, machine) as unknown as CloneWorld['machines'],
  };
};

const withLate = (world: CloneWorld, sent: SentReport | null): CloneWorld =>
  sent === null ? world : { ...world, late: [...world.late, sent].slice(-maxLate) };

const describeWrite = ({ report }: SentReport): string =>
  `report ${report.sequence} of guard ${report.writer?.slice(0, 1) ?? '-'}`;

const copySteps = (world: CloneWorld, scope: CloneScope): Step<CloneWorld>[] => {
  const [first, second] = world.machines;
  if (second.place !== null) return [];
  const copy: Machine = { ...first, behind: false };
  const common = first.memory?.sent ?? 0;
  if (scope.copy === 'memory') {
    return [
      {
        describe: () => 'The machine is set going a second time, from its memory as it is now.',
        to: { ...withMachine(world, 1, copy), apartMs: 0, common },
      },
    ];
  }
  const boots = world.boots + 1;
  return [
    {
      describe: () => 'A copy of its disk boots as another machine.',
      to: { ...withMachine(world, 1, { ...copy, place: boots, guard: null }), boots, common },
    },
  ];
};

const lifecycleSteps = (
  world: CloneWorld,
  scope: CloneScope,
  index: number,
): Step<CloneWorld>[] => {
  const machine = world.machines[index];
  const name = names[index] ?? '';
  if (!machine || machine.place === null) return [];
  const { guard } = machine;
  if (guard) {
    const dead = withLate(withMachine(world, index, { guard: null }), guard.waits);
    const boots = world.boots + 1;
    return [
      { describe: () => `The guard of ${name} dies.`, to: dead },
      ...(boots > scope.starts
        ? []
        : [
            {
              describe: () => `Of ${name}, the power is lost and comes back.`,
              to: { ...withMachine(dead, index, { place: boots }), boots },
            },
          ]),
    ];
  }
  if (world.starts >= scope.starts) return [];
  const starts = world.starts + 1;
  const state = onReportRead(createWriterState(toWriterId(starts)), world.item, now);
  const fresh: Guard = { state, slack: 0, haste: 1, waits: null };
  return [
    {
      describe: () => `The guard of ${name} starts, and reads its item.`,
      to: { ...withMachine(world, index, { guard: fresh }), starts },
    },
  ];
};

const sendSteps = (world: CloneWorld, scope: CloneScope, index: number): Step<CloneWorld>[] => {
  const machine = world.machines[index];
  const guard = machine?.guard;
  if (!guard || guard.waits) return [];
  const { state } = guard;
  const seen = state.seen?.report;
  const ended = seen !== undefined && hasEnded(seen, machine.memory, getLockScope(machine));
  const sequence = nextSequence(state);
  if (
    sequence > scope.reports ||
    checkTakeover(state, {
      nowMs: now,
      timing,
      idleReportMs: durationMs(0),
      lease: undefined,
      ended,
    }) !== null
  ) {
    return [];
  }
  const { relinquished } = {
    ...seen,
    ...(state.mode === 'new' ? findLostTerm(seen, machine.memory) : {}),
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
  const memory =
    state.mode === 'new'
      ? machine.memory
      : {
          writer: state.me,
          acked: report.after ?? 0,
          sent: sequence,
          place: getLockScope(machine),
        };
  const to = withMachine(world, index, {
    guard: { ...guard, state: onSent(state, sequence), waits },
    memory,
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
  const memory = {
    writer: state.me,
    acked: report.sequence,
    sent: report.sequence,
    place: getLockScope(machine),
  };
  const next = withMachine(world, index, {
    guard: { ...guard, state, slack, waits: null },
    memory,
  });
  return report.relinquished === undefined && report.sequence > world.common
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
    to: withMachine(world, index, { guard: refused }),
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

const encodeReport = ({ writer, sequence, after, relinquished }: NodeReport): string =>
  [writer?.slice(0, 1), sequence, after, relinquished?.term].join('.');
const encodeWrite = ({ report, over }: SentReport): string =>
  `${encodeReport(report)}<${over.base?.writer?.slice(0, 1) ?? '-'}.${over.base?.sequence ?? '-'}`;

const encodeGuard = ({ state, slack, haste, waits }: Guard): string =>
  [
    state.me.slice(0, 1),
    state.mode,
    state.seen?.report ? encodeReport(state.seen.report) : '',
    state.mode === 'new' ? (state.seen?.sinceMs ?? '') : '',
    state.ackedMs ?? '',
    state.confirmed,
    state.sent,
    slack,
    state.mode === 'new' ? haste : '',
    waits ? `${encodeWrite(waits)}@${waits.sentMs}/${waits.slack}` : '',
  ].join(',');

const encodeMachine = ({ place: at, guard, memory, behind }: Machine): string =>
  [
    at,
    guard ? encodeGuard(guard) : '',
    memory ? `${memory.writer.slice(0, 1)}.${memory.acked}.${memory.sent}.${memory.place}` : '',
    behind,
  ].join(';');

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
  const memory = { writer: toWriterId(1), acked: 1, sent: 1, place: '1' };
  const first: Machine = {
    place: 1,
    guard: { state, slack: 1, haste: 0, waits: null },
    memory,
    behind: false,
  };
  return {
    item,
    machines: [first, { place: null, guard: null, memory: null, behind: false }],
    late: [],
    common: 0,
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
      ...sendSteps(world, scope, index),
      ...tableSteps(world, scope, index),
      ...lifecycleSteps(world, scope, index),
    ]),
    ...lateSteps(world),
    ...copySteps(world, scope),
    ...tickSteps(world, scope),
  ],
  wrong: ({ machines, apartMs }) => {
    if (apartMs !== null && apartMs < scope.meetMs) return null;
    return machines.every(({ guard }) => canSign(guard, scope))
      ? 'The machine and its copy can both sign.'
      : null;
  },
  encode: ({ item, machines, late, common, starts, boots, apartMs }) =>
    [
      encodeReport(item),
      machines.map(encodeMachine).join('|'),
      late.map(encodeWrite).join('+'),
      common,
      starts,
      boots,
      apartMs,
    ].join('#'),
});
