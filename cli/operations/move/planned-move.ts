import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { getUpcomingMove, type PlannedMove } from '../../../core/failover/requests/planned-move.ts';
import type { NodeId, ValidatorId } from '../../../core/safety/ids.ts';
import { formatUtc } from '../../../core/safety/time.ts';
import { nodeLabel, type Context } from '../context.ts';
import { formatInstant, type MoveWindow } from './move-window.ts';
import type { CommandResult } from '../../io/output.ts';
import type { moveJson } from './json.ts';

/** Planned moves are requested now, and assessed and approved when their window opens. */

const formatWindow = ({
  notBeforeMs,
  notAfterMs,
}: Pick<PlannedMove, 'notBeforeMs' | 'notAfterMs'>): string =>
  `between ${formatUtc(notBeforeMs)} and ${formatUtc(notAfterMs)}`;

/** For `baton status`. */
export const formatPlannedMove = (
  config: ValidatorConfig,
  move: PlannedMove | undefined,
): string[] =>
  move === undefined
    ? []
    : [
        `  planned: to ${nodeLabel(config, move.to)} ${formatWindow(move)}, by ${move.by}: ${move.reason}   or: baton cancel ${move.execution}`,
      ];

/**
 * The target node, which may be left out if there is only one standby. It is fixed now, so that a
 * failover in between does not reverse the move's direction.
 */
export const resolveTarget = (
  config: ValidatorConfig,
  holder: NodeId,
  to: NodeId | undefined,
): NodeId => {
  const standbys = config.nodes.filter(({ id }) => id !== holder);
  const [only] = standbys;
  if (to !== undefined) return to;
  if (only && standbys.length === 1) return only.id;
  throw new BatonError(
    'InputInvalid',
    `a planned move needs a target node: ${config.id} has ${standbys.length} standbys`,
    {
      field: '--to',
      fix: `Type it again with --to ${only?.name ?? 'NAME'}.`,
    },
  );
};

const alreadyPlanned = (validator: ValidatorId, move: PlannedMove | undefined): BatonError =>
  new BatonError(
    'MovePlanned',
    `${validator} has a planned move already${move ? `, ${formatWindow(move)}` : ''}; nothing was changed`,
    {
      fix: move ? `baton cancel ${move.execution}` : `baton status ${validator}`,
    },
  );

/**
 * Records the move, then starts the execution that waits for its window.
 * @throws BatonError MovePlanned if another move is already planned.
 */
export const planMove = async (
  context: Context,
  config: ValidatorConfig,
  move: PlannedMove & MoveWindow,
): Promise<CommandResult<typeof moveJson>> => {
  const before = await context.records.readPlanned(config.id);
  const upcoming = getUpcomingMove(before, context.clock.epochMs());
  if (upcoming || !(await context.records.writePlanned(config.id, move, before?.execution))) {
    throw alreadyPlanned(config.id, upcoming);
  }
  const { execution, reason, to, notBeforeMs, notAfterMs } = move;
  const window = { notBefore: formatInstant(notBeforeMs), notAfter: formatInstant(notAfterMs) };
  try {
    await context.requests.request({
      want: 'move',
      execution,
      reason,
      move: { validator: config.id, kind: 'switchover', to, ...window },
    });
  } catch (error) {
    // The execution may or may not have started. Once its record is cancelled, it moves nothing.
    await context.records.writePlanned(
      config.id,
      { ...move, cancelledBy: move.by },
      move.execution,
    );
    throw error;
  }

  return {
    lines: [
      `Planned: ${config.id} to ${nodeLabel(config, move.to)} ${formatWindow(move)}. Baton assesses it at that time, and asks for approval if the policy requires it.`,
    ],
    next: `baton status ${config.id}   or: baton cancel ${execution}`,
    json: {
      validator: config.id,
      execution,
      status: 'RUNNING',
      planned: { to: move.to, notBeforeMs, notAfterMs },
    },
  };
};
