import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import {
  applyClaim,
  type Arbiter,
  type ClaimOutcome,
  type DutyClaim,
} from '../core/safety/arbiter.ts';
import type { NodeId } from '../core/safety/ids.ts';
import { systemClock } from '../adapters/os/clock.ts';
import { amber, attempt, birch, v } from '../test/support/core.ts';
import { chainRoot, keyFile, publicKeys, voteOf } from '../test/support/ethereum.ts';
import { block, dir, publicKey, seed, useFolder, vote } from '../test/support/privval.ts';
import { ArbiterVersions } from './arbiter-versions.ts';
import { MemberSigner } from './cometbft/privval/member-signer.ts';
import { node as ethereumNode } from './ethereum/config.ts';
import { buildLanes } from './ethereum/lanes.ts';
import { EthereumMemberDriver } from './ethereum/member-driver.ts';
import { StateFile } from './watermark-file.ts';

/**
 * The arbiter's table comes back from an earlier time, and a member starts anew: what another one
 * signed since is signed by no second one.
 */

useFolder();

const items = new Map<string, Arbiter>();
const claim = async (one: DutyClaim): Promise<ClaimOutcome> => {
  const outcome = applyClaim(items.get(one.lane ?? ''), one);
  if (outcome.outcome === 'won') items.set(one.lane ?? '', outcome.item);
  return outcome;
};
/** @returns how to put the table back to now. */
const backup = (): (() => void) => {
  const kept = [...items];
  return () => {
    items.clear();
    for (const [lane, item] of kept) items.set(lane, item);
  };
};

const signerOn = (node: NodeId): MemberSigner => {
  const signer = new MemberSigner({
    chainId: 'c',
    validator: v,
    node,
    publicKey,
    state: new StateFile(join(dir, node, 'watermark.json')),
    isOpen: () => true,
    claim,
    clock: systemClock,
    memory: new ArbiterVersions({ stateDir: join(dir, node), clock: systemClock }),
  });
  signer.load(Buffer.from(seed));
  return signer;
};
const asks = async (signer: MemberSigner, height: number, fill: number): Promise<boolean> =>
  (await signer.sign(vote({ height: BigInt(height), blockId: block(fill) }), 'c')).ok;

describe('on CometBFT', () => {
  const opened = (): void => {
    items.clear();
    const watermark = { kind: 'consensus', height: 1, round: 0, step: 3 } as const;
    items.set('', {
      validator: v,
      phase: 'open',
      watermark,
      claimed: null,
      version: 1,
      attempt: attempt('open'),
    });
  };
  test('a block that lost at a height does not win there afterwards', async () => {
    opened();
    const putBack = backup();
    expect(await asks(signerOn(amber), 5, 1)).toBe(true);
    expect(await asks(signerOn(birch), 5, 2)).toBe(false);
    putBack();
    expect(await asks(signerOn(birch), 5, 2)).toBe(false);
    expect(await asks(signerOn(birch), 6, 2)).toBe(true);
  });
  test('the record of a member that is put back from a copy lets it sign no other block', async () => {
    opened();
    const file = join(dir, birch, 'watermark.json');
    await asks(signerOn(birch), 5, 1);
    const copy = readFileSync(file);
    const putBack = backup();
    expect(await asks(signerOn(birch), 6, 1)).toBe(true);
    writeFileSync(file, copy);
    // Also where the arbiter has forgotten it.
    putBack();
    expect(await asks(signerOn(birch), 6, 2)).toBe(false);
  });
  test('the count that a member remembers is put back from a copy: the arbiter itself still refuses', async () => {
    opened();
    const file = join(dir, birch, 'arbiter.json');
    await asks(signerOn(birch), 5, 1);
    const copy = readFileSync(file);
    for (const height of [6, 7]) await asks(signerOn(amber), height, 1);
    await asks(signerOn(birch), 8, 1);
    expect(readFileSync(file, 'utf8')).not.toBe(copy.toString('utf8'));
    writeFileSync(file, copy);
    expect([
      await asks(signerOn(birch), 8, 2),
      await asks(signerOn(birch), 7, 2),
      await asks(signerOn(birch), 9, 2),
    ]).toEqual([false, false, true]);
  });
  test('a member that has seen more writes than there are signs nothing', async () => {
    opened();
    const putBack = backup();
    const first = signerOn(amber);
    for (const height of [5, 6, 7]) await asks(first, height, 1);
    expect(await asks(signerOn(birch), 8, 1)).toBe(true);
    expect(await asks(first, 9, 1)).toBe(true);
    putBack();
    expect(await asks(signerOn(birch), 9, 2)).toBe(false);
  });
});

test('on Ethereum a vote that lost for an epoch does not win there afterwards', async () => {
  items.clear();
  for (const { lane, part } of buildLanes(publicKeys).all) {
    const watermark = part({ kind: 'eip3076', slot: 10, source: 1, target: 2 });
    items.set(lane, {
      validator: v,
      lane,
      phase: 'open',
      watermark,
      claimed: null,
      version: 1,
      attempt: attempt('open'),
    });
  }
  const putBack = backup();
  const chain = ethereumNode.parse({
    ...{ kind: 'ethereum', mode: 'signer', publicKeys, genesisValidatorsRoot: chainRoot },
    ...{ slotsPerEpoch: 8, beacon: 'http://127.0.0.1:9' },
  });
  const votes = async (node: NodeId, fill: string): Promise<boolean> => {
    const stateDir = join(dir, node);
    const state = new StateFile(join(stateDir, 'watermark.json'));
    const driver = new EthereumMemberDriver({
      config: { validator: v, node, chain, paths: { stateDir } },
      state,
      clock: systemClock,
      maySign: () => true,
      claim,
    });
    await driver.activate(keyFile());
    const { ok } = await driver.sign(publicKeys[0], voteOf(2, 3, fill));
    await driver.demote();
    return ok;
  };
  expect([await votes(amber, '01'), await votes(birch, '04')]).toEqual([true, false]);
  putBack();
  expect(await votes(birch, '04')).toBe(false);
});
