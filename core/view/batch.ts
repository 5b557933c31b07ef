import { describePolicies } from '../approvals/missing.ts';
import { pluralize } from '../format.ts';
import { nodeName } from '../config/config.ts';
import { truncateText } from '../failover/attempts.ts';
import type { Batch } from '../failover/batch.ts';
import type { ValidatorId } from '../safety/ids.ts';

/** A list of moves as approvers read it. */

export interface MoveGroup {
  readonly from: string;
  readonly to: string;
  readonly validators: readonly ValidatorId[];
}

/** Groups the moves by source and target, which are given by name. */
export const groupMoves = (batch: Pick<Batch, 'moves' | 'nodes'>): MoveGroup[] =>
  [...Map.groupBy(batch.moves, ({ from, to }) => `${from} ${to}`).values()].flatMap((moves) =>
    moves.slice(0, 1).map(({ from, to }) => ({
      from: nodeName(batch, from),
      to: nodeName(batch, to),
      validators: moves.map(({ validator }) => validator),
    })),
  );

export const formatMoveGroup = ({ from, to, validators }: MoveGroup): string =>
  `From ${from} to ${to}: ${validators.join(', ')}.`;

const maxMachinesShown = 3;

/** The first words of every request, so that even a shortened one cannot pass for a single move. */
export const summarizeBatch = (batch: Batch): string => {
  const names = batch.machines.slice(0, maxMachinesShown).map((id) => nodeName(batch, id));
  const others = batch.machines.length - names.length;
  const machines = `${names.join(', ')}${others > 0 ? ` and ${others} more` : ''}`;
  const purposes = {
    drain: `to drain ${machines}`,
    return: 'back to the preferred nodes',
    'lost-machine': `because ${machines} failed`,
  };
  return `One approval for a list of ${pluralize(batch.moves.length, 'move')}, ${purposes[batch.kind]}.`;
};

/** Formats as many moves as fit, and otherwise says how to print them all. */
const formatMoves = (batch: Batch, maxLength: number, validator: string | undefined): string => {
  const format = (count: number): string => {
    const shown = groupMoves({ ...batch, moves: batch.moves.slice(0, count) }).map(formatMoveGroup);
    const hidden = batch.moves.length - count;
    const notice = `Not shown: ${pluralize(hidden, 'move')}. Read the whole list first: baton approve ${validator} --show.`;
    return (hidden > 0 ? [...shown, notice] : shown).join(' ');
  };
  const all = format(batch.moves.length);
  if (all.length <= maxLength) return all;
  let count = 0;
  while (format(count + 1).length <= maxLength) count += 1;
  return format(count);
};

const maxDetailLength = 300;

/**
 * The text of the request, which the notice, Slack, `baton status` and every release's
 * `baton approve` show.
 * @param options.warning what else the approval allows. It is never shortened in favour of moves.
 * @param options.validator the one whose execution asks. By default the lead.
 */
export const describeBatch = (
  batch: Batch,
  options: {
    readonly maxLength: number;
    readonly warning?: string | undefined;
    readonly validator?: ValidatorId;
  },
): string => {
  const { maxLength, warning, validator = batch.moves[0]?.validator } = options;
  const summary = summarizeBatch(batch);
  const policies = truncateText(describePolicies(batch.policies), maxDetailLength);
  const details = [
    ...(warning === undefined ? [] : [warning]),
    ...(batch.policies.length > 1 ? [`It needs ${policies}.`] : []),
    `Why: ${truncateText(batch.reason, maxDetailLength)}`,
  ].join(' ');
  const moves = formatMoves(batch, maxLength - summary.length - details.length - 2, validator);
  return `${summary} ${moves} ${details}`.slice(0, maxLength);
};
