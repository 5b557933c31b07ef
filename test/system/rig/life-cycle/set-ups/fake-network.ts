import { createSocket } from 'node:dgram';
import { join } from 'node:path';
import type { Pace } from '../../../../support/life-cycle/budgets.ts';
import { getHead, waitForBlock, type Timeline } from '../../hand-over/clients/timeline.ts';
import { chainAddress, nodeAddress, type NodeName } from '../../net.ts';
import { rigPace, type Witness } from '../set-up.ts';

/** Builds a fake chain from the duties that the fake clients on the machines send to it. */

const gossip = { address: chainAddress, port: 9_000 };
const loadMs = 10_000;
/** A duty that arrives later than this is missed. */
const maxDelayMs = 1_500;

export const getFakeClient = (installation: string): string => join(installation, 'fake-client');

export class FakeNetwork {
  readonly timeline: Timeline;
  readonly #received = new Map<number, NodeName[]>();
  readonly #included = new Set<number>();
  #height: number;

  /** @param addBlock builds the next block, with the duties of these nodes. */
  constructor(height: number, blockMs: number, addBlock: (signers: readonly NodeName[]) => void) {
    this.#height = height;
    this.timeline = { genesisMs: Date.now() - height * blockMs, blockMs, loadMs, gossip };
    createSocket('udp4', (message, { address }) => {
      const duty = Number(message.toString());
      const name = address === nodeAddress.amber ? 'amber' : 'birch';
      this.#received.set(duty, [...(this.#received.get(duty) ?? []), name]);
    }).bind(gossip);
    void this.#run(addBlock);
  }

  async #run(addBlock: (signers: readonly NodeName[]) => void): Promise<never> {
    const delayed = { ...this.timeline, genesisMs: this.timeline.genesisMs + maxDelayMs };
    for (;;) {
      await waitForBlock(delayed);
      const head = getHead(delayed);
      // Timers run before waiting datagrams are read.
      await new Promise(setImmediate);
      while (this.#height < head) {
        this.#height += 1;
        const signers = this.#received.get(this.#height) ?? [];
        if (signers.length > 0) this.#included.add(this.#height);
        // It has signed since the chain began.
        addBlock(this.#included.size === 0 ? ['amber'] : signers);
      }
    }
  }

  /** @returns the height that is this many blocks above the present one. */
  async waitForBlocks(count: number): Promise<number> {
    const height = getHead(this.timeline) + count;
    while (this.#height < height) await waitForBlock(this.timeline);
    return height;
  }

  getWitness(client: Pick<Pace, 'chain'>): Witness {
    const { blockMs } = this.timeline;
    return {
      meter: {
        pace: { ...rigPace, ...client, dutyMs: blockMs },
        countMissedMs: async () => {
          const [first = this.#height + 1] = this.#included;
          return (this.#height + 1 - first - this.#included.size) * blockMs;
        },
      },
      findSigners: async () => {
        const height = await this.waitForBlocks(1);
        return this.#included.has(height) ? (this.#received.get(height) ?? []) : [];
      },
      countConflicts: async () =>
        [...this.#received.values()].filter(({ length }) => length > 1).length,
    };
  }
}
