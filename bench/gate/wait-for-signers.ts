import { durationMs, type Clock } from '../../core/safety/time.ts';
import type { Cluster, Name } from './cluster.ts';

const timeoutMs = 90_000;
const pollMs = durationMs(100);

/**
 * Waits until each of these signers has signed above this height.
 * @throws Error if one has not within 90 s.
 */
export const waitForSigners = async (
  clock: Clock,
  { recorder }: Cluster,
  signers: readonly Name[],
  height: number,
): Promise<void> => {
  const isBack = (name: Name): boolean =>
    recorder.answers.some(
      (answer) => answer.name === name && answer.height > height && answer.signature !== null,
    );
  for (let waitedMs = 0; waitedMs < timeoutMs; waitedMs += pollMs) {
    if (signers.every(isBack)) return;
    await clock.sleep(pollMs);
  }
  throw new Error(
    `${signers.filter((name) => !isBack(name)).join(', ')} did not come back within ${timeoutMs / 1_000} s`,
  );
};
