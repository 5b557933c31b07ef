import { readFileSync, statSync, writeFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { randomPair } from '../../../test/system/chains/fakes/solana/pair.ts';
import { buildTower } from '../../../test/system/chains/fakes/solana/saved.ts';
import { parseKeys } from '../keys/keys.ts';
import {
  hasVotes,
  isValidVotesFile,
  readVotes,
  archiveVotes,
  votesFile,
  writeVotes,
} from './saved-votes.ts';

const identity = randomPair();
const other = randomPair();
const tower = buildTower(identity, 5);
let ledger = '';
beforeEach(() => {
  ledger = tempDirForTest('tower-');
});
const changed = (change: (bytes: Buffer) => void): Buffer => {
  const bytes = Buffer.from(tower);
  change(bytes);
  return bytes;
};

test('a tower that the identity signed is valid', () => {
  expect(isValidVotesFile(tower, identity.address, 'tower')).toBe(true);
});
test.each<[string, Buffer]>([
  ['of another identity', buildTower(other, 5)],
  [
    'with the signature of another',
    Buffer.concat([buildTower(other, 5).subarray(0, 68), tower.subarray(68)]),
  ],
  ['with another slot', changed((bytes) => bytes.writeUInt8(6, 108))],
  ['of another version', changed((bytes) => bytes.writeUInt32LE(0, 0))],
  ['with another length', changed((bytes) => bytes.writeUInt8(41, 68))],
  ['cut off', tower.subarray(0, 110)],
  ['without data', tower.subarray(0, 76)],
  ['with more behind it', Buffer.concat([tower, Buffer.alloc(1)])],
  ['too large', Buffer.concat([tower, Buffer.alloc(16_384)])],
  ['empty', Buffer.alloc(0)],
])('a tower %s is invalid', (_, bytes) => {
  expect(isValidVotesFile(bytes, identity.address, 'tower')).toBe(false);
  writeFileSync(votesFile(ledger, identity.address, 'tower'), bytes);
  expect(readVotes(ledger, identity.address, 'tower')).toBe(null);
});
test('a tower is written for its owner only, read back, and archived', () => {
  expect(readVotes(ledger, identity.address, 'tower')).toBe(null);
  archiveVotes(ledger, identity.address);
  writeVotes(ledger, identity.address, tower, 'tower');
  expect(statSync(votesFile(ledger, identity.address, 'tower')).mode & 0o777).toBe(0o600);
  expect(readVotes(ledger, identity.address, 'tower')).toEqual(tower);
  archiveVotes(ledger, identity.address);
  expect(hasVotes(ledger, identity.address)).toBe(false);
  expect(readFileSync(`${votesFile(ledger, identity.address, 'tower')}.old`)).toEqual(tower);
});

test('identity and voter may share a key or have one each, and are wiped when dropped', () => {
  const keys = parseKeys(Buffer.from(identity.text));
  expect([keys.identity, keys.identityText.toString(), keys.voterText.toString()]).toEqual([
    identity.address,
    identity.text,
    identity.text,
  ]);
  const two = parseKeys(Buffer.from(`{"identity":${identity.text},"voter":${other.text}}`));
  expect([two.identity, two.voterText.toString()]).toEqual([identity.address, other.text]);
  two.drop();
  expect([
    two.identityText.every((byte) => byte === 0),
    two.voterText.every((byte) => byte === 0),
  ]).toEqual([true, true]);
});

test('a link in the ledger does not make root write another file', () => {
  const other = join(ledger, 'of-root');
  writeFileSync(other, 'kept');
  symlinkSync(other, `${votesFile(ledger, identity.address, 'tower')}.baton`);
  writeVotes(ledger, identity.address, tower, 'tower');
  expect([readFileSync(other, 'utf8'), readVotes(ledger, identity.address, 'tower')]).toEqual([
    'kept',
    tower,
  ]);
});
