import { describePolicies } from '../../../core/approvals/missing.ts';
import type { MoveProgress } from '../../../core/drain/moves.ts';
import { isUpgradeList } from '../../../core/compat/legacy-text.ts';
import { formatMachineNames } from '../../../core/drain/record.ts';
import type { BatchMove } from '../../../core/failover/requests/batch.ts';
import { maySelfApprove } from '../../../core/safety/approval.ts';
import type { NodeId, ValidatorId } from '../../../core/safety/ids.ts';
import { endWithPeriod, formatList, formatNext, pluralize } from '../../../core/format.ts';
import { endDryRunCommand } from '../../../core/problems/obstacles/kinds.ts';
import type { ListPlan, Obstacle } from './plan.ts';

/** Formats a list of moves for a terminal. */

/** Each validator names its own nodes. */
export type NodeNamer = (validator: ValidatorId, node: NodeId) => string;

type TableMove = BatchMove & { readonly wave: number; readonly missedDuties?: string | null };

/** Never shortened, because the operator confirms exactly these moves. */
export const formatMoveTable = (moves: readonly TableMove[], getName: NodeNamer): string[] => {
  if (moves.length === 0) return [];
  const header = ['WAVE', 'VALIDATOR', 'FROM', 'TO'];
  const rows = moves.map(({ wave, validator, from, to }) => [
    String(wave),
    validator,
    getName(validator, from),
    getName(validator, to),
  ]);
  const widths = header.map((title, column) =>
    Math.max(title.length, ...rows.map((row) => row[column]?.length ?? 0)),
  );
  const formatRow = (row: readonly string[]): string =>
    `  ${row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('  ')}`.trimEnd();
  return [
    formatRow(header),
    ...rows.flatMap((row, index) => {
      const missed = moves[index]?.missedDuties;
      return [formatRow(row), ...(missed ? [formatRow(['', missed])] : [])];
    }),
  ];
};

export const formatObstacles = (obstacles: readonly Obstacle[]): string[] =>
  obstacles.flatMap(({ message, next }) => [`  ${message}`, formatNext(next, { indent: 4 })]);

const formatHeading = (plan: ListPlan): string => {
  const { kind, machines, moves } = plan;
  const names = formatList(machines.map(({ name, id }) => `${name} (${id})`));
  const purpose = isUpgradeList(plan) ? 'Upgrade' : 'Return to the preferred nodes';
  const subject = kind === 'drain' ? `Drain ${names}` : purpose;
  const waves = moves.at(-1)?.wave ?? 0;
  return moves.length === 0
    ? `${subject}: no moves.`
    : `${subject}: ${pluralize(moves.length, 'move')} in ${pluralize(waves, 'wave')}.`;
};

const formatApproval = ({ batch: { policies }, parameters }: ListPlan): string => {
  if (policies.length === 0) {
    return parameters === null
      ? 'No approval is needed, unless the stack has ApprovalRequired=true.'
      : 'No approval is needed: the moves start at once.';
  }
  const isSingleOperator = parameters?.['SingleOperator'] === 'true';
  const own = policies.every(({ quorum }) => maySelfApprove(isSingleOperator, quorum))
    ? 'You may approve it yourself.'
    : 'You cannot approve your own request.';
  return `One approval covers the whole list. It needs ${describePolicies(policies)}. ${own}`;
};

const formatMoveNotes = (plan: ListPlan): string[] => [
  formatApproval(plan),
  ...(plan.moves.some(({ missedDuties }) => missedDuties === null)
    ? ['A validator can miss a duty while it moves.']
    : []),
  ...(plan.parameters?.['DryRun'] === 'true'
    ? ['The stack has DryRun=true, so nothing will move.', formatNext(endDryRunCommand)]
    : []),
];

const formatExclusion = ({ machines, unprotected }: ListPlan): string[] => [
  `Baton stops choosing ${formatMachineNames(machines)} for any validator until you undo the drain.`,
  ...(unprotected.length === 0
    ? []
    : [`Without a standby until then: ${formatList(unprotected)}.`]),
];

export const formatPlan = (plan: ListPlan, getName: NodeNamer): string[] => {
  const isDrain = plan.kind === 'drain';
  const obstacleHeading = isDrain
    ? 'In the way, so the drain will not end with "safe to reboot":'
    : 'In the way:';
  return [
    formatHeading(plan),
    ...formatMoveTable(plan.moves, getName),
    ...(plan.moves.length > 0 ? formatMoveNotes(plan) : []),
    ...(isDrain ? formatExclusion(plan) : []),
    ...(plan.obstacles.length > 0 ? [obstacleHeading, ...formatObstacles(plan.obstacles)] : []),
  ];
};

/** Null unless the move has ended. */
export const describeMoveEnd = (move: MoveProgress, getName: NodeNamer): string | null => {
  const { validator, state, message = '' } = move;
  const to = getName(validator, move.to);
  if (state === 'moved') return `${validator} signs on ${to}.`;
  if (state === 'skipped') return endWithPeriod(`${validator} was skipped: ${message}`);
  if (state === 'failed') return endWithPeriod(`${validator} did not move to ${to}: ${message}`);
  return null;
};
