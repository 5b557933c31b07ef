import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { pairOf } from '../../test/system/chains/fakes/solana/pair.ts';
import { towerOf } from '../../test/system/chains/fakes/solana/saved.ts';
import { keysOf } from './keys.ts';
import {
  hasVotes,
  isValidVotesFile,
  readVotes,
  archiveVotes,
  votesFile,
  writeVotes,
} from './saved-votes.ts';

const me = pairOf();
const other = pairOf();
const tower = towerOf(me, 5);
let ledger = '';
beforeEach(() => {
  ledger = mkdtempSync(join(tmpdir(), 'tower-'));
});
afterEach(() => {
  rmSync(ledger, { recursive: true });
});
const changed = (change: (bytes: Buffer) => void): Buffer => {
  const bytes = Buffer.from(tower);
  change(bytes);
  return bytes;
};

test('a tower that the identity signed holds', () => {
  expect(isValidVotesFile(tower, me.address, 'tower')).toBe(true);
});
test.each<[string, Buffer]>([
  ['of another identity', towerOf(other, 5)],
  [
    'with the signature of another',
    Buffer.concat([towerOf(other, 5).subarray(0, 68), tower.subarray(68)]),
  ],
  ['with another slot', changed((bytes) => bytes.writeUInt8(6, 108))],
  ['of another version', changed((bytes) => bytes.writeUInt32LE(0, 0))],
  ['with another length', changed((bytes) => bytes.writeUInt8(41, 68))],
  ['cut off', tower.subarray(0, 110)],
  ['without data', tower.subarray(0, 76)],
  ['with more behind it', Buffer.concat([tower, Buffer.alloc(1)])],
  ['too large', Buffer.concat([tower, Buffer.alloc(16_384)])],
  ['empty', Buffer.alloc(0)],
])('one %s does not', (_, bytes) => {
  expect(isValidVotesFile(bytes, me.address, 'tower')).toBe(false);
  writeFileSync(votesFile(ledger, me.address, 'tower'), bytes);
  expect(readVotes(ledger, me.address, 'tower')).toBe(null);
});
test('is written whole for the owner alone, read back, and set aside', () => {
  expect(readVotes(ledger, me.address, 'tower')).toBe(null);
  archiveVotes(ledger, me.address);
  writeVotes(ledger, me.address, tower, 'tower');
  expect(statSync(votesFile(ledger, me.address, 'tower')).mode & 0o777).toBe(0o600);
  expect(readVotes(ledger, me.address, 'tower')).toEqual(tower);
  archiveVotes(ledger, me.address);
  expect(hasVotes(ledger, me.address)).toBe(false);
  expect(readFileSync(`${votesFile(ledger, me.address, 'tower')}.old`)).toEqual(tower);
});

test('keys: one for both, or one for each; wiped when dropped', () => {
  const one = keysOf(Buffer.from(me.text));
  expect([one.identity, one.identityText.toString(), one.voterText.toString()]).toEqual([
    me.address,
    me.text,
    me.text,
  ]);
  const two = keysOf(Buffer.from(`{"identity":${me.text},"voter":${other.text}}`));
  expect([two.identity, two.voterText.toString()]).toEqual([me.address, other.text]);
  two.drop();
  expect([
    two.identityText.every((byte) => byte === 0),
    two.voterText.every((byte) => byte === 0),
  ]).toEqual([true, true]);
});

test('a link in the ledger makes root write no other file', () => {
  const other = join(ledger, 'of-root');
  writeFileSync(other, 'kept');
  symlinkSync(other, `${votesFile(ledger, me.address, 'tower')}.baton`);
  writeVotes(ledger, me.address, tower, 'tower');
  expect([readFileSync(other, 'utf8'), readVotes(ledger, me.address, 'tower')]).toEqual([
    'kept',
    tower,
  ]);
});
