import * as z from 'zod';
import { elapsedMs, type Clock, type SteadyMs } from '../../core/safety/time.ts';
import { heightOf, type Watermark } from '../../core/safety/watermark.ts';
import type { Health } from '../driver.ts';
import { Horizon } from '../horizon.ts';
import type { getJson } from '../http.ts';
import { replyOf, syncInfo } from './reply.ts';

/** What the CometBFT node on this machine says of itself, and for how long it has been away. */

const status = replyOf({ sync_info: syncInfo });

/** How long the node may be away from the signer until the guard asks for help. */
const awayMs = 3_000;

/** A node without a block shows 0, and its chain may begin at any height. */
const headAt = (height: number): number => (height === 0 ? Infinity : height);

interface NodeOptions {
  readonly clock: Clock;
  readonly rpc: string;
  readonly ask: typeof getJson;
  readonly signed: () => Watermark | null;
}

export class NodeHealth {
  readonly horizon: Horizon;
  readonly #of: NodeOptions;
  #lastSeenMs: SteadyMs;

  constructor(of: NodeOptions) {
    this.#of = of;
    this.#lastSeenMs = of.clock.steadyMs();
    this.horizon = new Horizon({
      clock: of.clock,
      slack: 5,
      fastestMs: 100,
      passesWithoutBlocks: false,
      look: async (signal) =>
        headAt(status.parse(await of.ask(of.rpc, '/status', signal)).sync_info.latest_block_height),
      signed: () => {
        const mark = of.signed();
        return mark === null ? 0 : heightOf(mark);
      },
    });
  }

  /** @param connected whether the node listens to its signer now. */
  async look(connected: boolean, signal: AbortSignal): Promise<Health> {
    const { clock, rpc, ask } = this.#of;
    const now = clock.steadyMs();
    if (connected) this.#lastSeenMs = now;
    const away = elapsedMs(this.#lastSeenMs, now);
    try {
      const { sync_info: sync } = status.parse(await ask(rpc, '/status', signal));
      this.horizon.saw(headAt(sync.latest_block_height));
      const distress =
        away > awayMs
          ? `SignerNotDialled: the node has not listened for ${Math.round(away / 1_000)} s.`
          : null;
      return { synced: !sync.catching_up, height: sync.latest_block_height, distress };
    } catch (error) {
      // A node that dials the signer signs, whatever its RPC says: distress would count it as down.
      if (away > awayMs && (error instanceof z.ZodError || error instanceof SyntaxError)) {
        return {
          synced: false,
          height: null,
          distress:
            'NodeUnreadable: chain.rpc answers, but not with the /status of a CometBFT node.',
        };
      }
      return {
        synced: false,
        height: null,
        distress:
          away > awayMs
            ? `ValidatorDown: no answer from the node for ${Math.round(away / 1_000)} s.`
            : null,
      };
    }
  }
}
