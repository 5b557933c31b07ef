import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { votesFile } from '../../../chains/solana/saved-votes.ts';
import { towerOf, voteHistoryOf } from './fakes/solana/saved.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { t } from '../../support/core.ts';
import { SolanaBench, slotMs, type SolanaSide } from './solana.ts';

/** Amber votes while the cluster migrates, and so has both a tower and a vote history. */

let made: SolanaBench;
let amber: SolanaSide;
let birch: SolanaSide;
const historyOf = ({ node }: SolanaSide) => votesFile(node.ledger, node.identity, 'alpenglow');
const open = (side: SolanaSide, term: number, floor: ReturnType<SolanaBench['floor']>, more = {}) =>
  side.driver.activate({ key: made.key(), floor, term: t(term), ...more }, made.never);
const firstOfBirch = async () => {
  await made.more('birch', 2);
  return made.cluster.votes.find(({ node }) => node === 'birch')?.slot;
};
const conflicts = () => made.cluster.doubles + made.cluster.forgotten;

beforeEach(async () => {
  made = new SolanaBench();
  made.cluster.run(systemClock, slotMs);
  [amber, birch] = [await made.side('amber'), await made.side('birch')];
  await open(amber, 1, made.floor(-1));
  await made.more('amber', 2);
  made.cluster.consensus = 'alpenglow';
  await made.more('amber', 3);
});
afterEach(() => made.close());

test('a planned move carries the vote history, and the next holder votes at once', async () => {
  await amber.driver.demote(made.never);
  await open(birch, 2, made.floor(1_000_000), { handover: (await amber.driver.handover())?.bytes });
  await made.more('birch', 2);
  expect([conflicts(), birch.driver.lostWatermark()]).toEqual([0, false]);
});

test('a history that is larger than a report goes over packed', async () => {
  await amber.driver.demote(made.never);
  const history = voteHistoryOf(made.cluster.identity, made.cluster.slot, 250);
  writeFileSync(historyOf(amber), history);
  const handover = (await amber.driver.handover())?.bytes;
  expect(history.length).toBeGreaterThan(40_000);
  expect(handover?.length).toBeLessThanOrEqual(16_384);
  // It writes no history of its own while it votes on nothing.
  birch.stand.voteOn = () => undefined;
  await open(birch, 2, made.floor(1_000_000), { handover });
  expect(readFileSync(historyOf(birch))).toEqual(history);
});

test('after a crash, neither a tower nor an old history counts: the floor does', async () => {
  await amber.stand.stop();
  writeFileSync(historyOf(birch), voteHistoryOf(made.cluster.identity, 7));
  const floor = made.floor(60);
  await open(birch, 2, floor, { handover: towerOf(made.cluster.identity, 7) });
  expect(await firstOfBirch()).toBeGreaterThan(floor.slot);
  expect([conflicts(), existsSync(`${historyOf(birch)}.old`)]).toEqual([0, true]);
});

test('without a history it waits until the floor is final, because it may vote on any slot above its root', async () => {
  await amber.stand.stop();
  made.cluster.unfinalized = 80;
  const floor = made.floor(5);
  await open(birch, 2, floor);
  expect(await firstOfBirch()).toBeGreaterThan(floor.slot + 80);
});

test('a history that is cut off is not handed over, nor is the tower', async () => {
  await amber.driver.demote(made.never);
  writeFileSync(historyOf(amber), voteHistoryOf(made.cluster.identity, 7).subarray(0, 90));
  expect(await amber.driver.handover()).toBeNull();
});

test('in its own term a large history is the record, and the tower does not replace a lost one', async () => {
  await amber.driver.demote(made.never);
  writeFileSync(historyOf(amber), voteHistoryOf(made.cluster.identity, made.cluster.slot, 200));
  await open(amber, 1, made.floor(1_000_000));
  await made.more('amber', 2);
  await amber.driver.demote(made.never);
  rmSync(historyOf(amber));
  await expect(open(amber, 1, made.floor(-1))).rejects.toThrow(
    'the vote history of term 1 is gone',
  );
});

test('control: two holders at once conflict', async () => {
  await open(birch, 2, made.floor(-10));
  await made.more('birch', 2);
  expect(conflicts()).toBeGreaterThan(0);
});
