import { brotliCompressSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { readHandover } from '../../guard/options.ts';
import { pairOf } from '../../test/system/chains/fakes/solana/pair.ts';
import { towerOf, voteHistoryOf } from '../../test/system/chains/fakes/solana/saved.ts';
import { t } from '../../test/support/core.ts';
import { packVotes, unpackVotes } from './packed-votes.ts';
import { isValidVotesFile } from './saved-votes.ts';

const me = pairOf();
const historyOf = (slots: number): Buffer => voteHistoryOf(me, 450_000_000, slots);
/** What the next holder finds in the report. */
const arrived = async (votes: Buffer): Promise<Buffer | null> => {
  const driver = { handover: async () => ({ term: t(1), bytes: packVotes(votes) }) };
  const told = await readHandover(driver, { lostRecord: false });
  return told && unpackVotes(Buffer.from(told.bytes, 'base64'), me.address, 'alpenglow');
};

test.each([3, 89, 90, 300])('a history of %i slots above its root arrives', async (slots) => {
  expect(await arrived(historyOf(slots))).toEqual(historyOf(slots));
});

test('one of 400 slots does not fit, and none arrives', async () => {
  expect(await arrived(historyOf(400))).toBeNull();
});

test('an older guard reads what fits as it is, and takes nothing that is packed', () => {
  expect(packVotes(towerOf(me, 5))).toEqual(towerOf(me, 5));
  expect(isValidVotesFile(packVotes(historyOf(89)), me.address, 'alpenglow')).toBe(true);
  expect(isValidVotesFile(packVotes(historyOf(90)), me.address, 'alpenglow')).toBe(false);
});

test.each<[string, () => Buffer]>([
  ['is cut off', () => packVotes(historyOf(200)).subarray(0, -1)],
  ['is of another identity', () => packVotes(voteHistoryOf(pairOf(), 5_000, 200))],
  ['is a tower', () => brotliCompressSync(towerOf(me, 5))],
  ['is empty', () => Buffer.alloc(0)],
])('what %s is no history', (_, handed) => {
  expect(unpackVotes(handed(), me.address, 'alpenglow')).toBeNull();
});
