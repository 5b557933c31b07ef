import { explainTiming } from '../config/check-timing.ts';
import type { NodeId, Term } from '../safety/ids.ts';
import type { NodeReport } from '../safety/report.ts';
import { durationMs } from '../safety/time.ts';
import type { Timing } from '../safety/timing.ts';

/**
 * What a guard declares about itself before it opens the gate. Proofs rely on it for the whole term,
 * so a guard that restarts with other settings repeats it, and obeys the stricter of the two.
 */
export type Declaration = Pick<NodeReport, 'armedTerm' | 'armed' | 'leaseMs' | 'asks'>;

interface DeclaredSettings {
  readonly onControlPlaneLoss: 'stop' | 'hold' | 'ask';
  readonly timing: Timing;
}

export const buildDeclaration = (
  term: Term,
  { onControlPlaneLoss, timing }: DeclaredSettings,
  { peers, lastReport }: { peers: NodeId[] | undefined; lastReport?: NodeReport | undefined },
): Declaration => {
  if (lastReport?.armedTerm === term) {
    const { armed, leaseMs, asks } = lastReport;
    return { armedTerm: term, armed, leaseMs, asks };
  }
  return {
    armedTerm: term,
    armed: onControlPlaneLoss !== 'hold',
    leaseMs: timing.leaseMs,
    // An explicit undefined clears the peers of an earlier term.
    asks: onControlPlaneLoss === 'ask' ? (peers ?? []) : undefined,
  };
};

/** Whether the node has declared a deadline for a term that it has not relinquished. */
export const hasArmedTerm = (report: NodeReport | undefined): boolean =>
  report?.armed === true && (report.armedTerm ?? 0) > (report.relinquished?.term ?? 0);

/**
 * The timing with a lease no longer than the declared one.
 * @returns null if the other durations do not fit into that lease, so that the term cannot continue.
 */
export const fitTiming = (timing: Timing, report: NodeReport | undefined): Timing | null => {
  if (!report || !hasArmedTerm(report) || report.leaseMs >= timing.leaseMs) return timing;
  const shortened = { ...timing, leaseMs: durationMs(report.leaseMs) };
  return explainTiming(shortened).safe ? shortened : null;
};

/** Whether only a new term brings `wanted` into effect. An unarmed guard has no deadline to change. */
export const isDeclarationOutdated = (declared: Declaration, wanted: Declaration): boolean =>
  declared.armed !== wanted.armed ||
  (wanted.armed && declared.leaseMs !== wanted.leaseMs) ||
  String(declared.asks?.toSorted()) !== String(wanted.asks?.toSorted());
