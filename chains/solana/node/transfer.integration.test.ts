import { existsSync, mkdirSync, readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { t } from '../../../test/support/core.ts';
import { makeInvocation, makeLaunch } from '../../../test/support/guard/launch.ts';
import { carryTwice, makeTransferContext } from '../../../test/support/chains/transfer.ts';
import { buildTower, buildVoteHistory } from '../../../test/system/chains/fakes/solana/saved.ts';
import { SolanaHarness, slotMs } from '../../../test/system/chains/solana.ts';
import { votesFile } from './saved-votes.ts';
import { transfer } from './transfer.ts';
import { clock, useVirtualTime } from '../../../test/support/virtual-time.ts';

useVirtualTime();

let harness: SolanaHarness;
beforeEach(() => {
  harness = new SolanaHarness();
});
afterEach(() => harness.close());

describe.each([
  ['agave', 'tower', 'the ledger'],
  ['agave', 'tower', '--tower'],
  ['agave', 'alpenglow', 'the ledger'],
  ['agave', 'alpenglow', '--tower'],
  ['firedancer', 'tower', 'the ledger'],
] as const)('%s under %s, with its votes in %s', (client, consensus, place) => {
  const build = (slot: number): Buffer =>
    (consensus === 'tower' ? buildTower : buildVoteHistory)(harness.cluster.identity, slot);

  /** A validator with its own key, whose last vote has not landed. */
  const setUp = async () => {
    harness.cluster.consensus = consensus;
    const side = await harness.side('amber', { client });
    const { ledger, identity } = side.node;
    const folder = place === '--tower' ? join(harness.root, 'towers') : ledger;
    mkdirSync(folder, { recursive: true });
    const file = votesFile(folder, identity, consensus);
    const lastVote = harness.head() + 20;
    writeFileSync(file, build(lastVote), { mode: 0o640 });
    utimesSync(file, 1, 1);
    side.stand.identity = harness.cluster.identity;
    // Firedancer has its voter in its configuration file.
    if (client === 'firedancer') side.stand.addVoter(harness.cluster.voter);
    const next = [makeInvocation([client, ...(place === '--tower' ? [place, folder] : [])])];
    const context = makeTransferContext(ledger, side.node, makeLaunch({ next }));
    const handOver = async (): Promise<unknown> => {
      const planned = await carryTwice(transfer, context);
      side.stand.identity = side.stand.spare;
      return planned;
    };
    const ledgerFile = votesFile(ledger, identity, consensus);
    return { ...side, context, file, ledgerFile, lastVote, handOver };
  };

  test('the first holder continues from the last vote, and only the first', async () => {
    const { driver, stand, file, ledgerFile, lastVote, handOver } = await setUp();
    await handOver();
    await harness.activate(driver, { term: t(1) });
    harness.cluster.tick();
    expect([stand.lastVote, readFileSync(file)]).toEqual([lastVote, build(lastVote)]);
    stand.identity = stand.spare;
    await harness.activate(driver, { term: t(3) });
    expect(existsSync(ledgerFile)).toBe(false);
  });

  test('it still waits for its watermark, and hands back what it has voted', async () => {
    const { driver, context, file, ledgerFile, handOver } = await setUp();
    const planned = await handOver();
    const floor = harness.floor(40);
    harness.cluster.run(clock, slotMs);
    await harness.activate(driver, { term: t(1), floor });
    await harness.more('amber', 3);
    expect(harness.cluster.votes[0]?.slot).toBeGreaterThan(floor.slot);
    await driver.demote(harness.never);
    const last = readFileSync(ledgerFile);
    const { mode } = statSync(file);
    const handover = (await driver.handover())?.bytes.toString('base64');
    const wayBack = { planned, wasEnrolled: true, signed: floor, handover };
    expect(await transfer.restore(context, wayBack)).toBe(null);
    expect(await transfer.restore(context, wayBack)).toBe(null);
    expect([readFileSync(file), statSync(file).mode]).toEqual([last, mode]);
  });

  test.each([
    ['no lease', false, undefined, true],
    ['a lease that ended without a report', true, undefined, false],
    ['later votes that the disk has lost', true, 5, false],
    ['a report of earlier votes', true, -5, false],
  ])('the way back after %s', async (_, wasEnrolled, lead, starts) => {
    const { context, file, lastVote, handOver } = await setUp();
    const handover = lead === undefined ? undefined : build(lastVote + lead).toString('base64');
    const wayBack = { planned: await handOver(), wasEnrolled, signed: null, handover };
    expect((await transfer.restore(context, wayBack)) === null).toBe(starts);
    expect(readFileSync(file)).toEqual(build(lastVote));
  });

  test("a standby's old votes are not carried", async () => {
    const { driver, stand, ledgerFile, handOver } = await setUp();
    stand.identity = stand.spare;
    await handOver();
    await harness.activate(driver, { term: t(2) });
    expect(existsSync(ledgerFile)).toBe(false);
  });

  test('a damaged file is refused before anything stops', async () => {
    const { context, file, lastVote } = await setUp();
    writeFileSync(file, build(lastVote).subarray(0, 90));
    await expect(transfer.plan(context)).rejects.toThrow(file);
  });
});
