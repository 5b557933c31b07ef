import type { Notice } from '../approvals/notice.ts';
import type { ValidatorConfig } from '../config/config.ts';
import { formatDuration } from '../format.ts';
import { measureSoFar } from '../watch/gap.ts';
import { outageStages, type Outage } from '../watch/outage.ts';
import { formatDowntime, getMoveDowntimeMs } from '../view/downtime.ts';
import { getScope, nameWithChain } from './scope.ts';
import { formatWhoMaySign } from '../view/signing-status.ts';
import type { ValidatorSnapshot } from '../problems/snapshot.ts';

/** The notice that closes the incident of a validator with nodes. */

export interface OutageEnd extends Pick<
  ValidatorSnapshot,
  'lease' | 'history' | 'attempts' | 'atMs' | 'verdict'
> {
  readonly config: ValidatorConfig;
  readonly outage: Outage;
}

/** After a move, this is the figure that every other interface shows. */
const getDowntimeMs = (end: OutageEnd): number | null => {
  const { outage, history, atMs } = end;
  const [move] = history.toSorted((a, b) => b.atMs - a.atMs);
  const afterMoveMs =
    move && move.atMs >= outage.beganMs ? getMoveDowntimeMs(end, move.execution) : null;
  if (afterMoveMs !== null && end.verdict === 'healthy') return afterMoveMs;
  return outage.gap ? measureSoFar(outage.gap, atMs) : null;
};

/** @param end its verdict is null if the validator was retired. */
const describeOutageEnd = (end: OutageEnd): { headline: string; lines: string[] } => {
  const { config, verdict, outage, lease, atMs } = end;
  const name = nameWithChain(config);
  const downMs = getDowntimeMs(end);
  if (verdict === null) return { headline: `${name} is no longer watched`, lines: [] };
  if (verdict === 'inactive') {
    const after = downMs === null ? '' : `, after ${formatDuration(downMs)} of downtime`;
    const lines = [`It does not sign${after}, and a failover would not help.`];
    return { headline: `${name} is outside the active set`, lines };
  }
  if (verdict !== 'healthy') {
    return { headline: `${name} is now ${verdict}`, lines: ['A new alert replaces this one.'] };
  }
  const lasted = formatDuration(atMs - outage.beganMs);
  if (outage.sinceMs === null && !outage.gap) {
    const lines = [`Baton could not see it for ${lasted}.`];
    return { headline: `${name} can be observed again`, lines };
  }
  const length = downMs === null ? `The incident lasted ${lasted}.` : formatDowntime(downMs);
  const lines = [length, ...(lease ? [formatWhoMaySign(end)] : [])];
  return { headline: `${name} signs again`, lines };
};

export const buildOutageResolution = (end: OutageEnd, page: string): Notice => {
  const { headline, lines } = describeOutageEnd(end);
  return {
    kind: 'trouble',
    page,
    stage: outageStages.failing,
    over: true,
    validator: end.config.id,
    scope: getScope(end.config),
    subject: `Baton: ${end.verdict === 'healthy' ? 'resolved, ' : ''}${headline}`,
    message: [`${headline}.`, ...lines].join('\n'),
  };
};
