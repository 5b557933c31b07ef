import type { ChainReader } from './chain-reader.ts';
import { accountBytes, fromHex, readAccount, splitList } from './scale.ts';
import { queuedKeys } from './storage.ts';

/** The validators of the next session: each stash with its session keys, in hex without `0x`. */
export const readNextSession = (
  reader: ChainReader,
  hash: string,
): Promise<ReadonlyMap<string, string>> =>
  reader.endpoint.cache.once(`next session ${hash}`, async () => {
    const stored = await reader.readStorage(queuedKeys, hash);
    if (stored === null) throw new Error('the chain shows no next session');
    const bytes = fromHex(stored);
    // The runtime decides which keys a validator has, but all have the same.
    const offsets = splitList(bytes, (width) => width > accountBytes);
    return new Map(
      offsets.map((at, index) => [
        readAccount(bytes, at),
        bytes.toString('hex', at + accountBytes, offsets[index + 1]),
      ]),
    );
  });
