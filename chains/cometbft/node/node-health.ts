import * as z from 'zod';
import { logFailure } from '../../../adapters/os/failure-log.ts';
import { formatAddress, type Distress } from '../../../core/guard/distress.ts';
import { elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';
import { getHeight, type Watermark } from '../../../core/safety/watermark.ts';
import type { Health } from '../../interface/node/driver.ts';
import { Horizon } from '../../shared/signer/horizon.ts';
import type { getJson } from '../../shared/rpc/http.ts';
import { rpcReply, syncInfo } from '../protocol/reply.ts';

/** The local CometBFT node's status, and how long it has been disconnected from the signer. */

const status = rpcReply({
  sync_info: syncInfo,
  node_info: z.object({ network: z.string() }).optional().catch(undefined),
});

/** How long the node may be disconnected before the guard reports `distress`. */
const maxDisconnectedMs = 3_000;

/** A node without blocks reports 0, and its chain may begin at any height. */
const toHorizonHead = (height: number): number => (height === 0 ? Infinity : height);

interface NodeHealthOptions {
  readonly clock: Clock;
  readonly rpc: string;
  readonly chainId: string;
  readonly fetchJson: typeof getJson;
  readonly signed: () => Watermark | null;
}

export class NodeHealth {
  readonly horizon: Horizon;
  readonly #options: NodeHealthOptions;
  #lastSeenMs: MonotonicMs;
  #requestedChainId: string | undefined;

  constructor(options: NodeHealthOptions) {
    this.#options = options;
    this.#lastSeenMs = options.clock.monotonicMs();
    this.horizon = new Horizon({
      clock: options.clock,
      slack: 5,
      minBlockMs: 100,
      passesWithoutBlocks: false,
      readHead: async (signal) =>
        toHorizonHead(
          status.parse(await options.fetchJson(options.rpc, '/status', signal)).sync_info
            .latest_block_height,
        ),
      signed: () => {
        const watermark = options.signed();
        return watermark === null ? 0 : getHeight(watermark);
      },
    });
  }

  /** @returns whether the node has requested a duty of the guard's chain. */
  recordRequest(chainId: string): boolean {
    this.#requestedChainId = chainId;
    return chainId === this.#options.chainId;
  }

  #checkChain(network: string | undefined): Health | null {
    const { rpc, chainId } = this.#options;
    if (network === undefined || network === chainId) return null;
    const message = `the node at ${formatAddress(rpc)} (chain.rpc) is on ${network.slice(0, 50)}, but chain.chainId is ${chainId}.`;
    return { synced: false, height: null, distress: { code: 'WrongChain', message } };
  }

  /** @param connected whether the node is connected to its signer now. */
  async check(connected: boolean, signal: AbortSignal): Promise<Health> {
    const { clock, rpc, fetchJson } = this.#options;
    const address = `${formatAddress(rpc)} (chain.rpc)`;
    const now = clock.monotonicMs();
    if (connected) this.#lastSeenMs = now;
    else this.#requestedChainId = undefined;
    const refused = this.#checkChain(this.#requestedChainId);
    if (refused) return refused;
    const disconnectedMs = elapsedMs(this.#lastSeenMs, now);
    try {
      const { sync_info: sync, node_info: info } = status.parse(
        await fetchJson(rpc, '/status', signal),
      );
      const wrongChain = this.#checkChain(info?.network);
      if (wrongChain) return wrongChain;
      this.horizon.recordHead(toHorizonHead(sync.latest_block_height));
      const distress: Distress | null =
        disconnectedMs > maxDisconnectedMs
          ? {
              code: 'SignerNotDialled',
              message: `the node has not listened on its signer socket for ${Math.round(disconnectedMs / 1_000)} s. Check priv_validator_laddr in its config.toml, and restart the node after a change.`,
            }
          : null;
      return { synced: !sync.catching_up, height: sync.latest_block_height, distress };
    } catch (error) {
      logFailure(`Reading the node's status at ${address}`, error);
      // A connected node signs even if its RPC fails, and `distress` would count it as down.
      if (
        disconnectedMs > maxDisconnectedMs &&
        (error instanceof z.ZodError || error instanceof SyntaxError)
      ) {
        return {
          synced: false,
          height: null,
          distress: {
            code: 'NodeUnreadable',
            message: `${address} responds, but not with the /status of a CometBFT node.`,
          },
        };
      }
      return {
        synced: false,
        height: null,
        distress:
          disconnectedMs > maxDisconnectedMs
            ? {
                code: 'ValidatorDown',
                message: `the node has not responded at ${address} for ${Math.round(disconnectedMs / 1_000)} s.`,
              }
            : null,
      };
    }
  }
}
