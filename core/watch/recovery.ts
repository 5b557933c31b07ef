import type { NodeReport } from '../safety/report.ts';
import { isHolderDown } from './halted-chain.ts';
import { type Outage, isSilentHolder } from './outage.ts';

/**
 * An Ethereum key attests once per epoch, so the chain shows it failing for minutes after its node
 * has recovered. Watch notes when that happened, and Assess requires a later miss.
 */

const claimsToSign = (outage: Outage, report: NodeReport, nowMs: number): boolean =>
  !isHolderDown({ before: undefined, now: report }) && !isSilentHolder(outage, report, nowMs);

/** Only a node's first recovery counts, or one that keeps crashing would never be replaced. */
export const noteRecoveries = (
  outage: Outage,
  round: {
    readonly reports: Readonly<Record<string, NodeReport | undefined>>;
    readonly paused: boolean;
    readonly nowMs: number;
  },
): NonNullable<Outage['recoveries']> => {
  const recoveries = { ...outage.recoveries };
  for (const [node, report] of Object.entries(round.reports)) {
    if (!report) continue;
    if (round.paused) recoveries[node] = null;
    else if (!claimsToSign(outage, report, round.nowMs)) recoveries[node] ??= null;
    else if (recoveries[node] === null) recoveries[node] = outage.head;
  }
  return recoveries;
};

/** True if the holder's guard reports that it signs again, and it has missed no duty since. */
export const isAwaitingDuty = (
  outage: Outage | undefined,
  seen: {
    readonly holder: NodeReport | undefined;
    readonly lastMissed: number | undefined;
    readonly nowMs: number;
  },
): boolean => {
  const { holder, lastMissed, nowMs } = seen;
  if (!outage || !holder || lastMissed === undefined) {
    return false;
  }
  const recovery = outage.recoveries?.[holder.node];
  if (recovery === undefined || !claimsToSign(outage, holder, nowMs)) return false;
  // If Watch has not noted the recovery yet, it came after the record's last head.
  return lastMissed <= (recovery ?? outage.head ?? -Infinity);
};
