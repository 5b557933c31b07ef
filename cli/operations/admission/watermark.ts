import { getDutyNumbering } from '../../../chains/registry.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { attemptId } from '../../../core/safety/ids.ts';
import { raiseWatermark } from '../../../core/safety/lease.ts';
import {
  covers,
  formatDuty,
  maxWatermark,
  type Watermark,
} from '../../../core/safety/watermark.ts';
import { randomHex } from '../../../adapters/os/clock.ts';
import { forEachLane, readLastLane } from '../arbiter-lanes.ts';
import type { Context } from '../context.ts';
import type { Admission } from './admit.ts';

/**
 * A key that joins an enrolled validator has signed before. The starting watermark (`floor`) must
 * cover those duties.
 */

/** Ignores watermarks of another kind of chain. */
export const highestWatermark = (
  config: ValidatorConfig,
  watermarks: readonly (Watermark | null | undefined)[],
): Watermark | null => {
  const { kind } = getDutyNumbering(config);
  let result: Watermark | null = null;
  for (const watermark of watermarks) {
    if (watermark?.kind === kind) result = maxWatermark(result, watermark);
  }
  return result;
};

const raiseLeaseWatermark = async (
  { lease: leases }: Context,
  { id }: ValidatorConfig,
  floor: Watermark,
): Promise<void> => {
  const lease = await leases.read(id);
  const current = lease?.watermark;
  // A watermark of another kind of chain already blocks every release.
  if (!lease || (current && (current.kind !== floor.kind || covers(current, floor)))) return;
  if (lease.phase !== 'HELD') {
    throw new BatonError(
      'StillInUse',
      `the lease of ${id} is ${lease.phase}, so its starting watermark cannot be raised for the new key`,
      { fix: `Run the same command again when the failover has ended: baton status ${id}` },
    );
  }
  const attempt = attemptId.parse(`raise-floor/${randomHex(8)}`);
  await leases.mustWrite(raiseWatermark(lease, { watermark: floor, attempt }));
};

/**
 * Opens an arbiter lane for each key that has none. Only a signature advances an open lane, so an
 * open lane that is behind the key's history is refused.
 */
const openLanes = async (
  { arbiter }: Context,
  config: ValidatorConfig,
  { recorded, floor }: { readonly recorded: Watermark | null; readonly floor: Watermark },
): Promise<void> => {
  const { id } = config;
  const attempt = attemptId.parse(`add-key/${randomHex(8)}`);
  const fix = `Close the arbiter, and enrol the keys under another id: baton gate close ${id}`;
  await forEachLane(config, async ({ lane, part }) => {
    const outcome = await arbiter.open({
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
    if (outcome.found.phase === 'closed') {
      throw new BatonError('ArbiterClosed', `the arbiter of ${id} is closed for this key`, { fix });
    }
    if (recorded && !covers(outcome.found.watermark, part(recorded))) {
      throw new BatonError(
        'WatermarkUnknown',
        `the new key of ${id} has signed up to ${formatDuty(recorded)}, which is above its arbiter`,
        { fix },
      );
    }
  });
};

export interface PastDuties {
  /** What former owners of the keys may have signed. */
  readonly signedBefore: readonly Watermark[];
  /** The head of the chain plus a margin, if the validator gets a key that is new to it. */
  readonly floor?: Watermark | undefined;
  /** The chain has confirmed that the new keys are silent. */
  readonly isSilent: boolean;
}

export const raiseStartingWatermark = async (
  context: Context,
  { config, vault, staged, mustBeSilent }: Admission,
  history: PastDuties,
): Promise<void> => {
  // The starting watermark already covers the imported state of a key that the validator has,
  // unless operators lowered it on purpose.
  const imported = (staged ?? mustBeSilent) ? vault?.watermark : undefined;
  const recorded = highestWatermark(config, [imported, ...history.signedBefore]);
  const floor = highestWatermark(config, [recorded, history.floor]);
  if (config.custody === 'release') {
    // All keys share one watermark, so the margin would cost the other keys duties at the next
    // move.
    const needed = history.isSilent ? recorded : floor;
    if (needed) await raiseLeaseWatermark(context, config, needed);
    return;
  }
  if (!floor || !mustBeSilent) return;
  const stored = (await context.records.readConfig(config.id))?.config;
  if (stored && (await readLastLane(context, stored))?.phase === 'closed') {
    throw new BatonError('ArbiterClosed', `the arbiter of ${config.id} is closed`, {
      fix: 'Enrol the keys under another id: docs/advanced/active-active.md.',
    });
  }
  await openLanes(context, mustBeSilent, { recorded, floor });
};
