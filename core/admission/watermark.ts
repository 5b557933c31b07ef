import { BatonError } from '../errors.ts';
import type { Arbiter } from '../safety/arbiter.ts';
import type { Lease } from '../safety/lease.ts';
import { covers, formatDuty, maxWatermark, type Watermark } from '../safety/watermark.ts';
import type { KeyPlan } from './plan.ts';

/**
 * A key that joins an enrolled validator has signed before. The starting watermark (`floor`) must
 * cover those duties.
 */

/** Ignores watermarks of another kind of chain. */
export const maxOfKind = (
  kind: Watermark['kind'],
  watermarks: readonly (Watermark | null | undefined)[],
): Watermark | null => {
  let result: Watermark | null = null;
  for (const watermark of watermarks) {
    if (watermark?.kind === kind) result = maxWatermark(result, watermark);
  }
  return result;
};

export interface PastDuties {
  /** What former owners of the keys may have signed. */
  readonly signedBefore: readonly Watermark[];
  /** The head of the chain plus a margin, if the validator gets a key that is new to it. */
  readonly floor?: Watermark | undefined;
  /** The chain has confirmed that the new keys are silent. */
  readonly isSilent: boolean;
}

type JoiningKey = Pick<KeyPlan, 'config' | 'mustBeSilent'> &
  Record<'vault' | 'staged', { readonly watermark?: Watermark | undefined } | undefined>;

/** @returns what the keys are known to have signed, and the watermark to start from. */
export const planWatermark = (
  kind: Watermark['kind'],
  { config, vault, staged, mustBeSilent }: JoiningKey,
  history: PastDuties,
): { recorded: Watermark | null; floor: Watermark | null } => {
  // The starting watermark already covers the imported state of a key that the validator has,
  // unless operators lowered it on purpose.
  const imported = (staged ?? mustBeSilent) ? vault?.watermark : undefined;
  const recorded = maxOfKind(kind, [imported, ...history.signedBefore]);
  // All keys share the lease's watermark, so the margin would cost the others duties at the next move.
  if (config.custody === 'release' && history.isSilent) return { recorded, floor: recorded };
  return { recorded, floor: maxOfKind(kind, [recorded, history.floor]) };
};

/** @throws BatonError StillInUse if the watermark is too low, but a failover is under way. */
export const needsRaise = (id: string, lease: Lease, floor: Watermark): boolean => {
  const current = lease.watermark;
  // A watermark of another kind of chain already blocks every release.
  if (current && (current.kind !== floor.kind || covers(current, floor))) return false;
  if (lease.phase !== 'HELD') {
    throw new BatonError(
      'StillInUse',
      `the lease of ${id} is ${lease.phase}, so its starting watermark cannot be raised for the new key`,
      { fix: `Run the same command again when the failover has ended: baton status ${id}` },
    );
  }
  return true;
};

/** Only a signature advances an open lane, so one that is behind the key's history is refused. */
export const requireUsableLane = (
  id: string,
  lane: Pick<Arbiter, 'phase' | 'watermark'>,
  recorded: Watermark | null,
  part: (watermark: Watermark) => Watermark,
): void => {
  const fix = `Close the arbiter, and enrol the keys under another id: baton gate close ${id}`;
  if (lane.phase === 'closed') {
    throw new BatonError('ArbiterClosed', `the arbiter of ${id} is closed for this key`, { fix });
  }
  if (recorded && !covers(lane.watermark, part(recorded))) {
    throw new BatonError(
      'WatermarkUnknown',
      `the new key of ${id} has signed up to ${formatDuty(recorded)}, which is above its arbiter`,
      { fix },
    );
  }
};
