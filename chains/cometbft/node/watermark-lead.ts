import { maxLeadOverHead } from '../../../core/failover/far-watermark.ts';
import { dutiesRefused, type Distress } from '../../../core/guard/distress.ts';
import { elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';
import { getHeight, type Watermark } from '../../../core/safety/watermark.ts';
import type { Health } from '../../interface/node/driver.ts';

/** A signer votes on the block after the head, and a rollback takes back a few more. */
const maxOwnLead = 5;
/** A node that has fallen behind still calls itself synced. */
const minBlockedMs = 30_000;

interface Watermarks {
  /** The signer's own. */
  readonly last: Watermark | null;
  /** The term's starting watermark, or the arbiter's. It is normal to wait a while for this one. */
  readonly given: Watermark | null;
}

/** Notices that the chain is below the watermark, as it is when its heights have restarted. */
export class WatermarkLead {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #sinceMs: MonotonicMs | null = null;

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  check({ synced, height }: Health, watermarks: Watermarks): Distress | null {
    const last = watermarks.last ? getHeight(watermarks.last) : 0;
    const given = watermarks.given ? getHeight(watermarks.given) : 0;
    const blockedUntil = Math.max(last, given);
    const maxLead = last > given ? maxOwnLead : maxLeadOverHead;
    // A node without blocks reports 0, and its chain may begin at any height.
    if (!synced || !height || blockedUntil <= height + maxLead) {
      this.#sinceMs = null;
      return null;
    }
    this.#sinceMs ??= this.#clock.monotonicMs();
    if (elapsedMs(this.#sinceMs, this.#clock.monotonicMs()) < minBlockedMs) return null;
    return dutiesRefused(`its node's chain is below the watermark, height ${blockedUntil}`);
  }
}
