import type { ChainReader } from './chain-reader.ts';
import { decodeQueuedKeys, queuedKeys } from '../protocol/storage.ts';

/** The validators of the next session: each stash with its session keys, in hex without `0x`. */
export const readNextSession = (
  reader: ChainReader,
  hash: string,
): Promise<ReadonlyMap<string, string>> =>
  reader.endpoint.cache.once(`next session ${hash}`, async () =>
    decodeQueuedKeys(await reader.readStorage(queuedKeys, hash)),
  );
