import { listAsked, type PeerState } from '../../core/guard/peer-reliance.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { durationMs } from '../../core/safety/time.ts';
import { readGuardFacts } from './guard-facts.ts';
import { idleReportTimeoutMs, readReports, waitForNewReports } from './reports.ts';
import type { Sources } from './sources.ts';

const pollMs = durationMs(1_000);

/**
 * Reads what `maySignOnPromises` needs about these standbys. A report may be that of a guard that
 * has lost AWS since, so a node counts as silent until it reports again.
 * @returns at once if the holder asks none of them, and otherwise usually with its next report.
 */
export const observePeers = async (
  sources: Pick<Sources, 'records' | 'clock'>,
  { lease, nodes }: { readonly lease: Lease; readonly nodes: readonly NodeId[] },
  signal: AbortSignal,
): Promise<PeerState> => {
  const { validator, holder } = lease;
  const declared = { lease, reports: await readReports(sources, validator, [holder], signal) };
  const asked = listAsked(declared).filter((node) => nodes.includes(node));
  if (asked.length === 0) return declared;
  const watched = [holder, ...asked];
  const before = await readReports(sources, validator, watched, signal);
  const earlierFacts = await readGuardFacts(sources, before, signal);
  // A holder whose writes arrive may still be unable to read.
  const needed = [holder, ...asked.filter((node) => earlierFacts[node]?.isPromising)];
  const { reports, silent } = await waitForNewReports(
    sources,
    {
      validator,
      nodes: watched,
      watched,
      before,
      withinMs: idleReportTimeoutMs,
      pollMs,
      isEnough: (_, waiting) => !needed.some((node) => waiting.includes(node)),
    },
    signal,
  );
  return { lease, reports, silent, guardFacts: await readGuardFacts(sources, reports, signal) };
};
