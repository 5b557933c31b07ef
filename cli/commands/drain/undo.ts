import { nodeName } from '../../../core/config/config.ts';
import type { Label } from '../../../core/config/placement.ts';
import {
  formatMachineNames,
  listDrainedMachines,
  listRunningDrains,
  type Drain,
  nameList,
} from '../../../core/drain/record.ts';
import { listPreferredNodes } from '../../../core/failover/placement/placement.ts';
import { selectMachines } from '../../../core/failover/placement/machines.ts';
import type { NodeId, ValidatorId } from '../../../core/safety/ids.ts';
import { formatMachinesAre } from '../../../core/view/drains.ts';
import { formatList, formatNext } from '../../../core/format.ts';
import type { Context } from '../../operations/context.ts';
import type { CommandResult } from '../../io/output.ts';
import type { FleetState } from '../../operations/drain/fleet.ts';
import { formatAbsent, waitForRejoin } from '../../operations/drain/rejoin.ts';
import { sendDrainRequest } from '../../operations/drain/request.ts';
import type { drainJson } from './json.ts';

interface Selector {
  readonly names: readonly string[];
  readonly labels: readonly Label[];
}

const maxCommands = 10;

/** A machine may have left every validator's nodes while it was drained. */
const selectWithRemoved = (fleet: FleetState, { names, labels }: Selector): Drain['machines'] => {
  const nodes = fleet.configs.flatMap((config) => config.nodes);
  const matches = (node: Drain['machines'][number], text: string): boolean =>
    node.name === text || node.id === text;
  const removed = listDrainedMachines(fleet.record)
    .filter(({ id }) => !nodes.some((node) => node.id === id))
    .filter((machine) => names.some((text) => matches(machine, text)));
  const current = names.filter(
    (text) =>
      nodes.some((node) => matches(node, text)) || !removed.some((node) => matches(node, text)),
  );
  return [
    ...selectMachines(fleet.configs, { names: current, labels }).flatMap(({ ids, name }) =>
      ids.map((id) => ({ id, name })),
    ),
    ...removed.map(({ id, name }) => ({ id, name })),
  ];
};

const listAwayFrom = ({ subjects }: FleetState, ids: ReadonlySet<NodeId>): ValidatorId[] =>
  subjects
    .filter(
      ({ config, lease }) =>
        lease && listPreferredNodes(config, lease.holder).some(({ id }) => ids.has(id)),
    )
    .map(({ config }) => config.id);

/** For the validators that were drained off these nodes, and whose nodes have no priorities. */
const listSwitchoversBack = async (
  { records }: Context,
  fleet: FleetState,
  ids: ReadonlySet<NodeId>,
): Promise<string[]> => {
  const drains = fleet.record.drains.filter(({ machines }) =>
    machines.some(({ id }) => ids.has(id)),
  );
  const batches = await Promise.all(drains.map(({ id }) => records.batches.read(id)));
  const sources = new Map(
    batches.flatMap((batch) => batch?.moves ?? []).map(({ validator, from }) => [validator, from]),
  );
  return fleet.subjects.flatMap(({ config, lease }) => {
    const from = sources.get(config.id);
    const hasLeft = from !== undefined && ids.has(from) && lease?.holder !== from;
    return hasLeft && config.nodes.every(({ priority }) => priority === undefined)
      ? [`baton switchover ${config.id} --to ${nodeName(config, from)}`]
      : [];
  });
};

const formatWayBack = (away: readonly ValidatorId[], commands: readonly string[]): string[] => [
  ...(away.length === 0
    ? []
    : [
        `Away from their preferred node: ${formatList(away)}.`,
        formatNext('baton switchover --preferred'),
      ]),
  ...(commands.length === 0
    ? []
    : [
        'To bring validators back with one approval, give their nodes a priority (docs/operations/machines.md#placement-and-capacity). Otherwise:',
        ...commands.slice(0, maxCommands).map((command) => `  ${command}`),
        ...(commands.length > maxCommands ? [`  and ${commands.length - maxCommands} more`] : []),
      ]),
];

/** `baton drain --undo`: makes machines candidates again. It moves nothing back. */
export const undoDrain = async (
  context: Context,
  fleet: FleetState,
  { wait, ...selector }: Selector & { readonly wait: boolean },
): Promise<CommandResult<typeof drainJson>> => {
  const { record } = fleet;
  const machines = selectWithRemoved(fleet, selector);
  const ids = new Set(machines.map(({ id }) => id));
  const isExcluded = ({ id }: { readonly id: NodeId }): boolean =>
    record.exclusions.some(({ node }) => node === id);
  const undone = machines.filter(isExcluded);
  const untouched = machines.filter((machine) => !isExcluded(machine));
  const cancelled = listRunningDrains(record).filter((drain) =>
    drain.machines.some(({ id }) => ids.has(id)),
  );
  const stillExcluded = cancelled
    .flatMap((drain) => drain.machines)
    .filter(({ id }) => !ids.has(id));
  const away = listAwayFrom(fleet, ids);
  const commands = await listSwitchoversBack(context, fleet, ids);
  if (undone.length > 0) {
    await sendDrainRequest(context, { want: 'undo-drain', machines: undone.map(({ id }) => id) });
  }
  const rejoin = await waitForRejoin(context, fleet.subjects, {
    listNodes: ({ config, lease }) =>
      (lease ? config.nodes : []).map(({ id }) => id).filter((id) => ids.has(id)),
    wait,
  });
  const isBack = rejoin.absent?.length === 0;
  const outcome = isBack
    ? `${formatMachineNames(undone)} can take validators again.`
    : `${formatMachinesAre(undone)} no longer drained, but not ready for every validator.`;
  return {
    lines: [
      ...(undone.length === 0 ? [] : [`${outcome} Nothing moves back by itself.`]),
      ...(untouched.length === 0 ? [] : [`${formatMachinesAre(untouched)} not drained.`]),
      ...formatAbsent(rejoin),
      ...cancelled.map(
        (drain) => `The ${nameList(drain)} starts no further move. Moves under way finish.`,
      ),
      ...(stillExcluded.length === 0
        ? []
        : [`${formatMachinesAre(stillExcluded)} still excluded.`]),
      ...formatWayBack(away, commands),
    ],
    json: {
      undone,
      cancelled: cancelled.map(({ id }) => id),
      away,
      ...(!isBack && { rejoinPending: true }),
    },
  };
};
