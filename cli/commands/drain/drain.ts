import { parseLabel } from '../../../core/config/placement.ts';
import { findDrain, type Drain, type DrainRecord } from '../../../core/drain/record.ts';
import { BatonError } from '../../../core/errors.ts';
import { selectMachines, type Machine } from '../../../core/failover/placement/machines.ts';
import { withBatchedReads } from '../../operations/batched-reads.ts';
import { parseFreeText, type Context } from '../../operations/context.ts';
import type { CommandResult } from '../../io/output.ts';
import { readFleetState, type FleetState } from '../../operations/drain/fleet.ts';
import { readListState } from '../../operations/drain/follow.ts';
import { planList } from '../../operations/drain/plan.ts';
import {
  attachToList,
  createNodeNamer,
  formatSelection,
  startList,
  toListResult,
  type ListOptions,
} from '../../operations/drain/run.ts';
import { undoDrain } from './undo.ts';
import type { drainJson } from './json.ts';

export interface DrainOptions extends ListOptions {
  readonly to?: string;
  readonly undo?: boolean;
}

const selectTarget = (fleet: FleetState, name: string, leaving: readonly Machine[]): Machine => {
  const [target] = selectMachines(fleet.configs, { names: [name] }) as [Machine];
  if (!leaving.some(({ id }) => id === target.id)) return target;
  throw new BatonError('InputInvalid', `--to names ${name}, which is to be drained`, {
    field: '--to',
    fix: 'Name another machine, or leave --to out so that Baton chooses.',
  });
};

/** The latest drain of the machines, if it is the same one for all of them. */
const findCommonDrain = (record: DrainRecord, machines: Drain['machines']): Drain | undefined => {
  const [first, ...others] = machines.map(
    ({ id }) => record.exclusions.find(({ node }) => node === id)?.drain,
  );
  const isCommon = first !== undefined && others.every((id) => id === first);
  return isCommon ? findDrain(record, first) : undefined;
};

/**
 * `baton drain`: excludes machines and moves every validator off them. Without `--no-wait` and
 * `--dry-run`, it exits with 0 only if they are safe to reboot.
 */
export const drain = async (
  baseContext: Context,
  names: readonly string[],
  options: DrainOptions,
): Promise<CommandResult<typeof drainJson>> => {
  const labels = (options.label ?? []).map(parseLabel);
  if (names.length === 0 && labels.length === 0) {
    throw new BatonError('InputInvalid', 'no machine was given', {
      field: 'MACHINE',
      fix: 'baton drain MACHINE...   or: baton drain --label KEY=VALUE',
    });
  }
  const reason = parseFreeText(options.reason, '--reason');
  const context = withBatchedReads(baseContext);
  const fleet = await readFleetState(context);
  if (options.undo) return undoDrain(context, fleet, { names, labels, wait: options.wait });

  const selected = selectMachines(fleet.configs, { names, labels });
  const target = options.to === undefined ? undefined : selectTarget(fleet, options.to, selected);
  const machines = selected.flatMap(({ ids, name }) => ids.map((id) => ({ id, name })));
  const again = formatSelection('baton drain', names, options);
  const run = { context, options, getName: createNodeNamer(fleet), again };

  const latest = findCommonDrain(fleet.record, machines);
  if (latest && !latest.end) return attachToList(run, latest.id);
  if (latest?.end?.state === 'safe') {
    const result = toListResult(run, await readListState(context, latest.id), { attached: true });
    if (result.json.safeToReboot) return result;
  }
  const goal = { kind: 'drain', nodes: machines.map(({ id }) => id), to: target?.id } as const;
  return startList(run, await planList(context, fleet, { kind: 'drain', machines, reason, goal }));
};
