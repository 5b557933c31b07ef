import type { Lease } from '../../../core/safety/lease.ts';
import { createWriterState, onReportRead } from '../../../core/safety/sole-writer.ts';
import { isWritersDisk, withClosed } from '../../../core/safety/writer-record.ts';
import { amber, fencing, t } from '../../support/core.ts';
import {
  canSign,
  names,
  now,
  toWriterId,
  withLate,
  withMachine,
  type CloneScope,
  type CloneWorld,
  type Guard,
  type Machine,
} from './clone-world.ts';
import type { Step } from './explorer.ts';

/** What happens to the machines and the guard processes of the model in clone.ts. */

type Steps = Step<CloneWorld>[];

export const fencedLease: Lease = {
  ...fencing(),
  phase: 'FENCED',
  evidence: { kind: 'stopped', node: amber, term: t(2), by: 'SSM', atMs: 0, how: 'It is stopped.' },
};

const endGuard = (world: CloneWorld, index: number, isUnguarded = false): CloneWorld =>
  withLate(
    withMachine(world, index, { guard: null, isUnguarded }),
    world.machines[index]?.guard?.waits ?? null,
  );

const reboot = (world: CloneWorld, index: number): CloneWorld => {
  const boots = world.boots + 1;
  return { ...withMachine(endGuard(world, index), index, { place: boots }), boots };
};

const copySteps = (world: CloneWorld, scope: CloneScope): Steps => {
  const [first, second] = world.machines;
  if (second.place !== null) return [];
  const copy: Machine = { ...first, behind: false };
  const { last, takeovers } = first.records;
  const sent = Math.max(last?.sent ?? 0, ...takeovers.map((record) => record.sent));
  const common = { acked: last?.acked ?? 0, sent };
  if (scope.copy === 'memory') {
    // A new guard signs only after a second report, its declaration, and only one clone gets that far.
    if (first.guard?.state.mode === 'new' && !first.isUnguarded) return [];
    const clonedAdopter = first.guard?.state.mode === 'new' ? first.guard.state.me : null;
    return [
      {
        describe: () => 'The machine is set going a second time, from its memory as it is now.',
        to: { ...withMachine(world, 1, copy), apartMs: 0, common, clonedAdopter },
      },
    ];
  }
  const boots = world.boots + 1;
  return [
    {
      describe: () => 'A copy of its disk boots as another machine.',
      to: {
        ...withMachine(world, 1, { ...copy, place: boots, guard: null, isUnguarded: false }),
        boots,
        common,
      },
    },
  ];
};

const startSteps = (world: CloneWorld, scope: CloneScope, index: number): Steps => {
  // Two memory clones are alike, so it is enough to restart one of them.
  if (world.starts >= scope.starts || (scope.copy === 'memory' && index > 0)) return [];
  const starts = world.starts + 1;
  const adopts = world.machines[index]?.isUnguarded === true;
  const unread = createWriterState(toWriterId(starts));
  const state = adopts ? unread : onReportRead(unread, world.item, now);
  const action = adopts ? 'adopts its client' : 'reads its item';
  const guard: Guard = { state, slack: 0, haste: 1, waits: null };
  return [
    {
      describe: () => `The guard of ${names[index] ?? ''} starts, and ${action}.`,
      to: { ...withMachine(world, index, { guard }), starts },
    },
  ];
};

const endSteps = (world: CloneWorld, scope: CloneScope, index: number, guard: Guard): Steps => {
  const name = names[index] ?? '';
  const mayReboot = scope.copy === 'disk' && world.boots < scope.starts;
  const outlives = (!scope.armed || scope.broken === 'outlives') && canSign(guard, scope);
  const isUnguarded = outlives || world.machines[index]?.isUnguarded === true;
  const steps: Steps = [
    { describe: () => `The guard of ${name} dies.`, to: endGuard(world, index, isUnguarded) },
  ];
  if (mayReboot) {
    steps.push({
      describe: () => `Of ${name}, the power is lost and comes back.`,
      to: reboot(world, index),
    });
  }
  if (!scope.shutdowns) return steps;
  const records = withClosed((world.machines[index] as Machine).records, guard.state.me);
  const closed = withMachine(world, index, { records });
  if (scope.broken === 'closed') {
    steps.push({
      describe: () => `The guard of ${name} records that it has closed, but can still sign.`,
      to: closed,
    });
  } else if (mayReboot) {
    steps.push({
      describe: () => `The guard of ${name} closes and records that. The machine reboots.`,
      to: reboot(closed, index),
    });
  }
  return steps;
};

/** The fence command counts only on a machine whose disk names the report's writer. */
const fenceSteps = (world: CloneWorld, scope: CloneScope, index: number): Steps => {
  const { records } = world.machines[index] as Machine;
  const disk = { writer: records.last?.writer ?? null, takeovers: records.takeovers };
  if (!scope.fences || world.fenced || !isWritersDisk(world.item, disk)) return [];
  const other = world.machines[1 - index] as Machine;
  const runsElsewhere = other.isUnguarded === true || other.guard?.state.me === world.item.writer;
  if (runsElsewhere && scope.broken !== 'fence') return [];
  return [
    {
      describe: () => `The fence command stops ${names[index] ?? ''}, and counts as proof.`,
      to: { ...endGuard(world, index), fenced: true },
    },
  ];
};

const hibernationSteps = (world: CloneWorld, scope: CloneScope): Steps => {
  const { guard } = world.machines[0];
  const { hibernated } = world;
  if (hibernated !== null) {
    const isStale = canSign(hibernated, scope) && canSign(guard, scope);
    return [
      {
        describe: () => 'The machine resumes from its hibernation image.',
        to: { ...withMachine(world, 0, { guard: hibernated }), hibernated: null },
        wrong: isStale ? 'A guard signs on without knowing what a later guard has signed.' : null,
      },
    ];
  }
  if (guard === null || world.boots >= scope.starts) return [];
  return [
    {
      describe: () => 'The machine hibernates, and boots without resuming.',
      to: { ...reboot(world, 0), hibernated: guard },
    },
  ];
};

const rollbackSteps = (world: CloneWorld, scope: CloneScope): Steps =>
  canSign(world.machines[0].guard, scope) && world.boots < scope.starts
    ? [
        {
          describe: () =>
            'A snapshot is taken, the machine signs without reporting, and boots from the snapshot.',
          to: withMachine(reboot(world, 0), 0, { behind: true }),
        },
      ]
    : [];

export const machineSteps = (world: CloneWorld, scope: CloneScope): Steps => [
  ...world.machines.flatMap(({ place, guard }, index) => {
    if (place === null) return [];
    return [
      ...(guard ? endSteps(world, scope, index, guard) : startSteps(world, scope, index)),
      ...fenceSteps(world, scope, index),
    ];
  }),
  ...copySteps(world, scope),
  ...(scope.broken === 'hibernation' ? hibernationSteps(world, scope) : []),
  ...(scope.broken === 'rollback' ? rollbackSteps(world, scope) : []),
];
