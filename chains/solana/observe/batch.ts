import type { Endpoint } from '../../shared/rpc/round-cache.ts';

/**
 * Public Solana endpoints allow about 40 calls of a method in ten seconds, so the validators of a
 * round combine theirs. Each joins a batch, awaits a shared request such as the head, and then reads
 * its result. The first to read closes the batch; a later validator starts another.
 */

interface Batch<T> {
  readonly keys: Set<string>;
  result?: Promise<T>;
}

/** @returns a function that loads the batch, once for all who joined it. */
export const joinBatch = async <T>(
  { cache }: Endpoint,
  { name, keys, maxKeys }: { name: string; keys: readonly string[]; maxKeys: number },
  load: (keys: readonly string[]) => Promise<T>,
): Promise<() => Promise<T>> => {
  const batches = await cache.once<Batch<T>[]>(`batches of ${name}`, async () => []);
  const last = batches.at(-1);
  const hasRoom = last && !last.result && last.keys.size + keys.length <= maxKeys;
  const batch: Batch<T> = hasRoom ? last : { keys: new Set() };
  if (!hasRoom) batches.push(batch);
  for (const key of keys) batch.keys.add(key);
  return () => (batch.result ??= load([...batch.keys]));
};

/** Whether fewer than `max` validators of this round have had their turn at a query. */
export const takeTurn = async (
  { cache }: Endpoint,
  name: string,
  max: number,
): Promise<boolean> => {
  const turns = await cache.once(`turns at ${name}`, async () => ({ taken: 0 }));
  turns.taken += 1;
  return turns.taken <= max;
};
