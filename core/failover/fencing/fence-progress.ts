import * as z from 'zod';
import { getTakeoverWait } from '../../guard/takeover-wait.ts';
import { executionName } from '../../safety/ids.ts';
import type { NodeReport } from '../../safety/report.ts';

/**
 * What one Fence pass hands to the next. Losing it only delays the cut or its proof.
 * All times are the execution's `waitedMs`.
 */

const heartbeat = z.object({
  value: z.string(),
  /** When this value was first read. */
  sinceMs: z.number(),
  /** False if it is the first value that was read. */
  hasChanged: z.boolean(),
});
export type Heartbeat = z.infer<typeof heartbeat>;

export const fenceProgress = z.object({
  claim: executionName,
  /** Of each guard on the holder's machine, by validator and node. */
  heartbeats: z.record(z.string(), heartbeat),
  /** When another validator on the machine first prevented the cut. */
  blockedMs: z.number().optional(),
  /** Until when an instance with local disks keeps its power. The deadline counts from then. */
  rebootEndMs: z.number().optional(),
  /** The guard of such an instance did not respond to this term at first. */
  wasAway: z.boolean().optional(),
  /** A fence command has run and failed, so something on the machine may sign without a guard. */
  hasStopFailed: z.boolean().optional(),
  /** Since when it has waited for its turn at the switch of a shared machine. */
  dueMs: z.number().optional(),
  /** When the power switch first accepted the order. */
  cutMs: z.number().optional(),
  /** This execution has sent its one order to a hosting provider. */
  hasOrdered: z.boolean().optional(),
  /** Until when a provider's switch may need for its proof. The fence does not give up earlier. */
  switchDueMs: z.number().optional(),
  /** When the evidence `lapsed` is due, as of the last reports that could be read. */
  lapseDueMs: z.number().optional(),
  /** The fence has given up. It sends nothing more, and waits for what it has sent. */
  isEnding: z.boolean().optional(),
  firstOff: z
    .object({ readId: z.string(), heartbeat: z.string(), waitedMs: z.number() })
    .optional(),
});
export type FenceProgress = z.infer<typeof fenceProgress>;

type Beating = Pick<NodeReport, 'validator' | 'node' | 'sequence' | 'rival'>;

/** Changes whenever the guard reports, or signals that it waits to take over the report. */
const getHeartbeatValue = (report: Beating): string =>
  `${report.sequence}/${getTakeoverWait(report) === null ? '' : report.rival}`;

/** Adds a read of a report to `progress`, and returns that guard's heartbeat. */
export const trackHeartbeat = (
  { heartbeats }: Pick<FenceProgress, 'heartbeats'>,
  report: Beating,
  waitedMs: number,
): Heartbeat => {
  const key = `${report.validator}/${report.node}`;
  const last = heartbeats[key];
  const value = getHeartbeatValue(report);
  if (last?.value === value) return last;
  return (heartbeats[key] = { value, sinceMs: waitedMs, hasChanged: last !== undefined });
};

export const hasSameHeartbeat = (a: Beating, b: Beating): boolean =>
  a.node === b.node && getHeartbeatValue(a) === getHeartbeatValue(b);
