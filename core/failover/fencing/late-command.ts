import * as z from 'zod';
import { term, type Term } from '../../safety/ids.ts';
import { getHeartbeat } from '../../safety/provider-proof.ts';
import type { NodeReport } from '../../safety/report.ts';
import type { VerdictState } from '../../watch/verdict.ts';

/**
 * An SSM agent can run a command that it has accepted at any later time. If a fence of an earlier
 * term begins before the guard has stored its new term, it stops the holder and masks its units.
 */

/**
 * SSM times a command out after 30 s for delivery plus 60 s for the run. A command that has not
 * ended by this time is considered lost.
 */
export const commandLostMs = 100_000;
/** The agent ends a command that has run for this long. */
const runMs = 60_000;
/** A holder's guard reports several times within this time. */
const silenceMs = 30_000;

export const lastFenceCommand = z.object({
  term,
  /** Until then SSM may deliver it. */
  dueMs: z.number().optional(),
  /** When the node was first seen to hold a later term, which makes it refuse the command. */
  supersededMs: z.number().optional(),
  /** The holder's latest report, and when it was first read. */
  seen: z.object({ heartbeat: z.string(), atMs: z.number() }).optional(),
  /** It can no longer stop the node, and has not left it stopped. */
  isClosed: z.boolean(),
});
export type LastFenceCommand = z.infer<typeof lastFenceCommand>;

export const mayBeDelivered = (
  command: LastFenceCommand | undefined,
  nowMs: number,
): command is LastFenceCommand & { dueMs: number } =>
  command?.isClosed === false && command.dueMs !== undefined && nowMs < command.dueMs;

/**
 * The worst that a malformed record can mean: SSM has just accepted a command. Only one of an earlier
 * term can hit a holder, and the first term has none.
 */
export const assumeCommand = (
  leaseTerm: Term,
  nowMs: number,
): LastFenceCommand & { dueMs: number } => ({
  term: term.parse(Math.max(1, leaseTerm - 1)),
  dueMs: nowMs + commandLostMs,
  isClosed: leaseTerm === 1,
});

export type LateCommandDecision =
  | { readonly action: 'wait' | 'start-units' }
  | { readonly action: 'record'; readonly command: LastFenceCommand };

/**
 * For a holder whose last fence command is still open. A killed guard's last report still says that
 * it signs, and a chain may take hours to show otherwise, so only a new report counts.
 */
export const decideLateCommand = (input: {
  readonly command: LastFenceCommand;
  readonly report: NodeReport | undefined;
  readonly verdict: VerdictState;
  readonly nowMs: number;
}): LateCommandDecision => {
  const { command, report, verdict, nowMs } = input;
  if (!report?.signing || verdict === 'failing' || verdict === 'halted') {
    return { action: 'start-units' };
  }
  const { seen, supersededMs = nowMs } = command;
  const heartbeat = getHeartbeat(report);
  if (seen?.heartbeat === heartbeat) {
    return { action: nowMs - seen.atMs < silenceMs ? 'wait' : 'start-units' };
  }
  const next = { ...command, seen: { heartbeat, atMs: nowMs } };
  if ((report.armedTerm ?? 0) <= command.term) return { action: 'record', command: next };
  // This report was written after the previous read, by when any command had ended.
  const isClosed = seen !== undefined && seen.atMs - supersededMs >= runMs;
  return { action: 'record', command: { ...next, supersededMs, isClosed } };
};
