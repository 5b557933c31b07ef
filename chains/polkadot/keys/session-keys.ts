import type * as z from 'zod';
import { DistressError } from '../../../core/guard/distress.ts';
import { decodeText } from '../../../adapters/os/text-file.ts';
import type { RpcCall } from '../../shared/rpc/rpc.ts';
import { keyList, type PolkadotNode } from '../config.ts';
import { fetchStorage } from '../protocol/node-rpc.ts';
import {
  decodeAccounts,
  decodeAuthorities,
  decodeQueuedKeys,
  babeAuthorities,
  babeKeyOwner,
  queuedKeys,
  sessionValidators,
} from '../protocol/storage.ts';

/**
 * Validates the sealed keys of mode insert-key. The secrets are left to the node: its keystore may
 * add a password to each, and it never signs with one that does not match its public key.
 */

type SessionKey = z.infer<typeof keyList>['keys'][number];

/** @throws DistressError KeyInvalid unless the sealed key lists exactly `sessionKeys`. */
export const parseSessionKeys = (sealed: Buffer, sessionKeys: string): SessionKey[] => {
  let value: unknown;
  try {
    value = JSON.parse(decodeText(sealed));
  } catch {
    throw new DistressError('KeyInvalid', 'the key is not JSON');
  }
  const keys = keyList.safeParse(value).data?.keys;
  if (!keys)
    throw new DistressError(
      'KeyInvalid',
      'the key is not a list of entries with type, suri and public',
    );
  // The session keys are the concatenated public keys, in the order of the runtime.
  const publicKeys = keys.map((key) => key.public.slice(2));
  const unmatched = publicKeys.reduce((rest, key) => rest.replace(key, ''), sessionKeys);
  if (unmatched !== '0x' || publicKeys.join('').length !== sessionKeys.length - 2) {
    throw new DistressError(
      'KeyInvalid',
      "the keys are not the session keys of this validator. Seal the right keys, or correct chain.sessionKeys in the guard's file",
    );
  }
  return keys;
};

/**
 * The configuration names only the stash, so the chain decides who owns these keys. Keys that the
 * stash has replaced stay valid: they count for two more sessions, and the holder keeps them.
 * @throws DistressError KeyInvalid if the chain assigns them to another stash.
 */
export const requireOwnSessionKeys = async (
  call: RpcCall,
  { rpc: url, stash, sessionKeys }: PolkadotNode,
  keys: readonly SessionKey[],
  signal: AbortSignal,
): Promise<void> => {
  const babeKey = keys.find(({ type }) => type === 'babe')?.public;
  if (babeKey === undefined)
    throw new DistressError('KeyInvalid', 'the keys include none of type babe');
  const read = (key: string): Promise<string | null> => fetchStorage(call, { url, key }, signal);
  const [registered, queued, authorities, validators] = await Promise.all([
    read(babeKeyOwner(babeKey)),
    read(queuedKeys),
    read(babeAuthorities),
    read(sessionValidators),
  ]);
  if (queued === null || authorities === null || validators === null) {
    throw new Error('the node does not report the validators of the chain');
  }
  const active = decodeAccounts(validators)[decodeAuthorities(authorities).indexOf(babeKey)];
  const next = [...decodeQueuedKeys(queued)].find(([, joined]) => `0x${joined}` === sessionKeys);
  const other = [registered, next?.[0], active].find(
    (owner) => typeof owner === 'string' && owner !== stash,
  );
  if (other) {
    throw new DistressError(
      'KeyInvalid',
      `the sealed keys belong to the stash ${other}, not to ${stash}. Seal the keys of this validator`,
    );
  }
};
