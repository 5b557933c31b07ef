import { createHash } from 'node:crypto';
import { join } from 'node:path';
import type { ClaimDuty, ReadArbiter } from '../../chains/shared/signer/arbiter-client.ts';
import { MemberSigner } from '../../chains/cometbft/node/privval/member-signer.ts';
import type { Vote } from '../../chains/cometbft/node/privval/read.ts';
import { Signer } from '../../chains/cometbft/node/privval/signer.ts';
import { node as nodeSchema } from '../../chains/ethereum/config.ts';
import { voteLane } from '../../chains/ethereum/protocol/lanes.ts';
import { EthereumMemberDriver } from '../../chains/ethereum/node/member-driver.ts';
import { loadBls } from '../../chains/ethereum/keys/bls.ts';
import { SignerHost } from '../../chains/ethereum/node/signer/host.ts';
import { StateFile } from '../../chains/shared/signer/watermark-file.ts';
import type { OpenRequest } from '../../core/safety/arbiter.ts';
import {
  attemptId,
  nodeId,
  validatorId,
  type NodeId,
  type ValidatorId,
} from '../../core/safety/ids.ts';
import type { Watermark } from '../../core/safety/watermark.ts';
import { systemClock } from '../../adapters/os/clock.ts';
import { toPrivateKey, getRawPublicKey } from '../../adapters/os/ed25519.ts';

/**
 * The signers as a guard runs them, each with its record on disk, and sample duties for each chain.
 */

export interface Signers {
  /** Signs a key's next duty. Returns null, or the reason for a refusal. */
  sign(key: number): Promise<string | null>;
  close(): void;
}

export const chains = ['cometbft', 'ethereum'] as const;
export type ChainName = (typeof chains)[number];

export interface SignerOptions {
  readonly keys: number;
  readonly folder: string;
  /** Null in custody `release`. */
  readonly claim: ClaimDuty | null;
}

const attempt = attemptId.parse('open');
export const member = (index: number): NodeId => nodeId.parse(`i-0be0c4000000000${index}`);
const validatorAt = (index: number): ValidatorId => validatorId.parse(`bench-${index}`);
const digest = (text: string): Buffer => createHash('sha256').update(text).digest();

const chainId = 'bench-1';
const cometbftFloor: Watermark = { kind: 'consensus', height: 1, round: 0, step: 0 };
const cometbftSeed = (index: number): Buffer => digest(`ed25519 ${index}`);

/** Each height has a prevote and a precommit. */
const cometbftDuty = (nth: number): Vote => {
  const height = 2 + Math.floor(nth / 2);
  const hash = digest(`block ${height}`);
  return {
    ...{
      kind: 'vote',
      type: nth % 2 === 0 ? 1 : 2,
      height: BigInt(height),
      round: 0,
      blockId: { hash, parts: { total: 1, hash } },
    },
    ...{
      timestamp: { seconds: 1_700_000_000n + BigInt(height), nanos: 5 },
      address: Buffer.alloc(20, 9),
      index: 0,
      extension: new Uint8Array(),
    },
  };
};

/** The signer of one active-active node for a CometBFT validator. */
export const memberSigner = (options: {
  index: number;
  node: NodeId;
  folder: string;
  claim: ClaimDuty;
  /** If absent, the signer claims every duty without reading the arbiter first. */
  look?: ReadArbiter | undefined;
}): MemberSigner => {
  const seed = cometbftSeed(options.index);
  const signer = new MemberSigner({
    ...{
      chainId,
      validator: validatorAt(options.index),
      node: options.node,
      publicKey: getRawPublicKey(toPrivateKey(seed)),
    },
    ...{
      state: new StateFile(join(options.folder, 'watermark.json')),
      isOpen: () => true,
      claim: options.claim,
      readArbiter: options.look,
      clock: systemClock,
    },
  });
  signer.load(seed);
  return signer;
};

export const signCometbftDuty = async (
  signer: Pick<MemberSigner, 'sign'> | Signer,
  nth: number,
): Promise<string | null> => {
  const outcome = await signer.sign(cometbftDuty(nth), chainId);
  return outcome.ok ? null : outcome.reason;
};

const cometbft = async ({ keys, folder, claim }: SignerOptions): Promise<Signers> => {
  const signers = Array.from({ length: keys }, (_, index) => {
    const keyFolder = join(folder, String(index));
    if (claim !== null) return memberSigner({ index, node: member(0), folder: keyFolder, claim });
    const signer = new Signer({
      chainId,
      state: new StateFile(join(keyFolder, 'watermark.json')),
      isOpen: () => true,
    });
    signer.load(cometbftSeed(index), cometbftFloor);
    return signer;
  });
  const next = new Array<number>(keys).fill(0);
  return {
    sign: (key) => {
      const [signer, nth = 0] = [signers[key], next[key]];
      if (signer === undefined) throw new Error(`there is no key ${key}`);
      next[key] = nth + 1;
      return signCometbftDuty(signer, nth);
    },
    close: () => {
      for (const signer of signers) signer.unload();
    },
  };
};

const genesisValidatorsRoot = `0x${'0a'.repeat(32)}`;
const ethereumFloor = { kind: 'eip3076', slot: 0, source: 0, target: 1 } as const;

// The leading byte keeps the secret below the group order, which starts with 0x73.
const blsSecret = (index: number): Buffer =>
  Buffer.concat([Buffer.of(1), digest(`bls ${index}`).subarray(1)]);

const derivePublicKeys = async (keys: number): Promise<string[]> => {
  const bls = await loadBls();
  return Array.from({ length: keys }, (_, index) => bls(blsSecret(index)).publicKey.toLowerCase());
};

const slotsPerEpoch = 32;

/** One attestation per epoch. */
const ethereumDuty = (nth: number): Record<string, unknown> => {
  const target = 2 + nth;
  const rootAt = (epoch: number): string => `0x${digest(`block of ${epoch}`).toString('hex')}`;
  return {
    type: 'ATTESTATION',
    fork_info: {
      fork: { previous_version: '0x05000000', current_version: '0x06000000', epoch: '1' },
      genesis_validators_root: genesisValidatorsRoot,
    },
    attestation: {
      ...{
        slot: String(target * slotsPerEpoch + 3),
        index: '0',
        beacon_block_root: rootAt(target),
      },
      ...{
        source: { epoch: String(target - 1), root: rootAt(target - 1) },
        target: { epoch: String(target), root: rootAt(target) },
      },
    },
  };
};

const ethereum = async ({ keys, folder, claim }: SignerOptions): Promise<Signers> => {
  const publicKeys = await derivePublicKeys(keys);
  // Neither address is used: the benchmark makes no health check and no HTTP request.
  const chain = nodeSchema.parse({
    ...{ kind: 'ethereum', mode: 'signer', publicKeys, genesisValidatorsRoot, slotsPerEpoch },
    ...{ beacon: 'http://127.0.0.1:5052', signerPort: 9_000 },
  });
  const keyFile = Buffer.from(
    Array.from({ length: keys }, (_, index) => blsSecret(index).toString('hex')).join('\n'),
  );
  const state = new StateFile(join(folder, 'watermark.json'));
  const next = new Array<number>(keys).fill(0);
  const toSigners = (signDuty: EthereumMemberDriver['sign'], close: () => void): Signers => ({
    sign: async (key) => {
      const nth = next[key] ?? 0;
      next[key] = nth + 1;
      const outcome = await signDuty(publicKeys[key] ?? '', ethereumDuty(nth));
      return outcome.ok ? null : outcome.reason;
    },
    close,
  });
  if (claim === null) {
    const host = new SignerHost({
      clock: systemClock,
      chain,
      stateDir: folder,
      state,
      isOpen: () => true,
    });
    host.signer.load(keyFile, ethereumFloor, await loadBls());
    return toSigners(
      async (key, body) => host.signer.sign(key, body),
      () => host.signer.unload(),
    );
  }
  const config = { validator: validatorAt(0), node: member(0), chain, paths: { stateDir: folder } };
  const driver = new EthereumMemberDriver({
    config,
    state,
    clock: systemClock,
    maySign: () => true,
    claim,
  });
  await driver.activate(keyFile);
  return toSigners(
    (key, body) => driver.sign(key, body),
    () => void driver.demote(),
  );
};

export const createSigners: Readonly<
  Record<ChainName, (options: SignerOptions) => Promise<Signers>>
> = {
  cometbft,
  ethereum,
};

/** The arbiters that must be opened before these keys can sign in custody `gate`. */
export const listOpenRequests: Readonly<
  Record<ChainName, (keys: number) => Promise<OpenRequest[]>>
> = {
  cometbft: async (keys) =>
    Array.from({ length: keys }, (_, index) => ({
      validator: validatorAt(index),
      attempt,
      startingWatermark: cometbftFloor,
    })),
  ethereum: async (keys) =>
    (await derivePublicKeys(keys)).map((key) => ({
      validator: validatorAt(0),
      lane: voteLane(key),
      attempt,
      startingWatermark: ethereumFloor,
    })),
};
