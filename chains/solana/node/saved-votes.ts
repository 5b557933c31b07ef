import { verify } from 'node:crypto';
import { existsSync, readFileSync, renameSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { logUnlessMissing } from '../../../adapters/os/failure-log.ts';
import { toPublicKey } from '../../../adapters/os/ed25519.ts';
import { replaceForUser } from '../../../adapters/os/users-file.ts';
import { fromBase58 } from '../../shared/keys/base58.ts';
import type { SolanaConsensus } from '../protocol/node-rpc.ts';

/**
 * A validator's record of its own votes: the tower, or under Alpenglow the vote history. Agave
 * writes it before sending each vote, signed with the identity. The layout is a 4-byte version, a
 * 64-byte signature, an 8-byte length, and the data, which begins with the identity.
 */

/** A tower is about 2 KB. A vote history grows while the cluster finalizes nothing. */
export const formats = {
  tower: { name: 'tower', prefix: 'tower-1_9', version: 1, maxBytes: 16_384 },
  alpenglow: { name: 'vote history', prefix: 'vote_history', version: 0, maxBytes: 16_000_000 },
} as const;
export const consensusKinds = ['tower', 'alpenglow'] as const;
const headerBytes = 4 + 64 + 8;

export const votesFile = (ledger: string, identity: string, consensus: SolanaConsensus): string =>
  join(ledger, `${formats[consensus].prefix}-${identity}.bin`);

/** Exists from a hand-over until the next activation: the ledger has the validator's own votes. */
export const getCarriedMarker = (stateDir: string): string => join(stateDir, 'carried-votes');

/** True if this identity signed these bytes. They may still be stale. */
export const isValidVotesFile = (
  bytes: Buffer,
  identity: string,
  consensus: SolanaConsensus,
): boolean => {
  const { version, maxBytes } = formats[consensus];
  if (
    bytes.length > maxBytes ||
    bytes.length < headerBytes + 32 ||
    bytes.readUInt32LE(0) !== version
  ) {
    return false;
  }
  const data = bytes.subarray(headerBytes);
  if (bytes.readBigUInt64LE(68) !== BigInt(data.length)) return false;
  const key = fromBase58(identity);
  return (
    key.length === 32 &&
    data.subarray(0, 32).equals(key) &&
    verify(null, data, toPublicKey(key), bytes.subarray(4, 68))
  );
};

/** Returns null if there is no valid file. */
export const readVotes = (
  ledger: string,
  identity: string,
  consensus: SolanaConsensus,
): Buffer | null => {
  try {
    const file = votesFile(ledger, identity, consensus);
    if (statSync(file).size > formats[consensus].maxBytes) return null;
    const bytes = readFileSync(file);
    return isValidVotesFile(bytes, identity, consensus) ? bytes : null;
  } catch (error) {
    logUnlessMissing('Reading the saved votes', error);
    return null;
  }
};

/** Once there is a vote history, agave stops updating the tower. */
export const readLatestVotes = (ledger: string, identity: string): Buffer | null =>
  readVotes(
    ledger,
    identity,
    existsSync(votesFile(ledger, identity, 'alpenglow')) ? 'alpenglow' : 'tower',
  );

const listVoteFiles = (ledger: string, identity: string): string[] =>
  consensusKinds
    .map((consensus) => votesFile(ledger, identity, consensus))
    .filter((file) => existsSync(file));

export const hasVotes = (ledger: string, identity: string): boolean =>
  listVoteFiles(ledger, identity).length > 0;

/** A cheap fingerprint that changes with each vote, regardless of the file's size. */
export const getVotesStamp = (ledger: string, identity: string): string =>
  listVoteFiles(ledger, identity)
    .map((file) => statSync(file))
    .map(({ ino, size, mtimeMs }) => `${ino} ${size} ${mtimeMs}`)
    .join();

/** Writes the votes where the validator reads them, owned by its user. Durable on return. */
export const writeVotes = (
  ledger: string,
  identity: string,
  bytes: Buffer,
  consensus: SolanaConsensus,
): void => {
  const { uid, gid } = statSync(ledger);
  replaceForUser(votesFile(ledger, identity, consensus), bytes, { uid, gid, mode: 0o600 });
};

/**
 * Files from an earlier term lack the votes that other nodes have cast since. They are kept for
 * operators to inspect.
 */
export const archiveVotes = (ledger: string, identity: string): void => {
  for (const file of listVoteFiles(ledger, identity)) renameSync(file, `${file}.old`);
};
