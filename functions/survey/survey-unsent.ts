import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import { buildFreezeAlert } from '../../core/alerts/freeze-notice.ts';
import { isAnnounced } from '../../core/approvals/joined.ts';
import { isOperatorStop, type Frozen } from '../../core/failover/limits/breaker.ts';
import { firstSenderMs, problemKinds } from '../../core/problems/kinds.ts';
import { sendDeferredAlerts, type DeferDeps } from '../alerts/deferred-alerts.ts';
import { buildRequestAlert, findRequestAddress, isRequestSent } from '../alerts/request-alert.ts';
import { sendAlert } from '../alerts/send-alert.ts';
import type { Deps } from '../middleware/deps.ts';
import { readStatusLine } from '../queries/snapshot.ts';
import type { Surveyed } from './survey-problems.ts';
import { maxConcurrentValidators } from './survey-read.ts';

/** Sends the messages of other functions whose delivery the sender has not recorded. */

type UnsentDeps = DeferDeps & Pick<Deps, 'approvals' | 'lease'>;

const sendRequest = async (
  deps: UnsentDeps,
  { snapshot, status }: Surveyed,
  signal: AbortSignal,
): Promise<void> => {
  const { config, lease, open, atMs } = snapshot;
  const alert = status.problems
    .map(({ code }) => problemKinds[code].alert)
    .find((rule) => rule?.groupBy === 'request');
  if (!alert || !config || !lease || !open || !isAnnounced(open)) return;
  if (atMs - (open.createdAtMs ?? 0) < alert.afterMs) return;
  const address = await findRequestAddress(deps, { ...open, config, holder: lease.holder }, signal);
  if (await isRequestSent(deps, open, address, signal)) return;
  const [batch, statusLine] = await Promise.all([
    deps.approvals.readBatchRef(open.id, signal),
    readStatusLine(deps, open, signal),
  ]);
  const facts = { config, address, status: statusLine, nowMs: deps.clock.epochMs() };
  await sendAlert(deps, buildRequestAlert({ ...open, batch }, facts), signal);
};

/** The alarm TwoSignersSuspected reports the survey's own suspicions. */
const sendFreeze = async (
  deps: UnsentDeps,
  frozen: Frozen | null,
  signal: AbortSignal,
): Promise<void> => {
  for (const suspicion of frozen?.open ?? []) {
    const isOfWatch = suspicion.kind === 'slashed' && !isOperatorStop(suspicion);
    if (isOfWatch && deps.clock.epochMs() - suspicion.atMs >= firstSenderMs) {
      await sendAlert(deps, buildFreezeAlert(suspicion), signal);
    }
  }
};

interface Input {
  readonly surveyed: readonly Surveyed[];
  readonly frozen: Frozen | null;
  /** One shard sends what concerns the whole fleet. */
  readonly isFirstShard: boolean;
}

/** Never rejects. */
export const sendUnsent = async (
  deps: UnsentDeps,
  { surveyed, frozen, isFirstShard }: Input,
  signal: AbortSignal,
): Promise<void> => {
  await Promise.all([
    mapConcurrently(surveyed, maxConcurrentValidators, (entry) =>
      sendRequest(deps, entry, signal).catch(
        logAndReturn(`Sending the request of ${entry.snapshot.validator}`, undefined),
      ),
    ),
    isFirstShard && sendFreeze(deps, frozen, signal),
    isFirstShard &&
      sendDeferredAlerts(deps, signal).catch(logAndReturn('Sending deferred alerts', undefined)),
  ]);
};
