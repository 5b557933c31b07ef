import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { TermRecordFile } from '../../../chains/term-record.ts';
import { votesFile } from '../../../chains/solana/saved-votes.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { keypairFile } from './fakes/solana/server.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { t } from '../../support/core.ts';
import { SolanaBench, slotMs, type SolanaSide } from './solana.ts';

/**
 * A validator that voted in this term comes back with an older record of it, and one whose guard
 * was never opened.
 */

let made: SolanaBench;
beforeEach(() => {
  made = new SolanaBench();
  made.cluster.run(systemClock, slotMs);
});
afterEach(() => made.close());

const floor = { kind: 'slot', slot: 0 } as const;
const term = t(1);

describe('in the same term', () => {
  test.each<[string, (side: SolanaSide, copy: string) => void]>([
    ['the tower', ({ node }, copy) => cpSync(copy, votesFile(node.ledger, node.identity, 'tower'))],
    [
      'the record of the term, of before it voted,',
      ({ node }) => new TermRecordFile(join(node.ledger, 'state')).save({ term, exact: false }),
    ],
    [
      'the record of an earlier term',
      ({ node }) =>
        new TermRecordFile(join(node.ledger, 'state')).save({ term: t(7), exact: true }),
    ],
  ])(
    '%s put back from a copy: it votes only above all that it can have voted for',
    async (_, putBack) => {
      const side = await made.side('amber');
      side.driver.prepare(floor, term);
      await side.driver.activate({ key: made.key(), floor, term, isResumed: false }, made.never);
      await made.more('amber', 3);
      const copy = join(made.root, 'tower');
      cpSync(votesFile(side.node.ledger, side.node.identity, 'tower'), copy);
      await made.more('amber', 20);
      const after = side.boot();
      await after.demote(made.never);
      putBack(side, copy);
      const { slot } = made.cluster;
      const before = made.cluster.votes.length;
      after.prepare(floor, term);
      await after.activate({ key: made.key(), floor, term, isResumed: true }, made.never);
      await made.more('amber', 3);
      expect(made.cluster.votes.at(before)?.slot).toBeGreaterThan(slot + 200);
      expect(made.cluster.doubles).toBe(0);
    },
  );
});

test('after a power cut the tower is not handed over, so the next term waits for its floor', async () => {
  const side = await made.side('amber');
  const tower = votesFile(side.node.ledger, side.node.identity, 'tower');
  const copy = join(made.root, 'tower');
  await side.driver.activate({ key: made.key(), floor, term }, made.never);
  await made.more('amber', 3);
  cpSync(tower, copy);
  await made.more('amber', 5);
  await side.stand.stop();
  // The last writes had not reached the disk.
  cpSync(copy, tower);
  const after = side.boot();
  await after.demote(made.never);
  const handover = (await after.handover())?.bytes ?? null;
  await side.units.start('sol.service');
  const next = { key: made.key(), floor: made.floor(40), term: t(2), handover };
  const before = made.cluster.votes.length;
  after.prepare(next.floor, next.term);
  await after.activate(next, made.never);
  await made.more('amber', 1);
  expect(made.cluster.votes.at(before)?.slot).toBeGreaterThan(next.floor.slot);
  expect(handover).toBeNull();
});

test('a restarted guard hands over the tower of a validator that it saw voting', async () => {
  const side = await made.side('amber');
  await side.driver.activate({ key: made.key(), floor, term }, made.never);
  await made.more('amber', 3);
  const after = side.boot();
  await after.demote(made.never);
  expect(await after.handover()).toMatchObject({ term });
});

test('a guard that only was restarted goes on at once, with the tower that its validator left', async () => {
  const side = await made.side('amber');
  side.driver.prepare(floor, term);
  await side.driver.activate({ key: made.key(), floor, term, isResumed: false }, made.never);
  await made.more('amber', 5);
  const after = side.boot();
  await after.demote(made.never);
  const { slot } = made.cluster;
  const before = made.cluster.votes.length;
  after.prepare(floor, term);
  await after.activate({ key: made.key(), floor, term, isResumed: true }, made.never);
  await made.more('amber', 3);
  expect(made.cluster.votes.at(before)?.slot).toBeLessThan(slot + 190);
  expect(made.cluster.doubles + made.cluster.forgotten).toBe(0);
});

test('a validator that would start with the staked key stays down while its guard was not opened', async () => {
  const side = await made.side('amber');
  await side.stand.stop();
  side.units.properties['ExecStart'] =
    `agave-validator --identity ${keypairFile(join(made.root, 'staked.json'), made.cluster.identity)} --ledger x`;
  const ending = new AbortController();
  await side.driver.demote(made.never);
  const running = side.driver.run(ending.signal);
  await systemClock.sleep(durationMs(2_500));
  expect(side.units.starts).toBe(0);
  ending.abort();
  await running;
});
