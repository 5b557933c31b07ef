import { setMaxListeners } from 'node:events';
import type { ValidatorSnapshot } from '../../core/problems/snapshot.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { durationMs } from '../../core/safety/time.ts';
import { buildValidatorStatus, type ValidatorStatus } from '../../core/view/status.ts';
import { maxWatchShards, readSnapshots } from '../../functions/queries/snapshot.ts';
import { withBatchedReads } from './batched-reads.ts';
import type { Context } from './context.ts';

const readMs = durationMs(60_000);
const concurrency = 500;

/**
 * Reads what `baton status` shows, for the commands that must agree with it.
 * @throws BatonError LeaseUnreachable if the breaker cannot be read.
 */
export const readStatusSnapshots = (
  context: Context,
  validators: readonly ValidatorId[],
): ReturnType<typeof readSnapshots> => {
  const sources = validators.length > 1 ? withBatchedReads(context) : context;
  const signal = context.clock.timeout(readMs);
  setMaxListeners(0, signal);
  return readSnapshots(
    { ...sources, watchShards: maxWatchShards },
    { validators, concurrency },
    signal,
  );
};

/** @throws BatonError as `readStatusSnapshots`. */
export const readValidatorStatus = async (
  context: Context,
  validator: ValidatorId,
): Promise<ValidatorStatus> => {
  const { all } = await readStatusSnapshots(context, [validator]);
  return buildValidatorStatus(all[0] as ValidatorSnapshot);
};
