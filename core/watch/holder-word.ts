import * as z from 'zod';
import { reportsUnitDead } from '../legacy-text.ts';
import { nodeId, validatorId } from '../safety/ids.ts';
import type { NodeReport } from '../safety/report.ts';
import type { Timing } from '../safety/timing.ts';
import { holderIsDown, isHeldByFloor } from './standstill.ts';

/**
 * What the holder's guard adds to a doubt. It lets a verdict fall sooner, and proves nothing.
 *
 *     well     it has reported since the call, and its node is fine: the usual pace goes on
 *     dead     systemd cannot keep its node running: one missed duty is enough
 *     down     it reports distress, or does not sign: K of N looks, at the chain's pace
 *     silent   it has not answered the call: the same, and the fence does not wait for it
 */
export type HolderWord = 'well' | 'dead' | 'down' | 'silent' | 'unknown';

/** Names one report. The bell holds one, and so does the watch's note of a silent holder. */
export const reportName = z.object({
  validator: validatorId,
  node: nodeId,
  sequence: z.number().int().min(0),
});
export type ReportName = z.infer<typeof reportName>;

export const nameOfReport = ({ validator, node, sequence }: ReportName): ReportName => ({
  validator,
  node,
  sequence,
});

export const isSameReport = (one: ReportName | undefined, other: ReportName | undefined): boolean =>
  one !== undefined &&
  one.validator === other?.validator &&
  one.node === other.node &&
  one.sequence === other.sequence;

/** For the read that shows the call, and the report that answers it. */
const answerMs = 300;

/** @param of.before its report before the call. */
export const holderWord = (
  of: { readonly before: NodeReport; readonly now: NodeReport; readonly sinceCallMs: number },
  { pollMs }: Pick<Timing, 'pollMs'>,
): HolderWord => {
  const { before, now } = of;
  if (isHeldByFloor(now)) return 'well';
  if (reportsUnitDead(now)) return 'dead';
  const hasAnswered = now.sequence > before.sequence;
  if (!hasAnswered && of.sinceCallMs >= pollMs + answerMs) return 'silent';
  if (holderIsDown({ before: undefined, now })) return 'down';
  return hasAnswered && now.synced ? 'well' : 'unknown';
};
