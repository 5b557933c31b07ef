import { readFileSync } from 'node:fs';

/** The fake clients have no peers. They agree on the chain's height by the clock and one file. */

export interface Timeline {
  readonly genesisMs: number;
  /** Polkadot: the block in which the stash registers birch's keys. */
  readonly setKeysAt?: number;
}

export const timelineFile = '/opt/timeline.json';
export const blockMs = 100;

export const readTimeline = (): Timeline =>
  JSON.parse(readFileSync(timelineFile, 'utf8')) as Timeline;

export const getHead = ({ genesisMs } = readTimeline()): number =>
  Math.floor((Date.now() - genesisMs) / blockMs);

/** Calls `sign` in every block, and logs the duties that it returns. */
export const followChain = async (
  sign: (head: number) => Promise<readonly (string | number)[]>,
): Promise<never> => {
  for (;;) {
    for (const duty of await sign(getHead())) console.log(`signed ${duty}`);
    await new Promise((resolve) => setTimeout(resolve, blockMs));
  }
};
