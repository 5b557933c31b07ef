import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { NotReadyError } from '../../../core/guard/distress.ts';
import { durationMs, type Clock } from '../../../core/safety/time.ts';
import type { Activation } from '../../interface/node/driver.ts';
import { LastStop } from '../../shared/node/last-stop.ts';
import { pollUntil, RestartWatermark } from '../../shared/node/node.ts';
import type { RpcCall } from '../../shared/rpc/rpc.ts';
import { fetchFinalizedHeader, fetchHeader } from '../protocol/node-rpc.ts';
import { followsChain } from './node-status.ts';

const tickMs = durationMs(100);
const maxWaitMs = 30_000;
/** One minute of blocks: what a node may have voted for beyond the head that it last showed. */
const marginBlocks = 10;
export const slotMs = 6_000;

export type Resumption = Pick<Activation, 'floor' | 'isResumed' | 'term'>;

/**
 * A node that is killed may lose its last finality vote, and would cast another in the same round.
 * So it votes again only once finality has passed all that it, or an earlier holder, may have voted
 * for.
 */
export class FinalityWait {
  readonly #call: RpcCall;
  readonly #clock: Clock;
  #watermark = new RestartWatermark(marginBlocks);
  readonly lastStop: LastStop;
  /** The node has stopped with its keys under this guard. */
  #hasStopped = false;

  constructor(call: RpcCall, clock: Clock, stateDir: string | null) {
    this.#call = call;
    this.#clock = clock;
    this.lastStop = new LastStop({ clock, stateDir, minBlockMs: slotMs });
  }

  /** Call it after the verified stop of a node that had its keys. */
  onStopped(): void {
    this.#hasStopped = true;
    this.#watermark = new RestartWatermark(marginBlocks);
    this.lastStop.record();
  }

  mayHaveLostVotes({ isResumed }: Resumption): boolean {
    return isResumed === true || this.#hasStopped;
  }

  async readHead(url: string, signal: AbortSignal): Promise<number> {
    if (!(await followsChain(this.#call, url, signal))) {
      throw new NotReadyError(null, 'the node does not know the head of the chain yet');
    }
    return (await fetchHeader(this.#call, { url }, signal)).number;
  }

  /** @throws Error if it takes longer than an action may. The next attempt waits for the same block. */
  async wait(
    activation: Resumption,
    { url, requireOpening }: { readonly url: string; readonly requireOpening: () => void },
    signal: AbortSignal,
  ): Promise<void> {
    const floor = await this.#watermark.resolve(
      { ...activation, isResumed: this.mayHaveLostVotes(activation) },
      async () => this.lastStop.head ?? this.readHead(url, signal),
    );
    let finalized = { number: 0 };
    const passed = await pollUntil(
      { clock: this.#clock, timeoutMs: maxWaitMs, signal, intervalMs: tickMs },
      async () => {
        requireOpening();
        finalized = await fetchFinalizedHeader(this.#call, url, signal).catch(
          logAndReturn('Reading the finalized head', finalized),
        );
        return finalized.number > floor;
      },
    );
    if (passed) return;
    throw new NotReadyError(null, `finality has not passed ${floor}: it is at ${finalized.number}`);
  }
}
