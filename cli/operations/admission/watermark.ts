import {
  hasKeySet,
  listNamedKeys,
  narrowToKeys,
  toChainKeys,
} from '../../../core/admission/keys.ts';
import {
  needsRaise,
  planWatermark,
  requireUsableLane,
  type PastDuties,
} from '../../../core/admission/watermark.ts';
import { RoundCache } from '../../../chains/queries/index.ts';
import { getDutyNumbering } from '../../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { getQueryMs } from '../../../core/config/vantage.ts';
import { BatonError } from '../../../core/errors.ts';
import { attemptId } from '../../../core/safety/ids.ts';
import { raiseWatermark } from '../../../core/safety/lease.ts';
import { getLastCoveredHeight, maxOfKind, type Watermark } from '../../../core/safety/watermark.ts';
import { randomHex } from '../../../adapters/os/clock.ts';
import { forEachLane, raiseLane, readLastLane } from '../arbiter-lanes.ts';
import type { Context } from '../context.ts';
import { checkEpochSilence } from './epoch-silence.ts';
import type { Admission } from './admit.ts';

export const highestWatermark = (
  config: ValidatorConfig,
  watermarks: readonly (Watermark | null | undefined)[],
): Watermark | null => maxOfKind(getDutyNumbering(config).kind, watermarks);

export type CheckWatermark = (watermark: Watermark) => Promise<void>;

const raiseLeaseWatermark = async (
  { lease: leases }: Context,
  { id }: ValidatorConfig,
  floor: Watermark,
  check: CheckWatermark | undefined,
): Promise<void> => {
  const lease = await leases.read(id);
  if (!lease || !needsRaise(id, lease, floor)) return;
  await check?.(floor);
  const attempt = attemptId.parse(`raise-floor/${randomHex(8)}`);
  await leases.mustWrite(raiseWatermark(lease, { watermark: floor, attempt }));
};

interface LaneWatermarks {
  readonly recorded: Watermark | null;
  readonly floor: Watermark;
  readonly head: number | undefined;
}

/** Opens the lanes of a new key, and raises those of a key that returns. */
const prepareLanes = async (
  context: Context,
  config: ValidatorConfig,
  { recorded, floor, head = 0 }: LaneWatermarks,
): Promise<void> => {
  // A single key takes over the lane in which the old key still signs. A margin would cost that key
  // duties, and a watermark above the head could halt the chain for good.
  const isShared = !hasKeySet(config);
  const isAhead = recorded && getLastCoveredHeight(recorded, getDutyNumbering(config)) > head;
  const raised = isShared ? recorded : floor;
  const { id } = config;
  const attempt = attemptId.parse(`add-key/${randomHex(8)}`);
  await forEachLane(config, async ({ lane, part }) => {
    const outcome = await context.arbiter.open({
      validator: id,
      lane,
      startingWatermark: part(floor),
      attempt,
    });
    if (outcome.outcome === 'done') return;
    if (outcome.outcome === 'unknown' || !outcome.found) {
      throw new BatonError('LeaseUnreachable', `no response from the arbiter of ${id}`, {
        cause: 'cause' in outcome ? outcome.cause : undefined,
        fix: 'Run the same command again.',
      });
    }
    requireUsableLane(id, outcome.found, isShared && isAhead ? recorded : null, part);
    if (raised) await raiseLane(context, config, { lane, floor: part(raised) });
  });
};

/**
 * Reads only, so that it can refuse before the keys are taken from their present owner.
 * @throws BatonError ArbiterClosed.
 */
export const requireOpenLanes = async (
  context: Context,
  { config, mustBeSilent }: Admission,
): Promise<void> => {
  const { id, custody } = config;
  const stored = custody === 'gate' && (await context.records.readConfig(id))?.config;
  if (!stored || !mustBeSilent) return;
  if ((await readLastLane(context, stored))?.phase === 'closed') {
    throw new BatonError('ArbiterClosed', `the arbiter of ${id} is closed`, {
      fix: 'Enrol the keys under another id: docs/advanced.md#leave-active-active.',
    });
  }
  await forEachLane(mustBeSilent, async ({ lane, part }) => {
    const found = await context.arbiter.read(id, undefined, lane);
    if (found) requireUsableLane(id, found, null, part);
  });
};

/** A key that is not active has had no duty, so only the others must have missed theirs. */
const areActiveKeysSilent = async (
  context: Context,
  { mustBeSilent: joining }: Admission,
): Promise<boolean> => {
  if (!joining || !hasKeySet(joining)) return false;
  const signal = context.clock.timeout(getQueryMs(joining));
  const found = await context.chains.findActiveKeys?.(
    joining,
    listNamedKeys(joining.chain),
    signal,
  );
  if (!found) return false;
  if (found.size === 0) return true;
  const active = narrowToKeys(joining, toChainKeys(joining, [...found]));
  return (await checkEpochSilence(context, active, new RoundCache())).state === 'stopped';
};

/** @param check may refuse a watermark that is about to be written. */
export const raiseStartingWatermark = async (
  context: Context,
  admission: Admission,
  history: PastDuties,
  check?: CheckWatermark,
): Promise<void> => {
  const { config, mustBeSilent } = admission;
  const isSilent = history.isSilent || (await areActiveKeysSilent(context, admission));
  const duty = getDutyNumbering(config);
  const { recorded, floor } = planWatermark(duty, admission, { ...history, isSilent });
  if (!floor) return;
  if (config.custody === 'release') return raiseLeaseWatermark(context, config, floor, check);
  if (!mustBeSilent) return;
  await requireOpenLanes(context, admission);
  await check?.(floor);
  await prepareLanes(context, mustBeSilent, { recorded, floor, head: history.start?.head });
};
