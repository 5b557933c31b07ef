import type { ValidatorConfig } from '../config/config.ts';
import { formatLabel, listLabels } from '../config/placement.ts';
import { assignPlaces } from '../failover/placement/assign-places.ts';
import { getFleetOccupancy } from '../failover/placement/capacity.ts';
import type { ValidatorId } from '../safety/ids.ts';
import type { Lease } from '../safety/lease.ts';
import type { Machine, MachineNode } from '../failover/placement/machines.ts';
import { formatList, pluralize } from '../format.ts';

/** What `baton plan` and `baton doctor` warn about in the labels and capacities of a fleet. */

export interface PlacementWarning {
  readonly code: 'LabelConflict' | 'CapacityConflict' | 'OverCapacity' | 'SpareTooSmall';
  readonly machine: string;
  readonly message: string;
  readonly next: string;
}

const applyCommand = 'baton apply validators.yaml';

/** Such as `8 (hub-1, hub-2); none (hub-3)`. Null if all nodes have the same value. */
const describeDisagreement = (
  nodes: readonly MachineNode[],
  getValue: (entry: MachineNode) => string,
): string | null => {
  const groups = [...Map.groupBy(nodes, getValue)];
  if (groups.length < 2) return null;
  return groups
    .map(([value, group]) => `${value} (${formatList(group.map(({ validator }) => validator))})`)
    .join('; ');
};

const checkLabels = ({ name, nodes, labels }: Machine): PlacementWarning[] =>
  [...new Set(labels.map(({ key }) => key))].flatMap((key) => {
    const findValue = ({ node }: MachineNode): string | undefined =>
      listLabels(node)
        .filter((label) => label.key === key)
        .map(formatLabel)[0];
    // A failover reads `site` from its own validator, so only there does a missing label matter.
    const compared = key === 'site' ? nodes : nodes.filter(findValue);
    const values = describeDisagreement(compared, (entry) => findValue(entry) ?? 'none');
    if (values === null) return [];
    return {
      code: 'LabelConflict',
      machine: name,
      message: `The validators on ${name} disagree about its label ${key}: ${values}. --label matches each of these values, and a move uses its own validator's.`,
      next: `Give the machine the same labels in every validator, then: ${applyCommand}`,
    };
  });

const checkCapacityAgrees = ({ name, nodes, capacity }: Machine): PlacementWarning[] => {
  const values = describeDisagreement(nodes, ({ node }) => String(node.capacity ?? 'none'));
  if (values === null) return [];
  const exception = nodes.some(({ node }) => node.capacity === undefined)
    ? ', but a validator that states none can fail over there even when it is full'
    : '';
  return [
    {
      code: 'CapacityConflict',
      machine: name,
      message: `The validators on ${name} disagree about its capacity: ${values}. The lowest, ${capacity}, applies${exception}.`,
      next: `Give the machine the same capacity in every validator, then: ${applyCommand}`,
    },
  ];
};

const checkWithinCapacity = (
  { name, capacity }: Machine,
  held: readonly ValidatorConfig[],
): PlacementWarning[] => {
  if (capacity === null || held.length <= capacity) return [];
  const excess = held.length - capacity;
  const movable = held.filter(({ custody }) => custody === 'release').length;
  return [
    {
      code: 'OverCapacity',
      machine: name,
      message: `${name} holds ${held.length} validators, but its capacity is ${capacity}. They stay, and no other moves there.`,
      next:
        movable >= excess
          ? `Move ${excess} away with baton switchover, or raise the capacity.`
          : 'Raise the capacity, or give an active-active validator another node in its place.',
    },
  ];
};

/** @param choices for each validator that the machine holds, its other machines. */
const checkSpares = (
  { name }: Machine,
  choices: readonly (readonly Machine[])[],
  getRoom: (machine: Machine) => number,
): PlacementWarning[] => {
  const places = assignPlaces(choices, getRoom);
  const stranded = choices.filter((_, index) => places[index] === undefined);
  if (stranded.length === 0) return [];
  const spares = formatList(
    [...new Set(stranded.flat())].map((spare) => `${spare.name} (capacity ${spare.capacity})`),
  );
  return [
    {
      code: 'SpareTooSmall',
      machine: name,
      message: `If ${name} is lost, ${stranded.length} of its ${pluralize(choices.length, 'validator')} cannot fail over, because there is too little room on ${spares}.`,
      next: `Raise that capacity or add a node, then: ${applyCommand}`,
    },
  ];
};

/** @param leases a validator without one counts as held by the node that `holder` names. */
export const listPlacementWarnings = (
  fleet: readonly ValidatorConfig[],
  leases: ReadonlyMap<ValidatorId, Lease | undefined>,
): PlacementWarning[] => {
  const { getMachine, listHeld } = getFleetOccupancy(
    fleet.map((config) => ({ config, lease: leases.get(config.id) })),
  );
  const listOwnMachines = ({ nodes }: ValidatorConfig): Machine[] =>
    nodes.flatMap(({ id }) => getMachine(id) ?? []);
  const getRoom = (machine: Machine): number =>
    (machine.capacity ?? Infinity) - listHeld(machine).length;
  return [...new Set(fleet.flatMap(listOwnMachines))].flatMap((machine) => {
    const holders = listHeld(machine);
    const choices = holders
      .filter(({ custody }) => custody === 'release')
      .map((config) => listOwnMachines(config).filter((other) => other !== machine))
      .filter((others) => others.length > 0);
    return [
      ...checkLabels(machine),
      ...checkCapacityAgrees(machine),
      ...checkWithinCapacity(machine, holders),
      ...checkSpares(machine, choices, getRoom),
    ];
  });
};
