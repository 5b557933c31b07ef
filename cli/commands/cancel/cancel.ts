import { BatonError } from '../../../core/errors.ts';
import { findDrain } from '../../../core/drain/record.ts';
import { parseWith } from '../../../core/parse.ts';
import {
  batchId,
  executionName,
  validatorId,
  type BatchId,
  type ExecutionName,
  type ValidatorId,
} from '../../../core/safety/ids.ts';
import { requireConfig } from '../../../functions/queries/validator.ts';
import { cancelList } from './cancel-list.ts';
import type { Context } from '../../operations/context.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import type { CommandResult } from '../../io/output.ts';
import type { cancelJson } from './json.ts';

const parseValidatorFromExecution = (execution: ExecutionName): ValidatorId =>
  parseWith(validatorId, execution.split('.')[0], {
    what: 'EXECUTION',
    code: 'InputInvalid',
    fix: 'baton status shows the planned moves.',
  });

/**
 * Whether the execution has finished waiting. From then on it is an ordinary failover, and cannot
 * be cancelled.
 */
const hasBegun = async (context: Context, execution: ExecutionName): Promise<boolean> => {
  const events = await context.workflow.history(execution);
  return events.some(({ type, state }) => type.endsWith('StateEntered') && state === 'Assess');
};

/** The drain or return with this id, or the one that this execution belongs to. */
const findList = async ({ records }: Context, name: string): Promise<BatchId | undefined> => {
  const id = /\.(?:drain|return)-([^.]+)$/.exec(name)?.[1];
  if (id === undefined) return batchId.safeParse(name).data;
  return findDrain(await records.drains.read(), id)?.id;
};

/**
 * `baton cancel`: cancels a list of moves, or a planned move that is still waiting. That execution is not stopped: it
 * sees the cancellation when its window opens, and ends.
 */
export const cancel = async (
  context: Context,
  name: string,
): Promise<CommandResult<typeof cancelJson>> => {
  const list = await findList(context, name);
  if (list !== undefined) return cancelList(context, list);
  const execution = parseWith(executionName, name, {
    what: 'EXECUTION',
    code: 'InputInvalid',
    fix: 'baton status shows the planned moves.',
  });
  const { config } = await requireConfig(context, parseValidatorFromExecution(execution));
  const move = await context.records.readPlanned(config.id);
  if (move?.execution !== execution) {
    throw new BatonError('MoveUnknown', `${execution} is not a planned move of ${config.id}`, {
      field: 'EXECUTION',
      fix: `baton status ${config.id}`,
    });
  }
  const by = move.cancelledBy ?? (await context.whoAmI());
  if (
    move.cancelledBy === undefined &&
    !(await context.records.writePlanned(config.id, { ...move, cancelledBy: by }, execution))
  ) {
    throw new BatonError(
      'MovePlanned',
      `another move of ${config.id} was planned in the meantime`,
      {
        fix: `baton status ${config.id}`,
      },
    );
  }
  const begun = await hasBegun(context, execution);
  return {
    lines: begun
      ? ['It has already started and may continue. Baton never stops a move half-way.']
      : [
          `Cancelled by ${by}: ${config.id} stays as it is. The execution ends by itself when its time comes.`,
        ],
    next: begun
      ? `baton explain ${execution}   (baton deny ${config.id} while it waits for approval)`
      : `baton status ${config.id}`,
    json: { validator: config.id, execution, cancelled: !begun, by },
    exitCode: begun ? exitCodes.refused : exitCodes.done,
  };
};
