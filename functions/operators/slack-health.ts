import { slackOutbox, type DeliveryHealth } from '../../adapters/aws/stores/outbox.ts';
import type { Deps } from '../middleware/deps.ts';

/**
 * Announce records whether the Slack app works, for the heartbeat. The relay cannot ask Slack
 * itself, because the app's secrets would let it forge approvals.
 */

/** Just below five runs of the schedule. */
const checkIntervalMs = 4.5 * 60_000;

export const isSlackWorking = ({ isFailing, verifiedMs }: DeliveryHealth, nowMs: number): boolean =>
  !isFailing && nowMs - verifiedMs < 2 * checkIntervalMs;

/** A refused token stays due, so it counts towards SlackFailing in every minute. */
export const checkSlackToken = async (
  { clock, slack, outbox, metrics }: Pick<Deps, 'clock' | 'slack' | 'outbox' | 'metrics'>,
  signal: AbortSignal,
): Promise<void> => {
  const { verifiedMs } = await outbox.readHealth(slackOutbox, signal);
  if (clock.epochMs() - verifiedMs < checkIntervalMs) return;
  if (await slack.checkToken(signal)) {
    await outbox.noteVerified(slackOutbox, clock.epochMs(), signal);
  } else if (slack.lastError !== undefined) {
    // Without an error from Slack, it is down or the app is still being set up.
    metrics.add('SlackRefused', 1);
  }
};
