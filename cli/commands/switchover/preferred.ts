import { getExcludedNodes, listRunningDrains } from '../../../core/drain/record.ts';
import type { Batch } from '../../../core/failover/requests/batch.ts';
import {
  findPreferredNode,
  listPreferredNodes,
} from '../../../core/failover/placement/placement.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { requireConfig } from '../../../functions/queries/validator.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import { withBatchedReads } from '../../operations/batched-reads.ts';
import {
  parseFreeText,
  parseValidator,
  requireReleaseCustody,
  type Context,
} from '../../operations/context.ts';
import { selectLabelled } from '../../operations/select-validators.ts';
import { readFleetState, type FleetState } from '../../operations/drain/fleet.ts';
import { formatObstacles } from '../../operations/drain/format.ts';
import { planList, type Obstacle } from '../../operations/drain/plan.ts';
import { formatAbsent, waitForRejoin } from '../../operations/drain/rejoin.ts';
import {
  attachToList,
  createNodeNamer,
  formatSelection,
  startList,
  toPlanResult,
  type ListOptions,
  type ListResult,
} from '../../operations/drain/run.ts';

/** Without names and labels, every validator that has a lease, or cannot be read. */
const listReturning = async (
  context: Context,
  fleet: FleetState,
  names: readonly string[],
  { label = [] }: ListOptions,
): Promise<ValidatorId[]> => {
  const named: ValidatorId[] = [];
  for (const name of names) {
    const { config } = await requireConfig(context, parseValidator(name));
    requireReleaseCustody(config);
    named.push(config.id);
  }
  const wanted = new Set([...named, ...selectLabelled(fleet.configs, label)]);
  const leased = fleet.subjects.filter(({ lease }) => lease).map(({ config }) => config.id);
  return [...leased, ...fleet.facts.unreadable].filter((id) => wanted.size === 0 || wanted.has(id));
};

const findRunningReturn = async (
  { records }: Context,
  { record }: FleetState,
  validators: ReadonlySet<ValidatorId>,
): Promise<Batch | undefined> => {
  const running = listRunningDrains(record).filter(({ kind }) => kind === 'return');
  const batches = await Promise.all(running.map(({ id }) => records.batches.read(id)));
  return batches.find((batch) => batch?.moves.some(({ validator }) => validators.has(validator)));
};

/** `baton switchover --preferred`: one list of moves, back to the nodes with the highest priority. */
export const returnToPreferred = async (
  baseContext: Context,
  names: readonly string[],
  options: ListOptions,
): Promise<ListResult> => {
  const reason = parseFreeText(options.reason, '--reason');
  const context = withBatchedReads(baseContext);
  const fleet = await readFleetState(context);
  const validators = await listReturning(context, fleet, names, options);
  const selected = fleet.subjects.filter(({ config }) => validators.includes(config.id));
  const again = formatSelection('baton switchover --preferred', names, options);
  const run = { context, options, getName: createNodeNamer(fleet), again };

  const running = await findRunningReturn(context, fleet, new Set(validators));
  if (running) {
    const listed = new Set(running.moves.map(({ validator }) => validator));
    const unlisted = selected
      .filter(({ config }) => !listed.has(config.id))
      .filter(({ config, lease }) => lease && findPreferredNode(config, lease.holder))
      .map(({ config: { id } }): Obstacle => {
        const message = `${id} is not in the list that was already running.`;
        return { code: 'NotListed', validator: id, message, next: again };
      });
    return attachToList(run, running.id, unlisted);
  }

  const excluded = getExcludedNodes(fleet.record);
  const rejoin = await waitForRejoin(context, selected, {
    listNodes: ({ config, lease }) =>
      (lease ? listPreferredNodes(config, lease.holder) : [])
        .map(({ id }) => id)
        .filter((id) => !excluded[id]),
    wait: options.wait && options.dryRun !== true,
  });
  for (const line of formatAbsent(rejoin)) context.output.progress(line);
  const current = rejoin.wasFenced ? await readFleetState(context) : fleet;
  const goal = { kind: 'return', validators } as const;
  const plan = await planList(context, current, { kind: 'return', machines: [], reason, goal });
  if (rejoin.interrupted?.aborted) {
    const result = toPlanResult(plan, ['Nothing was moved.'], 'blocked');
    return { ...result, next: again, exitCode: exitCodes.notReached };
  }
  if (plan.moves.length > 0) return startList(run, plan);
  if (plan.obstacles.length > 0) {
    const lines = ['No validator can return now.', ...formatObstacles(plan.obstacles)];
    return toPlanResult(plan, lines, 'blocked');
  }
  const hasPriorities = selected.some(({ config }) =>
    config.nodes.some(({ priority }) => priority !== undefined),
  );
  const line = hasPriorities
    ? 'Nothing to move: no validator is away from its preferred node.'
    : 'Nothing to move: no node has a priority in validators.yaml (see docs/operations/machines.md#placement-and-capacity).';
  return toPlanResult(plan, [line], 'done');
};
