import { verify } from 'node:crypto';
import { existsSync, readFileSync, renameSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { publicKeyOf } from '../../adapters/os/ed25519.ts';
import { replaceForUser } from '../../adapters/os/users-file.ts';
import { fromBase58 } from '../base58.ts';

/**
 * What a validator remembers of its own votes: the tower, or under Alpenglow the vote history.
 * Agave writes it before each vote leaves, signed with the identity: 4 bytes version, 64 bytes
 * signature, 8 bytes length, and the data, which begins with the identity.
 */

/** A tower has about 2 KB. A vote history grows while the cluster finalises nothing. */
export const formats = {
  tower: { name: 'tower', prefix: 'tower-1_9', version: 1, maxBytes: 16_384 },
  alpenglow: { name: 'vote history', prefix: 'vote_history', version: 0, maxBytes: 16_000_000 },
} as const;
export type SolanaConsensus = keyof typeof formats;
const both = ['tower', 'alpenglow'] as const;
const headBytes = 4 + 64 + 8;

export const votesFile = (ledger: string, identity: string, consensus: SolanaConsensus): string =>
  join(ledger, `${formats[consensus].prefix}-${identity}.bin`);

/** True when the holder of this identity signed these bytes. It does not tell how old they are. */
export const areVotes = (bytes: Buffer, identity: string, consensus: SolanaConsensus): boolean => {
  const { version, maxBytes } = formats[consensus];
  if (
    bytes.length > maxBytes ||
    bytes.length < headBytes + 32 ||
    bytes.readUInt32LE(0) !== version
  ) {
    return false;
  }
  const data = bytes.subarray(headBytes);
  if (bytes.readBigUInt64LE(68) !== BigInt(data.length)) return false;
  const key = fromBase58(identity);
  return (
    key.length === 32 &&
    data.subarray(0, 32).equals(key) &&
    verify(null, data, publicKeyOf(key), bytes.subarray(4, 68))
  );
};

/** Null when there is no file that holds. */
export const readVotes = (
  ledger: string,
  identity: string,
  consensus: SolanaConsensus,
): Buffer | null => {
  try {
    const file = votesFile(ledger, identity, consensus);
    if (statSync(file).size > formats[consensus].maxBytes) return null;
    const bytes = readFileSync(file);
    return areVotes(bytes, identity, consensus) ? bytes : null;
  } catch {
    return null;
  }
};

/** Once there is a vote history, agave leaves the tower as it is. */
export const newestVotes = (ledger: string, identity: string): Buffer | null =>
  readVotes(
    ledger,
    identity,
    existsSync(votesFile(ledger, identity, 'alpenglow')) ? 'alpenglow' : 'tower',
  );

const filesIn = (ledger: string, identity: string): string[] =>
  both
    .map((consensus) => votesFile(ledger, identity, consensus))
    .filter((file) => existsSync(file));

export const hasVotes = (ledger: string, identity: string): boolean =>
  filesIn(ledger, identity).length > 0;

/** Changes with each vote, however large the file is. */
export const stampOf = (ledger: string, identity: string): string =>
  filesIn(ledger, identity)
    .map((file) => statSync(file))
    .map(({ ino, size, mtimeMs }) => `${ino} ${size} ${mtimeMs}`)
    .join();

/** Puts them where the validator looks, for the validator's user. Durable when it returns. */
export const writeVotes = (
  ledger: string,
  identity: string,
  bytes: Buffer,
  consensus: SolanaConsensus,
): void => {
  const { uid, gid } = statSync(ledger);
  replaceForUser(votesFile(ledger, identity, consensus), bytes, { uid, gid, mode: 0o600 });
};

/** Files of an earlier term lack the votes of other nodes since. They are kept for people. */
export const setAside = (ledger: string, identity: string): void => {
  for (const file of filesIn(ledger, identity)) renameSync(file, `${file}.old`);
};
