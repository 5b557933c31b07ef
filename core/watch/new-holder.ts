import { parseDistressCode, reportsNodeFault, hasDistressTrait } from '../compat/legacy-text.ts';
import type { Lease } from '../safety/lease.ts';
import type { NodeReport } from '../safety/report.ts';
import { reportsCrashLoop } from '../compat/down-kind.ts';

/** Tells a new holder that has failed from one that only needs time. It proves nothing. */

/**
 * @param client.startsWithTerm the activation may start the client, which is then down for a while.
 * Any other client was ready as a standby.
 */
export const reportsFailedTerm = (
  report: NodeReport | undefined,
  { term }: Pick<Lease, 'term'>,
  client: { readonly startsWithTerm: boolean },
): boolean => {
  if (!report || report.floor < term || !reportsNodeFault(report)) return false;
  const code = parseDistressCode(report);
  if (code === 'ValidatorDown' || code === 'Starting') {
    return !client.startsWithTerm || reportsCrashLoop(report);
  }
  return code === 'SignerStopped' || (!report.signing && !hasDistressTrait(report, 'waiting'));
};
