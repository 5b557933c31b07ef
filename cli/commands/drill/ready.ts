import { validatorId } from '../../../core/safety/ids.ts';
import { elapsedMs } from '../../../core/safety/time.ts';
import type { Cloud } from '../../../local/cloud.ts';
import { until } from '../../../local/until.ts';
import type { Context } from '../../operations/context.ts';
import type { ChainView } from '../../operations/sandbox/chain.ts';
import { ids, validator } from '../../operations/sandbox/enrol.ts';

/** What must hold before a fault is injected. Each wait throws DrillFailed after a minute. */

type Reader = Pick<Context, 'clock' | 'records'>;

const timeoutMs = 60_000;
const id = validatorId.parse(validator);

export const untilSigned = async (clock: Context['clock'], chain: ChainView): Promise<void> => {
  const head = await chain.head();
  await until(clock, timeoutMs, 'the first signature', () => chain.firstSignedAbove(head));
};

/** amber reports that it signs, and birch that it is synced. */
export const untilStandbyReady = ({ clock, records }: Reader): Promise<unknown> =>
  until(
    clock,
    timeoutMs,
    'a ready standby',
    async () =>
      (await records.readReport(id, ids.birch))?.synced === true &&
      (await records.readReport(id, ids.amber))?.signing === true,
  );

export const untilWatched = ({ clock, records }: Reader, rounds = 3): Promise<unknown> =>
  until(
    clock,
    timeoutMs,
    'a probe of the chain',
    async () => ((await records.readWatcher('home'))?.round ?? 0) >= rounds,
  );

/**
 * amber signs and no execution runs, for at least `steadyMs`. On a busy machine the table can stall
 * for longer than the drill's short lease. The holder then stops for a moment, and Watch may start a
 * failover, which it later withdraws.
 */
export const untilSteady = async (
  { clock, records }: Reader,
  { states }: Pick<Cloud, 'states'>,
  steadyMs = 0,
): Promise<void> => {
  let sinceMs = clock.monotonicMs();
  await until(clock, timeoutMs, 'a steady holder', async () => {
    const report = await records.readReport(id, ids.amber);
    const isMoving = states.executions().some(({ status }) => status === 'RUNNING');
    const isSteady = report?.signing === true && !isMoving;
    if (!isSteady) sinceMs = clock.monotonicMs();
    return isSteady && elapsedMs(sinceMs, clock.monotonicMs()) >= steadyMs;
  });
};
