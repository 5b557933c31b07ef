import { createSocket } from 'node:dgram';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

/** The fake clients have no peers. They agree on the chain's height by the clock and one file. */

export interface Timeline {
  readonly genesisMs: number;
  readonly blockMs?: number;
  /** How long a client takes to open its database. */
  readonly loadMs?: number;
  /** Where the clients also send their duties, each as a datagram. */
  readonly gossip?: { readonly address: string; readonly port: number };
  /** Polkadot: the keys that the stash registers, by height. */
  readonly setKeys?: Readonly<Record<number, { readonly all: string; readonly proof: string }>>;
}

export const timelineFile = '/opt/timeline.json';
export const blockMs = 100;

export const readTimeline = (): Timeline =>
  JSON.parse(readFileSync(timelineFile, 'utf8')) as Timeline;

export const getHead = (timeline = readTimeline()): number =>
  Math.floor((Date.now() - timeline.genesisMs) / (timeline.blockMs ?? blockMs));

export const waitForBlock = ({ genesisMs, blockMs: lengthMs = blockMs }: Timeline): Promise<void> =>
  sleep(lengthMs - ((Date.now() - genesisMs) % lengthMs));

export const openDatabase = (): Promise<void> => sleep(readTimeline().loadMs ?? 0);

/** Calls `sign` in every block, and logs the duties that it returns. */
export const followChain = async (
  sign: (head: number) => Promise<readonly (string | number)[]>,
): Promise<never> => {
  const timeline = readTimeline();
  const { gossip } = timeline;
  const socket = createSocket('udp4');
  for (;;) {
    for (const duty of await sign(getHead())) {
      console.log(`signed ${duty}`);
      if (gossip) socket.send(String(duty), gossip.port, gossip.address);
    }
    await waitForBlock(timeline);
  }
};
