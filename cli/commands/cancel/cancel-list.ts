import { getRetryCommand, getUndoCommand, nameList } from '../../../core/drain/record.ts';
import type { BatchId } from '../../../core/safety/ids.ts';
import { formatMachinesAre } from '../../../core/view/drains.ts';
import { endWithPeriod, formatList } from '../../../core/format.ts';
import { withBatchedReads } from '../../operations/batched-reads.ts';
import type { Context } from '../../operations/context.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import type { CommandResult } from '../../io/output.ts';
import { readListState } from '../../operations/drain/follow.ts';
import { sendDrainRequest } from '../../operations/drain/request.ts';
import type { cancelJson } from './json.ts';

/** `baton cancel` for a drain or a return: no further move starts, and machines stay excluded. */
export const cancelList = async (
  context: Context,
  id: BatchId,
): Promise<CommandResult<typeof cancelJson>> => {
  const { by } = await sendDrainRequest(context, { want: 'cancel-moves', id });
  const { record, progress } = await readListState(withBatchedReads(context), id);
  const { drain, moves, approval } = progress;
  const cancelled = drain.end?.state === 'cancelled';
  // A move that still waits for approval will not begin.
  const underWay = moves
    .filter(({ state, execution }) => state === 'moving' && execution !== approval?.execution)
    .map(({ validator }) => validator);
  const json = { id, kind: drain.kind, cancelled, by, underWay };
  if (!cancelled) {
    const line = `The ${nameList(drain)} had already ended: ${endWithPeriod(drain.end?.message ?? '')}`;
    return { lines: [line], next: 'baton status', json, exitCode: exitCodes.refused };
  }
  const excluded = drain.machines.filter((machine) =>
    record.exclusions.some(({ node }) => node === machine.id),
  );
  return {
    lines: [
      `Cancelled the ${nameList(drain)}: no further move starts.`,
      ...(underWay.length === 0 ? [] : [`These moves may still finish: ${formatList(underWay)}.`]),
      ...(excluded.length === 0
        ? []
        : [`${formatMachinesAre(excluded)} still excluded, and not safe to reboot.`]),
    ],
    next:
      excluded.length === 0 ? null : `${getUndoCommand(excluded)}   or: ${getRetryCommand(drain)}`,
    json,
  };
};
