import { BatonError } from '../../../core/errors.ts';
import type { ProposedMove } from '../../../core/failover/assess/plan-moves.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import { listLines } from '../../io/output.ts';
import { withBatchedReads } from '../../operations/batched-reads.ts';
import type { Context } from '../../operations/context.ts';
import { readFleetState } from '../../operations/drain/fleet.ts';
import { planList, type ListPlan } from '../../operations/drain/plan.ts';
import { createNodeNamer, startList, type ListRun } from '../../operations/drain/run.ts';
import { failover } from '../../operations/move/failover.ts';
import { runStep } from '../../operations/nodes/step.ts';
import { upgradeStopped, type MoveAll } from './roll.ts';

/** Makes the moves of an upgrade. Several moves are one list, with one approval. */

const moveAlone = async (run: ListRun, { validator, to }: ProposedMove): Promise<void> => {
  const { context, getName } = run;
  const { reason } = run.options;
  const name = getName(validator, to);
  const { exitCode, json } = await runStep(context, `${validator}: planned move to ${name}`, () =>
    failover(context, validator, { kind: 'switchover', to: name, reason, wait: true }),
  );
  if (exitCode === exitCodes.done) return;
  throw upgradeStopped(
    `${validator}: the planned move ended as ${String(json['error'])}`,
    `See why: baton explain ${String(json['execution'])}.`,
  );
};

/** @returns false if the stack is too old for lists. */
const moveTogether = async (run: ListRun, plan: ListPlan): Promise<boolean> => {
  try {
    const { exitCode, json, ...printed } = await startList(run, { ...plan, obstacles: [] });
    if (exitCode === exitCodes.done) return true;
    run.context.output.progress(listLines(printed).join('\n'));
    throw upgradeStopped(`the list of moves is ${json.state}`, 'See baton status.');
  } catch (error) {
    if (error instanceof BatonError && error.reason === 'UpgradeRequired') return false;
    throw error;
  }
};

/** @param options.hasCanaries the stable Watch would drive a list that the new workflow runs. */
export const createMover =
  (base: Context, { hasCanaries = false } = {}): MoveAll =>
  async (targets, reason) => {
    const context = withBatchedReads(base);
    const fleet = await readFleetState(context);
    const goal = { kind: 'upgrade', targets } as const;
    const plan = await planList(context, fleet, { kind: 'return', machines: [], reason, goal });
    const options = { reason, yes: true, wait: true };
    const run = { context, options, getName: createNodeNamer(fleet), again: 'baton upgrade' };
    if (hasCanaries || plan.moves.length < 2 || !(await moveTogether(run, plan))) {
      for (const move of plan.moves) await moveAlone({ ...run, context: base }, move);
    }
    return plan;
  };
