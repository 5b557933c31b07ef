import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import type { Driver } from '../../../chains/interface/node/driver.ts';
import { invalidateTermRecord } from '../../../chains/shared/node/term-record.ts';
import { readVotes, votesFile } from '../../../chains/solana/node/saved-votes.ts';
import { randomPair } from './fakes/solana/pair.ts';
import { buildTower } from './fakes/solana/saved.ts';
import { runCommand } from '../../../adapters/os/commands.ts';
import { t } from '../../support/core.ts';
import { getQuietDelay } from './probing.ts';
import { SolanaHarness, slotMs, createPair, type SolanaSide } from './solana.ts';
import { testScenarios } from './scenarios.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { clock, useVirtualTime } from '../../support/virtual-time.ts';

/**
 * The Solana driver with the commands of both clients, against a cluster that detects double votes.
 */

useVirtualTime();

let harness: SolanaHarness;
beforeEach(() => {
  harness = new SolanaHarness();
  harness.cluster.run(clock, slotMs);
});
afterEach(() => harness.close());

const low = { kind: 'slot', slot: 0 } as const;

describe.each(['tower', 'alpenglow'] as const)('under %s', (consensus) => {
  testScenarios(() => createPair(harness, consensus));
});

describe('activation', () => {
  test('the key goes through standard input into memory, and is in no file', async () => {
    const { driver, node, stand } = await harness.side('amber');
    const asDriver: Driver = driver;
    asDriver.prepare(low, t(1));
    await harness.activate(driver, { term: t(1) });
    expect(stand.identity.address).toBe(harness.cluster.identity.address);
    expect(stand.voters).toHaveLength(1);
    await harness.more('amber', 3);
    const files = await runCommand(
      ['grep', '-rlF', harness.cluster.identity.text.slice(1, 60), node.ledger],
      { timeoutMs: 5_000 },
    );
    expect(files).toEqual({ exitCode: 1, stdout: '' });
    expect(await driver.health(true, harness.never)).toMatchObject({
      synced: true,
      distress: null,
    });
    expect(await driver.watermark()).toBe(null);
  });
  test('a keypair file that was sealed unparsed in UTF-16 votes', async () => {
    const { driver, stand } = await harness.side('amber');
    const key = Buffer.from(`\uFEFF${harness.key().toString()}\r\n`, 'utf16le');
    await harness.activate(driver, { key, term: t(1) });
    await harness.more('amber', 1);
    expect(stand.identity.address).toBe(harness.cluster.identity.address);
  });
  test('with the previous holder’s tower it votes immediately, regardless of the starting watermark', async () => {
    const [amber, birch] = [await harness.side('amber'), await harness.side('birch')];
    await harness.activate(amber.driver, { term: t(1) });
    await harness.more('amber', 3);
    await amber.driver.demote(harness.never);
    const tower = await amber.driver.handover();
    expect([tower?.term, tower?.bytes.length]).toEqual([1, 116]);
    await harness.activate(birch.driver, {
      floor: harness.floor(1_000_000),
      handover: tower?.bytes ?? null,
      term: t(2),
    });
    await harness.more('birch', 3);
    expect(harness.cluster.doubles + harness.cluster.forgotten).toBe(0);
  });
  test('an invalid tower is ignored, and the starting watermark counts', async () => {
    const { driver, node } = await harness.side('birch');
    const floor = harness.floor(50);
    await harness.activate(driver, {
      floor,
      handover: buildTower(randomPair(), 1_000_000),
      term: t(2),
    });
    await harness.more('birch', 1);
    expect(harness.cluster.votes.at(0)?.slot).toBeGreaterThan(floor.slot);
    expect(readVotes(node.ledger, node.identity, 'tower')).not.toBe(null);
  });
  test('this node’s tower from an earlier term is archived', async () => {
    const { driver, node } = await harness.side('amber');
    const old = buildTower(harness.cluster.identity, 7);
    writeFileSync(votesFile(node.ledger, node.identity, 'tower'), old);
    const floor = harness.floor(40);
    await harness.activate(driver, { floor, term: t(3) });
    expect(readFileSync(`${votesFile(node.ledger, node.identity, 'tower')}.old`)).toEqual(old);
    await harness.more('amber', 1);
    expect(harness.cluster.votes.at(0)?.slot).toBeGreaterThan(floor.slot);
  });
  test('in the same term this node’s tower is the record, and nothing is signed without it', async () => {
    const { driver, node, stand } = await harness.side('amber');
    await harness.activate(driver, { term: t(1) });
    await harness.more('amber', 3);
    expect(driver.lostWatermark()).toBe(false);
    await stand.stop();
    await stand.start();
    (node as { rpc: string }).rpc = stand.url;
    expect(await driver.health(true, harness.never)).toMatchObject({
      stalled: true,
      distress: { code: 'IdentityLost' },
    });
    await driver.demote(harness.never);
    await harness.activate(driver, { floor: harness.floor(1_000_000), term: t(1) });
    await harness.more('amber', 3);
    await stand.stop();
    await stand.start();
    (node as { rpc: string }).rpc = stand.url;
    await runCommand(['rm', votesFile(node.ledger, node.identity, 'tower')], { timeoutMs: 5_000 });
    expect(driver.lostWatermark()).toBe(true);
    await expect(harness.activate(driver, { term: t(1) })).rejects.toThrow(
      'GuardRefused: the tower of term 1 is gone',
    );
    expect(harness.cluster.doubles + harness.cluster.forgotten).toBe(0);
  });
  test.each<[string, (side: SolanaSide) => Buffer, string]>([
    [
      'a key of another identity',
      () => Buffer.from(randomPair().text),
      'KeyInvalid: the key belongs to',
    ],
    [
      'a keypair of two keys',
      () =>
        Buffer.from(
          JSON.stringify([
            ...(JSON.parse(randomPair().text) as number[]).slice(0, 32),
            ...(JSON.parse(randomPair().text) as number[]).slice(32),
          ]),
        ),
      'does not match its secret half',
    ],
    ['no keypair', () => Buffer.from('[1,2]'), 'not a keypair of 64 numbers'],
    ['no JSON', () => Buffer.from('-'), 'not JSON'],
    [
      'a node that is behind',
      ({ stand }) => (Object.assign(stand, { behind: true }), harness.key()),
      '-32005: Node is behind by 42 slots',
    ],
    [
      'a node that shows another identity',
      ({ stand }) => (Object.assign(stand, { identity: randomPair() }), harness.key()),
      'is not running with its spare identity',
    ],
    [
      'a node that changes nothing',
      ({ stand }) => (Object.assign(stand, { deaf: true }), harness.key()),
      'the gate closed before the activation finished',
    ],
  ])('%s does not vote', async (name, change, message) => {
    const side = await harness.side('amber');
    const key = change(side);
    const activating = harness.activate(side.driver, { key, term: t(1) });
    if (name.endsWith('nothing'))
      void clock.sleep(durationMs(1_500)).then(() => side.driver.closeGate());
    await expect(activating).rejects.toThrow(message);
    expect(harness.cluster.votes).toEqual([]);
  });
  test('a voter that is already present is no obstacle', async () => {
    const { driver, stand } = await harness.side('amber');
    stand.addVoter(harness.cluster.voter);
    await harness.activate(driver, { term: t(1) });
    await harness.more('amber', 1);
    expect(stand.voters).toHaveLength(1);
  });
  test('closing ends the wait for the starting watermark', async () => {
    const { driver } = await harness.side('amber');
    const activating = harness.activate(driver, { floor: harness.floor(1_000_000), term: t(1) });
    void clock.sleep(durationMs(300)).then(() => driver.closeGate());
    await expect(activating).rejects.toThrow('the gate closed before the activation finished');
  });
});

describe('demotion', () => {
  test('leaves the validator running under its spare identity, without a voter', async () => {
    const { driver, stand, units } = await harness.side('amber');
    await harness.activate(driver, { term: t(1) });
    await harness.more('amber', 2);
    await driver.demote(harness.never);
    expect([stand.up, stand.identity.address, stand.voters, units.kills]).toEqual([
      true,
      stand.spare.address,
      [],
      0,
    ]);
    expect(await driver.health(false, harness.never)).toMatchObject({ distress: null });
  });
  test('prevents the vote that would follow set-identity, however late the next block is', async () => {
    const { driver, stand } = await harness.side('amber');
    await harness.activate(driver, { term: t(1) });
    await harness.more('amber', 2);
    const blocks = vi.spyOn(stand, 'voteOn').mockReturnValue();
    const { length } = harness.cluster.votes;
    await driver.demote(harness.never);
    blocks.mockRestore();
    harness.cluster.tick();
    expect(harness.cluster.votes).toHaveLength(length);
  });
  test.each(['wedged', 'deaf'] as const)('a validator that is %s is stopped', async (fault) => {
    const { driver, stand } = await harness.side('amber', { stopMs: 3_000 });
    await harness.activate(driver, { term: t(1) });
    await harness.more('amber', 2);
    stand[fault] = true;
    await driver.demote(harness.never);
    expect(stand.up).toBe(false);
    expect(await driver.handover()).not.toBe(null);
  });
  test('a validator that does not stop is killed, and demotion fails if nothing can be verified', async () => {
    const { driver, stand, units } = await harness.side('amber', { stopMs: 1_000 });
    await harness.activate(driver, { term: t(1) });
    Object.assign(stand, { wedged: true });
    units.hangs = true;
    await driver.demote(harness.never);
    expect([stand.up, units.kills]).toEqual([false, 1]);
    await stand.start();
    Object.assign(units, { silent: true });
    await expect(driver.demote(harness.never)).rejects.toThrow('sol.service did not stop');
    expect(await driver.handover()).toBe(null);
  });
  test('a unit that is down cannot vote', async () => {
    const { driver, stand } = await harness.side('amber');
    await stand.stop();
    await driver.demote(harness.never);
    expect(stand.up).toBe(false);
  });
  test('an unexpected staked identity is removed and reported', async () => {
    const { driver, stand } = await harness.side('amber');
    Object.assign(stand, { identity: harness.cluster.identity, voters: [harness.cluster.voter] });
    expect((await driver.health(false, harness.never)).distress?.code).toBe('IdentityUnasked');
    await driver.demote(harness.never);
    expect([stand.identity.address, stand.voters]).toEqual([stand.spare.address, []]);
  });
});

test('a validator that had the staked key from elsewhere stays down', async () => {
  const { driver, stand } = await harness.side('amber', { stopMs: 3_000 });
  await driver.demote(harness.never);
  Object.assign(stand, { identity: harness.cluster.identity, deaf: true });
  expect((await driver.health(false, harness.never)).client?.mayHaveKey).toBe(true);
  await driver.demote(harness.never);
  expect([stand.up, await harness.mayStart(driver)]).toEqual([false, false]);
});

describe('the tower of this node', () => {
  const tower = (side: SolanaSide): string =>
    votesFile(side.node.ledger, side.node.identity, 'tower');
  test('is handed over with the term in which it voted, and only then', async () => {
    const amber = await harness.side('amber');
    writeFileSync(tower(amber), buildTower(harness.cluster.identity, 7));
    await amber.driver.demote(harness.never);
    expect(await amber.driver.handover()).toBe(null);
    // Released in term 3 but never activated, so the tower predates the votes of others.
    amber.driver.prepare(low, t(3));
    await expect(
      harness.activate(amber.driver, { key: Buffer.from('-'), term: t(3) }),
    ).rejects.toThrow('KeyInvalid');
    await amber.driver.demote(harness.never);
    expect(await amber.driver.handover()).toBe(null);
    await harness.activate(amber.driver, { term: t(3) });
    await harness.more('amber', 1);
    expect(await amber.driver.handover()).toBe(null);
    await amber.driver.demote(harness.never);
    expect((await amber.driver.handover())?.term).toBe(3);
  });
  test('is not the record of a term after the disk was restored from a snapshot', async () => {
    const amber = await harness.side('amber');
    amber.driver.prepare(low, t(1));
    await harness.activate(amber.driver, { term: t(1) });
    await harness.more('amber', 1);
    expect(amber.driver.lostWatermark()).toBe(false);
    invalidateTermRecord(join(amber.node.ledger, 'state'));
    expect(amber.driver.lostWatermark()).toBe(true);
    await amber.driver.demote(harness.never);
    expect(await amber.driver.handover()).toBe(null);
  });
  test('nothing is activated without a term, and a declared term that was never activated is not lost', async () => {
    const amber = await harness.side('amber');
    await expect(harness.activate(amber.driver)).rejects.toThrow(
      'GuardRefused: the activation names no term',
    );
    expect(amber.driver.lostWatermark()).toBe(true);
    amber.driver.prepare(low, t(4));
    expect(amber.driver.lostWatermark()).toBe(false);
    amber.stand.deaf = true;
    const activating = harness.activate(amber.driver, { term: t(4) });
    void clock.sleep(durationMs(1_000)).then(() => amber.driver.closeGate());
    await expect(activating).rejects.toThrow('the gate closed');
    expect(amber.driver.lostWatermark()).toBe(true);
  });
});

describe('firedancer', () => {
  test('changes its identity with fdctl, overrides a stale lock, and switches with the tower', async () => {
    const [amber, birch] = [
      await harness.side('amber', { client: 'firedancer' }),
      await harness.side('birch', { client: 'firedancer' }),
    ];
    for (const { stand } of [amber, birch]) stand.voters = [harness.cluster.voter];
    amber.stand.locked = true;
    await harness.activate(amber.driver, { term: t(1) });
    await harness.more('amber', 3);
    amber.stand.locked = true;
    await amber.driver.demote(harness.never);
    expect(amber.stand.identity.address).toBe(amber.stand.spare.address);
    await harness.activate(birch.driver, {
      floor: harness.floor(1_000_000),
      handover: (await amber.driver.handover())?.bytes ?? null,
      term: t(2),
    });
    await harness.more('birch', 3);
    expect(harness.cluster.doubles + harness.cluster.forgotten).toBe(0);
  });
});

describe('the fakes exit with 1 on wrong usage', () => {
  const toProcess = ({ command: [program] }: SolanaSide['node']): string[] => [
    process.execPath,
    join(import.meta.dirname, 'fakes', 'solana', `${program}.ts`),
  ];
  test.each([
    [['set-identity']],
    [['-l', 'LEDGER', 'set-identity', '--force']],
    [['-l', 'LEDGER', 'set-identity', 'a.json', 'b.json']],
    [['-l', 'LEDGER', 'authorized-voter']],
    [['-l', 'LEDGER', 'reset-identity']],
  ])('agave-validator %j', async (args) => {
    const { node } = await harness.side('amber');
    const typed = args.map((arg) => (arg === 'LEDGER' ? node.ledger : arg));
    expect((await runCommand([...toProcess(node), ...typed], { timeoutMs: 10_000 })).exitCode).toBe(
      1,
    );
  });
  test.each([
    [['set-identity', '--config', 'FILE']],
    [['set-identity', '-']],
    [['set-identity', '--config', 'FILE', '--require', '-']],
    [['keys']],
  ])('fdctl %j', async (args) => {
    const { node } = await harness.side('amber', { client: 'firedancer' });
    const typed = args.map((arg) => (arg === 'FILE' ? (node.configFile ?? '') : arg));
    expect(
      (
        await runCommand([...toProcess(node), ...typed], {
          timeoutMs: 10_000,
          input: harness.key(),
        })
      ).exitCode,
    ).toBe(1);
  });
});

test('the node itself reports the next window without leader slots', async () => {
  const { stand } = await harness.side('amber');
  const { genesisHash, voteAccount, identity } = harness.cluster;
  const readDelay = (): Promise<number | null> =>
    getQuietDelay(
      { kind: 'solana', genesisHash, voteAccount, identity: identity.address },
      stand.url,
    );
  expect(await readDelay()).toBe(0);
  harness.cluster.leaderSlots = [harness.cluster.slot + 40, harness.cluster.slot + 41];
  const inMs = await readDelay();
  expect(inMs).toBeGreaterThan(0);
  expect(inMs).toBeLessThanOrEqual(42 * 400);
  await stand.stop();
  expect(await readDelay()).toBe(null);
});
