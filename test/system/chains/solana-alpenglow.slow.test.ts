import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { votesFile } from '../../../chains/solana/node/saved-votes.ts';
import { buildTower, buildVoteHistory } from './fakes/solana/saved.ts';
import { t } from '../../support/core.ts';
import { SolanaHarness, slotMs, type SolanaSide } from './solana.ts';
import { clock, useVirtualTime } from '../../support/virtual-time.ts';

/** Amber votes while the cluster migrates, and so has both a tower and a vote history. */

useVirtualTime();

let harness: SolanaHarness;
let amber: SolanaSide;
let birch: SolanaSide;
const historyFile = ({ node }: SolanaSide) => votesFile(node.ledger, node.identity, 'alpenglow');
const open = (
  side: SolanaSide,
  term: number,
  floor: ReturnType<SolanaHarness['floor']>,
  more = {},
) => harness.activate(side.driver, { floor, term: t(term), ...more });
const firstOfBirch = async () => {
  await harness.more('birch', 2);
  return harness.cluster.votes.find(({ node }) => node === 'birch')?.slot;
};
const conflicts = () => harness.cluster.doubles + harness.cluster.forgotten;

beforeEach(async () => {
  harness = new SolanaHarness();
  harness.cluster.run(clock, slotMs);
  [amber, birch] = [await harness.side('amber'), await harness.side('birch')];
  await open(amber, 1, harness.floor(-1));
  await harness.more('amber', 2);
  harness.cluster.consensus = 'alpenglow';
  await harness.more('amber', 3);
});
afterEach(() => harness.close());

test('a planned move carries the vote history, and the next holder votes immediately', async () => {
  await amber.driver.demote(harness.never);
  await open(birch, 2, harness.floor(1_000_000), {
    handover: (await amber.driver.handover())?.bytes,
  });
  await harness.more('birch', 2);
  expect([conflicts(), birch.driver.lostWatermark()]).toEqual([0, false]);
});

test('a history larger than a report is handed over compressed', async () => {
  await amber.stand.stop();
  const history = buildVoteHistory(harness.cluster.identity, harness.cluster.slot, 250);
  writeFileSync(historyFile(amber), history);
  await amber.driver.demote(harness.never);
  const handover = (await amber.driver.handover())?.bytes;
  expect(history.length).toBeGreaterThan(40_000);
  expect(handover?.length).toBeLessThanOrEqual(16_384);
  // It writes no history of its own while it casts no vote.
  birch.stand.voteOn = () => undefined;
  await open(birch, 2, harness.floor(1_000_000), { handover });
  expect(readFileSync(historyFile(birch))).toEqual(history);
});

test('after a crash, the starting watermark counts, not a tower or an old history', async () => {
  await amber.stand.stop();
  writeFileSync(historyFile(birch), buildVoteHistory(harness.cluster.identity, 7));
  const floor = harness.floor(60);
  await open(birch, 2, floor, { handover: buildTower(harness.cluster.identity, 7) });
  expect(await firstOfBirch()).toBeGreaterThan(floor.slot);
  expect([conflicts(), existsSync(`${historyFile(birch)}.old`)]).toEqual([0, true]);
});

test('without a history it waits until the starting watermark is final, because it may vote on any slot above its root', async () => {
  await amber.stand.stop();
  harness.cluster.unfinalized = 80;
  const floor = harness.floor(5);
  await open(birch, 2, floor);
  expect(await firstOfBirch()).toBeGreaterThan(floor.slot + 80);
});

test('a truncated history is not handed over, nor is the tower', async () => {
  await amber.driver.demote(harness.never);
  writeFileSync(historyFile(amber), buildVoteHistory(harness.cluster.identity, 7).subarray(0, 90));
  expect(await amber.driver.handover()).toBeNull();
});

test('in its own term a large history is the record, and the tower does not replace a lost one', async () => {
  await amber.driver.demote(harness.never);
  writeFileSync(
    historyFile(amber),
    buildVoteHistory(harness.cluster.identity, harness.cluster.slot, 200),
  );
  await open(amber, 1, harness.floor(1_000_000));
  await harness.more('amber', 2);
  await amber.driver.demote(harness.never);
  rmSync(historyFile(amber));
  await expect(open(amber, 1, harness.floor(-1))).rejects.toThrow(
    'the vote history of term 1 is gone',
  );
});

test('control: two simultaneous holders conflict', async () => {
  await open(birch, 2, harness.floor(-10));
  await harness.more('birch', 2);
  expect(conflicts()).toBeGreaterThan(0);
});
