import * as z from 'zod';
import { executionName, nodeId, type ExecutionName } from '../../safety/ids.ts';
import { toOneLine } from '../../safety/text.ts';
import type { EpochMs } from '../../safety/time.ts';

/**
 * A move that an operator scheduled in advance. The record only lets a waiting execution continue,
 * and never grants a right to sign.
 */

export const plannedMove = z.strictObject({
  /** The waiting execution. No other may continue on this record. */
  execution: executionName,
  to: nodeId,
  notBeforeMs: z.number().int().min(0),
  notAfterMs: z.number().int().min(0),
  by: z.string().overwrite(toOneLine).min(1).max(2_048),
  reason: z.string().overwrite(toOneLine).min(1).max(1_000),
  /** Absent unless the move was cancelled. */
  cancelledBy: z.string().overwrite(toOneLine).min(1).max(2_048).optional(),
});
export type PlannedMove = z.infer<typeof plannedMove>;

/** True if this execution may still continue. A missing record does not count as permission. */
export const isStillPlanned = (
  planned: PlannedMove | undefined,
  execution: ExecutionName,
): boolean => planned?.execution === execution && planned.cancelledBy === undefined;

/** Returns the move if it is not cancelled and its window has not ended on the caller's clock. */
export const getUpcomingMove = (
  planned: PlannedMove | undefined,
  nowMs: EpochMs,
): PlannedMove | undefined =>
  planned !== undefined && planned.cancelledBy === undefined && nowMs < planned.notAfterMs
    ? planned
    : undefined;
