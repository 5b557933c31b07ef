import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import type { NodeId } from '../../../core/safety/ids.ts';
import { amber, birch, v } from '../../../test/support/core.ts';
import {
  chainRoot,
  keyFile,
  publicKeys,
  makeVoteRequest,
} from '../../../test/support/chains/ethereum.ts';
import {
  block,
  createMemberSigner,
  dir,
  seed,
  useFolder,
  vote,
} from '../../../test/support/chains/privval.ts';
import { ArbiterHarness } from '../../../test/support/chains/arbiter-harness.ts';
import { ArbiterVersions } from './arbiter-versions.ts';
import type { MemberSigner } from '../../cometbft/node/privval/member-signer.ts';
import { node as ethereumNode } from '../../ethereum/config.ts';
import { buildLanes } from '../../ethereum/protocol/lanes.ts';
import { EthereumMemberDriver } from '../../ethereum/node/member-driver.ts';
import { StateFile } from './watermark-file.ts';
import { patientClock } from '../../../test/support/patient-clock.ts';

/**
 * The arbiter's table is restored from a backup, and a member restarts. No duty that another member
 * signed since the backup may be signed again.
 */

useFolder();

let arbiter: ArbiterHarness;
const claim: ArbiterHarness['claim'] = (claim) => arbiter.claim(claim);

const signerOn = (node: NodeId): MemberSigner => {
  const signer = createMemberSigner({
    node,
    state: new StateFile(join(dir, node, 'watermark.json')),
    claim,
    clock: patientClock,
    memory: new ArbiterVersions({ stateDir: join(dir, node), clock: patientClock }),
  });
  signer.load(Buffer.from(seed));
  return signer;
};
const trySign = async (signer: MemberSigner, height: number, fill: number): Promise<boolean> =>
  (await signer.sign(vote({ height: BigInt(height), blockId: block(fill) }), 'c')).ok;

describe('on CometBFT', () => {
  beforeEach(async () => {
    arbiter = await new ArbiterHarness().open({ kind: 'consensus', height: 1, round: 0, step: 3 });
  });
  test('a block that lost at a height cannot win there after a restore', async () => {
    const putBack = arbiter.backup();
    expect(await trySign(signerOn(amber), 5, 1)).toBe(true);
    expect(await trySign(signerOn(birch), 5, 2)).toBe(false);
    putBack();
    expect(await trySign(signerOn(birch), 5, 2)).toBe(false);
    expect(await trySign(signerOn(birch), 6, 2)).toBe(true);
  });
  test('a member whose record is restored from a copy signs no other block', async () => {
    const file = join(dir, birch, 'watermark.json');
    await trySign(signerOn(birch), 5, 1);
    const copy = readFileSync(file);
    const putBack = arbiter.backup();
    expect(await trySign(signerOn(birch), 6, 1)).toBe(true);
    writeFileSync(file, copy);
    // Even if the arbiter has lost the claim.
    putBack();
    expect(await trySign(signerOn(birch), 6, 2)).toBe(false);
  });
  test('if a member’s stored versions are restored from a copy, the arbiter still refuses', async () => {
    const file = join(dir, birch, 'arbiter.json');
    await trySign(signerOn(birch), 5, 1);
    const copy = readFileSync(file);
    for (const height of [6, 7]) await trySign(signerOn(amber), height, 1);
    await trySign(signerOn(birch), 8, 1);
    expect(readFileSync(file, 'utf8')).not.toBe(copy.toString('utf8'));
    writeFileSync(file, copy);
    expect([
      await trySign(signerOn(birch), 8, 2),
      await trySign(signerOn(birch), 7, 2),
      await trySign(signerOn(birch), 9, 2),
    ]).toEqual([false, false, true]);
  });
  test('a member that has seen a higher version than the arbiter’s signs nothing', async () => {
    const putBack = arbiter.backup();
    const first = signerOn(amber);
    for (const height of [5, 6, 7]) await trySign(first, height, 1);
    expect(await trySign(signerOn(birch), 8, 1)).toBe(true);
    expect(await trySign(first, 9, 1)).toBe(true);
    putBack();
    expect(await trySign(signerOn(birch), 9, 2)).toBe(false);
  });
});

test('on Ethereum, a vote that lost for an epoch cannot win there after a restore', async () => {
  arbiter = new ArbiterHarness();
  for (const { lane, part } of buildLanes(publicKeys).all) {
    await arbiter.open(part({ kind: 'eip3076', slot: 10, source: 1, target: 2 }), lane);
  }
  const putBack = arbiter.backup();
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
      clock: patientClock,
      maySign: () => true,
      claim,
    });
    await driver.activate(keyFile());
    const { ok } = await driver.sign(publicKeys[0], makeVoteRequest(2, 3, fill));
    await driver.demote();
    return ok;
  };
  expect([await votes(amber, '01'), await votes(birch, '04')]).toEqual([true, false]);
  putBack();
  expect(await votes(birch, '04')).toBe(false);
});
