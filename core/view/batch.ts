import { isUpgradeList } from '../compat/legacy-text.ts';
import { joinRequestText } from '../compat/stored-request.ts';
import { describePolicies } from '../approvals/missing.ts';
import { maxRequestLength } from '../request-text.ts';
import { endWithPeriod, pluralize } from '../format.ts';
import { nodeName } from '../config/config.ts';
import { truncateText } from '../failover/attempts.ts';
import type { Batch } from '../failover/requests/batch.ts';
import { getPrincipalName } from '../safety/approval.ts';
import type { NodeId, ValidatorId } from '../safety/ids.ts';
import { appendStopLosses } from './stop-loss.ts';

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

const formatMachines = (batch: Batch, machines: readonly NodeId[]): string => {
  const names = machines.slice(0, maxMachinesShown).map((id) => nodeName(batch, id));
  const others = machines.length - names.length;
  return `${names.join(', ')}${others > 0 ? ` and ${others} more` : ''}`;
};

export const summarizeBatch = (batch: Batch): string => {
  const machines = formatMachines(batch, batch.machines);
  const purposes = {
    drain: `to drain ${machines}`,
    return: isUpgradeList(batch) ? 'for an upgrade' : 'back to the preferred nodes',
    'lost-machine': `because ${machines} failed`,
  };
  return `One approval for a list of ${pluralize(batch.moves.length, 'move')}, ${purposes[batch.kind]}.`;
};

export const maxDetailLength = 300;

const describeCause = (batch: Batch): string => {
  const machines = formatMachines(batch, batch.machines);
  const requester = getPrincipalName(batch.requester);
  const reason = endWithPeriod(truncateText(batch.reason, maxDetailLength));
  return {
    drain: `${requester} requested a drain of ${machines}: ${reason}`,
    return: `${requester} requested ${isUpgradeList(batch) ? 'these moves' : 'a return to the preferred nodes'}: ${reason}`,
    'lost-machine': reason,
  }[batch.kind];
};

/** The first words of every request, so that even a shortened one cannot pass for a single move. */
const describeEffect = ({ kind, moves }: Batch): string => {
  const validators = pluralize(moves.length, 'validator');
  const effect =
    kind === 'lost-machine'
      ? `Baton moves ${validators}, each only if it is down.`
      : `Baton moves ${validators} with this one approval.`;
  return `${effect} If a new holder fails to take over, Baton fences it and moves the key back.`;
};

/** Each listed validator has a policy of its own, which the list does not hold. */
const describePlannedCut = (batch: Batch): string => {
  const holders = [...new Set(batch.moves.map(({ from }) => from))];
  return `Baton may power off ${formatMachines(batch, holders)} if a stop is not confirmed and that validator's policy allows it.`;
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

/**
 * The text of the request, which the notice, Slack, `baton status` and every release's
 * `baton approve` show.
 * @param options.powerCut what is known about a power cut, in place of the general warning.
 * @param options.sharing the neighbours that the approval allows a cut to stop. Neither is ever
 * shortened in favour of moves.
 * @param options.validator the one whose execution requests the approval. By default the lead.
 */
export const describeBatch = (
  batch: Batch,
  options: {
    readonly powerCut?: string | undefined;
    readonly sharing?: string | undefined;
    readonly losses?: string;
    readonly risk?: string;
    readonly validator?: ValidatorId;
  } = {},
): string => {
  const { powerCut = describePlannedCut(batch), sharing } = options;
  const { validator = batch.moves[0]?.validator } = options;
  const policies = truncateText(describePolicies(batch.policies), maxDetailLength);
  const parts = {
    cause: describeCause(batch),
    effect: describeEffect(batch),
    powerCut: appendStopLosses([powerCut, sharing].filter(Boolean).join(' '), options.losses),
    risk: truncateText(options.risk ?? '', maxDetailLength),
    approvers: batch.policies.length > 1 ? `${policies}.` : undefined,
  };
  const spaceLeft = maxRequestLength - joinRequestText({ ...parts, moves: '.' }).length;
  const moves = formatMoves(batch, spaceLeft, validator);
  return joinRequestText({ ...parts, moves }).slice(0, maxRequestLength);
};
