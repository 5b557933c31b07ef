import * as fc from 'fast-check';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { nodeId, type NodeId } from '../../../core/safety/ids.ts';
import { amber, birch, v } from '../../../test/support/core.ts';
import {
  makeBlockRequest,
  chainRoot,
  findConflicts,
  folder,
  keyFile,
  publicKeys,
  makeSelectionRequest,
  useEthereumFolder,
  makeVoteRequest,
  type TestVote,
} from '../../../test/support/chains/ethereum.ts';
import { StateFile } from '../../shared/signer/watermark-file.ts';
import { ArbiterHarness } from '../../../test/support/chains/arbiter-harness.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import type { EthereumNode } from '../config.ts';
import { buildLanes } from '../protocol/lanes.ts';
import { EthereumMemberDriver } from './member-driver.ts';
import { patientClock } from '../../../test/support/patient-clock.ts';

useEthereumFolder();

const [first, second] = publicKeys;
const cedar = nodeId.parse('i-0cedaa0000000003');
const never = new AbortController().signal;
const floor = { kind: 'eip3076', slot: 10, source: 1, target: 2 } as const;

const openArbiter = async (): Promise<ArbiterHarness> => {
  const opened = new ArbiterHarness();
  for (const { lane, part } of buildLanes(publicKeys).all) await opened.open(part(floor), lane);
  return opened;
};

let arbiter = await openArbiter();
const drivers: EthereumMemberDriver[] = [];
afterEach(async () => {
  await Promise.all(drivers.splice(0).map((driver) => driver.demote()));
  arbiter = await openArbiter();
});

const createDriver = (
  node: NodeId,
  options: { maySign?: () => boolean; name?: string } = {},
): EthereumMemberDriver => {
  const stateDir = join(folder, options.name ?? node);
  mkdirSync(stateDir, { recursive: true });
  const chain: EthereumNode = {
    kind: 'ethereum',
    mode: 'signer',
    publicKeys: [...publicKeys],
    genesisValidatorsRoot: chainRoot,
    slotsPerEpoch: 8,
    beacon: 'http://127.0.0.1:1',
    signerPort: 9_000,
    genesisForkVersion: '0x00000001',
  };
  const driver = new EthereumMemberDriver({
    config: { validator: v, node, chain, paths: { stateDir } },
    state: new StateFile(join(stateDir, 'watermark.json')),
    clock: patientClock,
    maySign: options.maySign ?? (() => true),
    claim: (claim) => arbiter.claim(claim),
  });
  drivers.push(driver);
  return driver;
};
const activatedDriver = async (
  node: NodeId,
  options: Parameters<typeof createDriver>[1] = {},
): Promise<EthereumMemberDriver> => {
  const driver = createDriver(node, options);
  await driver.activate(keyFile());
  return driver;
};
const requestSignature = async (
  driver: EthereumMemberDriver,
  body: unknown,
  key: string = first,
): Promise<number> => {
  const outcome = await driver.sign(key, body);
  return outcome.ok ? 200 : outcome.status;
};

describe('two signers with the same keys', () => {
  test.each([
    ['a double vote', makeVoteRequest(1, 3), makeVoteRequest(1, 3, '09')],
    ['a vote that surrounds', makeVoteRequest(3, 4), makeVoteRequest(2, 5)],
    ['a vote that is surrounded', makeVoteRequest(1, 6), makeVoteRequest(2, 5)],
    ['a second block of a slot', makeBlockRequest(20), makeBlockRequest(20, '09')],
    ['a lower block', makeBlockRequest(20), makeBlockRequest(19)],
  ])('%s from the other signer is refused', async (_, mine, theirs) => {
    const [driver, other] = [await activatedDriver(amber), await activatedDriver(birch)];
    expect(await requestSignature(driver, mine)).toBe(200);
    expect(await requestSignature(other, theirs)).toBe(412);
    const third = await activatedDriver(cedar);
    expect(await requestSignature(third, mine)).toBe(200);
    expect(await third.sign(first, mine)).toEqual(await driver.sign(first, mine));
  });
  test('each key has separate lanes for blocks and votes', async () => {
    const [driver, other] = [await activatedDriver(amber), await activatedDriver(birch)];
    expect(await requestSignature(driver, makeVoteRequest(5, 9))).toBe(200);
    expect(await requestSignature(other, makeVoteRequest(1, 4), second)).toBe(200);
    expect(await requestSignature(other, makeBlockRequest(11))).toBe(200);
  });
  test('the arbiter’s starting watermarks hold, regardless of the disk', async () => {
    const driver = await activatedDriver(amber);
    expect(await requestSignature(driver, makeBlockRequest(10))).toBe(412);
    expect(await requestSignature(driver, makeVoteRequest(1, 2))).toBe(412);
    expect(await requestSignature(driver, makeVoteRequest(0, 3))).toBe(412);
    expect(await requestSignature(driver, makeBlockRequest(11))).toBe(200);
  });
  test('a message that cannot be slashed is signed without a claim, even if the arbiter is down', async () => {
    const driver = await activatedDriver(amber);
    arbiter.next.push('silent', 'silent');
    expect(await requestSignature(driver, makeSelectionRequest(20))).toBe(200);
    expect(arbiter.next).toHaveLength(2);
  });
});

describe('a failing arbiter', () => {
  test('releases nothing, and the guard reports that until it responds again', async () => {
    const driver = await activatedDriver(amber);
    arbiter.next.push('silent', 'silent');
    expect(await driver.sign(first, makeVoteRequest(1, 3))).toEqual({
      ok: false,
      status: 500,
      reason: wording(),
    });
    expect((await driver.health(true, never)).distress?.code).toBe('SignerDown');
    expect(await requestSignature(driver, makeVoteRequest(1, 3))).toBe(200);
  });
  test('a lost response is recovered by the same claim', async () => {
    const driver = await activatedDriver(amber);
    arbiter.next.push('lost');
    expect(await requestSignature(driver, makeVoteRequest(1, 3))).toBe(200);
    expect(arbiter.item(`${first}vote`).get()?.version).toBe(2);
  });
  test('a claim whose response was lost twice can be repeated by the other signer, but not changed', async () => {
    const [driver, other] = [await activatedDriver(amber), await activatedDriver(birch)];
    arbiter.next.push('lost', 'lost');
    expect(await requestSignature(driver, makeVoteRequest(1, 3))).toBe(500);
    expect(await requestSignature(other, makeVoteRequest(1, 3, '09'))).toBe(412);
    expect(await requestSignature(await activatedDriver(cedar), makeVoteRequest(1, 3))).toBe(200);
  });
  test('a closed arbiter stops all signers', async () => {
    const driver = await activatedDriver(amber);
    await arbiter.close();
    expect(await requestSignature(driver, makeBlockRequest(20))).toBe(412);
    expect(await requestSignature(driver, makeSelectionRequest(20))).toBe(200);
  });
  test('a key without an arbiter signs nothing', async () => {
    arbiter.table.items.clear();
    expect(await requestSignature(await activatedDriver(amber), makeBlockRequest(20))).toBe(412);
  });
  test('a signature that does not match the message is not released', async () => {
    const [driver, other] = [await activatedDriver(amber), await activatedDriver(birch)];
    expect(await requestSignature(driver, makeBlockRequest(20))).toBe(200);
    const item = arbiter.item(`${first}block`).get();
    if (item?.claimed) {
      arbiter.item(`${first}block`).set({
        ...item,
        claimed: { ...item.claimed, signature: 'QQ==' },
      });
    }
    expect(await requestSignature(other, makeBlockRequest(20))).toBe(500);
  });
});

describe('membership', () => {
  test('without keys nothing is signed', async () => {
    const driver = createDriver(amber);
    expect(await requestSignature(driver, makeSelectionRequest(20))).toBe(412);
    await driver.activate(keyFile());
    await driver.demote();
    expect(await requestSignature(driver, makeBlockRequest(20))).toBe(412);
  });
  test('a non-member claims nothing', async () => {
    const driver = await activatedDriver(amber, { maySign: () => false });
    expect(await requestSignature(driver, makeBlockRequest(20))).toBe(412);
    expect(arbiter.item(`${first}block`).get()?.version).toBe(1);
  });
  test('a signature is not released if the node lost its membership during the claim', async () => {
    const driver = await activatedDriver(amber);
    const pending = driver.sign(first, makeBlockRequest(20));
    driver.closeGate();
    expect(await pending).toEqual({
      ok: false,
      status: 412,
      reason: wording(),
    });
    expect(await requestSignature(await activatedDriver(birch), makeBlockRequest(20, '09'))).toBe(
      412,
    );
  });
});

test('three signers release no conflicting signatures, under any requests and losses', async () => {
  const step = fc.record({
    by: fc.nat(2),
    key: fc.constantFrom(first, second),
    fate: fc.constantFrom<('lost' | 'silent' | 'well')[]>('well', 'well', 'lost', 'silent'),
    source: fc.nat(6),
    ahead: fc.nat(4),
    block: fc.boolean(),
    fill: fc.constantFrom('01', '09'),
  });
  let round = 0;
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 25 }), async (steps) => {
      arbiter = await openArbiter();
      round += 1;
      const signers = [
        await activatedDriver(amber, { name: `a${round}` }),
        await activatedDriver(birch, { name: `b${round}` }),
        await activatedDriver(amber, { name: `c${round}` }),
      ];
      const votes: TestVote[] = [];
      const blocks = new Map<string, string>();
      for (const { by: signerIndex, key, fate, source, ahead, block, fill } of steps) {
        if (fate !== 'well') arbiter.next.push(fate, fate);
        const [target, slot] = [source + ahead, 8 + source + ahead];
        const body = block ? makeBlockRequest(slot, fill) : makeVoteRequest(source, target, fill);
        const left = (await signers[signerIndex]?.sign(key, body))?.ok === true;
        arbiter.next.length = 0;
        if (left && block) {
          expect(blocks.get(`${key}/${slot}`) ?? fill).toBe(fill);
          blocks.set(`${key}/${slot}`, fill);
        } else if (left) votes.push({ key, source, target, fill });
      }
      expect(findConflicts(votes)).toEqual([]);
      await Promise.all(signers.map((driver) => driver.demote()));
    }),
    { numRuns: 40 },
  );
});
