import * as z from 'zod';
import { hasDistressTrait, parseNewHolderFailure } from '../../compat/legacy-text.ts';
import { evidenceKinds } from '../../safety/evidence.ts';
import { term } from '../../safety/ids.ts';
import type { NodeReport } from '../../safety/report.ts';
import { toOneLine } from '../../safety/text.ts';
import type { Plan } from '../plan.ts';
import { reportsInterruption } from '../../compat/down-kind.ts';

/**
 * A fenced node is not a candidate until it has shown that it works, or an operator has readmitted
 * it.
 */

export const quarantine = z.strictObject({
  /** The term in which it was fenced. */
  term,
  kind: z.enum(evidenceKinds),
  atMs: z.number().int().min(0),
  /** Who readmitted it, and why. */
  ended: z
    .strictObject({
      by: z.string().overwrite(toOneLine).min(1).max(2_048),
      reason: z.string().overwrite(toOneLine).min(1).max(1_000),
      atMs: z.number().int().min(0),
    })
    .optional(),
});
export type Quarantine = z.infer<typeof quarantine>;

export const isQuarantined = (record: Quarantine | undefined): boolean =>
  record !== undefined && record.ended === undefined;

/**
 * How a holder failed, which decides what shows that it works again.
 * - `visible`: the health check of a standby shows this fault too.
 * - `hidden`: its daemon keeps failing, and cannot run without the key.
 * - `unexplained`: it did not sign, and its guard had reported no cause.
 */
const holderFault = z.strictObject({
  kind: z.enum(['visible', 'hidden', 'unexplained']),
  /** The term that replaced it. */
  term,
  message: z.string().overwrite(toOneLine).max(500),
});
export type HolderFault = z.infer<typeof holderFault>;

/** An item of its own, because earlier releases reject a quarantine record with other fields. */
export const quarantineNotes = z.strictObject({
  fault: holderFault.optional(),
  rejoin: z
    .strictObject({
      /** The term of the quarantine record that this is about. */
      term,
      /** The rejoin document has verified the node's watermark and started its units. */
      isStarted: z.boolean(),
      /** How many times the document ran and refused. */
      refusals: z.number().int().min(0),
      /** Why the last attempt left the node in quarantine. */
      obstacle: z.string().overwrite(toOneLine).max(1_000),
    })
    .optional(),
});
export type QuarantineNotes = z.infer<typeof quarantineNotes>;

/**
 * Classifies the failure of the holder that a plan replaces, or returns null if it has not failed.
 * @param holder `runsOnlyWithKey`: see the field of the same name in chains/interface/chain.ts. `isSilent`:
 * its guard has stopped reporting.
 */
export const findHolderFault = (
  plan: Pick<Plan, 'kind' | 'cause' | 'phase' | 'holder' | 'candidate'>,
  holder: {
    readonly report: NodeReport | undefined;
    readonly runsOnlyWithKey: boolean;
    readonly isSilent: boolean;
    /** Its guard reported only an interruption when this failover began, or it signs again. */
    readonly mayHaveRecovered: boolean;
  },
): Omit<HolderFault, 'term'> | null => {
  const { report, runsOnlyWithKey, isSilent, mayHaveRecovered } = holder;
  // Once the fence has begun, the report describes a standby, and the fault is already recorded.
  const isFenced = plan.phase === 'FENCING' || plan.phase === 'FENCED';
  if (!report || isFenced || plan.candidate === plan.holder) return null;
  if (report.distress !== null) {
    const isSpared = reportsInterruption(report) || hasDistressTrait(report, 'sparesClient');
    const isHidden = runsOnlyWithKey && !isSpared;
    return { kind: isHidden ? 'hidden' : 'visible', message: report.distress };
  }
  if (plan.kind !== 'failover') return null;
  if (plan.cause.kind === 'operator' && plan.phase !== 'RELEASED') return null;
  const failure = parseNewHolderFailure(plan.cause.reason);
  // A lost machine explains the failure, even if it returns in time to relinquish.
  if (isSilent || failure === 'silent') return { kind: 'visible', message: 'its guard was silent' };
  if (plan.phase === 'RELEASED') {
    const message = 'it got the key but was never seen signing';
    // Its client may have recovered since Verify saw the failure.
    const isExplained = !report.signing || failure === 'reported';
    return { kind: isExplained && !runsOnlyWithKey ? 'visible' : 'unexplained', message };
  }
  // A guard that is restarting a broken daemon has not reported the failure yet.
  const hasRecovered = report.signing && mayHaveRecovered;
  const kind = runsOnlyWithKey && !hasRecovered ? 'unexplained' : 'visible';
  return { kind, message: 'it stopped signing' };
};

/** The recorded fault, unless the node has held a term since. */
export const getCurrentFault = (
  notes: QuarantineNotes | undefined,
  report: NodeReport | undefined,
): HolderFault | undefined =>
  notes?.fault && notes.fault.term > (report?.armedTerm ?? 0) ? notes.fault : undefined;

/**
 * Why healthy reports cannot show that this node works, or null if they can.
 * @param isValidatorDown if nobody signs, a node whose failure was never explained is worth a try.
 */
export const explainNeedsOperator = (
  record: Quarantine,
  fault: HolderFault | undefined,
  isValidatorDown: boolean,
): string | null => {
  if (fault?.kind === 'hidden') {
    return `its daemon failed (${fault.message}), and Baton cannot test it without the key`;
  }
  // With any other proof the guard did not respond, which explains the failure.
  if (fault?.kind === 'unexplained' && record.kind === 'relinquished' && !isValidatorDown) {
    return `${fault.message}, and Baton does not know why`;
  }
  return null;
};

/** How far a quarantined node is on its way back. */
export interface RejoinProgress {
  /** Why Rejoin last left it in quarantine. Undefined before the first attempt. */
  readonly obstacle: string | undefined;
  readonly needsOperator: boolean;
  /** Whether Rejoin could start its units, which it does only once. Undefined before it has tried. */
  readonly isStarted: boolean | undefined;
}

export const getRejoinProgress = (
  record: Quarantine,
  notes: QuarantineNotes | undefined,
  report: NodeReport | undefined,
): RejoinProgress => {
  const attempt = notes?.rejoin?.term === record.term ? notes.rejoin : undefined;
  return {
    obstacle: attempt?.obstacle,
    needsOperator: explainNeedsOperator(record, getCurrentFault(notes, report), false) !== null,
    isStarted: attempt?.isStarted,
  };
};
