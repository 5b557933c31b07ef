import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { TermRecordFile } from '../../../chains/shared/node/term-record.ts';
import { votesFile } from '../../../chains/solana/node/saved-votes.ts';
import { keypairFile } from './fakes/solana/server.ts';
import { t } from '../../support/core.ts';
import { SolanaHarness, slotMs, type SolanaSide } from './solana.ts';
import { clock, useVirtualTime } from '../../support/virtual-time.ts';

/**
 * A validator that voted in this term and returns with an older record, and one whose guard was
 * never activated.
 */

useVirtualTime();

let harness: SolanaHarness;
beforeEach(() => {
  harness = new SolanaHarness();
  harness.cluster.run(clock, slotMs);
});
afterEach(() => harness.close());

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
    '%s restored from a copy: it votes only above everything that it may have voted for',
    async (_, putBack) => {
      const side = await harness.side('amber');
      side.driver.prepare(floor, term);
      await harness.activate(side.driver, { floor, term, isResumed: false });
      await harness.more('amber', 3);
      const copy = join(harness.root, 'tower');
      cpSync(votesFile(side.node.ledger, side.node.identity, 'tower'), copy);
      await harness.more('amber', 20);
      const after = side.boot();
      await after.demote(harness.never);
      putBack(side, copy);
      const { slot } = harness.cluster;
      const before = harness.cluster.votes.length;
      after.prepare(floor, term);
      await harness.activate(after, { floor, term, isResumed: true });
      await harness.more('amber', 3);
      expect(harness.cluster.votes.at(before)?.slot).toBeGreaterThan(slot + 200);
      expect(harness.cluster.doubles).toBe(0);
    },
  );
});

test('after a power cut the tower is not handed over, so the next term waits for its starting watermark', async () => {
  const side = await harness.side('amber');
  const tower = votesFile(side.node.ledger, side.node.identity, 'tower');
  const copy = join(harness.root, 'tower');
  await harness.activate(side.driver, { floor, term });
  await harness.more('amber', 3);
  cpSync(tower, copy);
  await harness.more('amber', 5);
  await side.stand.stop();
  // The last writes had not reached the disk.
  cpSync(copy, tower);
  const after = side.boot();
  await after.demote(harness.never);
  const handover = (await after.handover())?.bytes ?? null;
  await side.units.start('sol.service');
  const next = { key: harness.key(), floor: harness.floor(40), term: t(2), handover };
  const before = harness.cluster.votes.length;
  after.prepare(next.floor, next.term);
  await after.activate(next, harness.never);
  await harness.more('amber', 1);
  expect(harness.cluster.votes.at(before)?.slot).toBeGreaterThan(next.floor.slot);
  expect(handover).toBeNull();
});

test('a restarted guard hands over the tower of a validator that it saw voting', async () => {
  const side = await harness.side('amber');
  await harness.activate(side.driver, { floor, term });
  await harness.more('amber', 3);
  const after = side.boot();
  await after.demote(harness.never);
  expect(await after.handover()).toMatchObject({ term });
});

test('a guard that was only restarted continues immediately, with its validator’s final tower', async () => {
  const side = await harness.side('amber');
  side.driver.prepare(floor, term);
  await harness.activate(side.driver, { floor, term, isResumed: false });
  await harness.more('amber', 5);
  const after = side.boot();
  await after.demote(harness.never);
  const { slot } = harness.cluster;
  const before = harness.cluster.votes.length;
  after.prepare(floor, term);
  await harness.activate(after, { floor, term, isResumed: true });
  await harness.more('amber', 3);
  expect(harness.cluster.votes.at(before)?.slot).toBeLessThan(slot + 190);
  expect(harness.cluster.doubles + harness.cluster.forgotten).toBe(0);
});

test('a validator that would start with the staked key stays down', async () => {
  const staked = keypairFile(join(harness.root, 'staked.json'), harness.cluster.identity);
  const side = await harness.side('amber', { execStart: `agave-validator --identity ${staked}` });
  await side.stand.stop();
  await side.driver.demote(harness.never);
  expect(await harness.mayStart(side.driver)).toBe(false);
});

test.each([
  ['continues without new slots', false],
  ['waits if it has voted since, and lost those votes', true],
])('after an orderly stop of the guard, the next one %s', async (_, votesAgain) => {
  const side = await harness.side('amber');
  const tower = votesFile(side.node.ledger, side.node.identity, 'tower');
  await harness.activate(side.driver, { floor, term });
  await harness.more('amber', 3);
  await side.stand.stop();
  await side.driver.demote(harness.never);
  if (votesAgain) {
    cpSync(tower, `${tower}.copy`);
    await side.driver.start();
    await harness.activate(side.driver, { floor, term });
    await harness.more('amber', 3);
    await side.stand.stop();
    cpSync(`${tower}.copy`, tower);
  }
  const after = side.boot();
  await after.demote(harness.never);
  await after.start();
  const { slot } = harness.cluster;
  await harness.activate(after, { floor, term, isResumed: true });
  expect(harness.cluster.slot > slot + 200).toBe(votesAgain);
});
