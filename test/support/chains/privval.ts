import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach } from 'vitest';
import { CometbftDriver, type CometbftOptions } from '../../../chains/cometbft/node/driver.ts';
import type { BlockId, Proposal, Vote } from '../../../chains/cometbft/node/privval/read.ts';
import { Signer, type SignOutcome } from '../../../chains/cometbft/node/privval/signer.ts';
import { StateFile } from '../../../chains/shared/signer/watermark-file.ts';
import { timing } from '../../../core/safety/timing.ts';
import { toPrivateKey, getRawPublicKey } from '../../../adapters/os/ed25519.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { amber, t, v } from '../core.ts';
import {
  MemberSigner,
  type MemberSignerOptions,
} from '../../../chains/cometbft/node/privval/member-signer.ts';

/** Privval fixtures: duties and a signer. */

export const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
export const nil: BlockId = { hash: new Uint8Array(), parts: { total: 0, hash: new Uint8Array() } };
export const block = (fill: number): BlockId => ({
  hash: Buffer.alloc(32, fill),
  parts: { total: 1, hash: Buffer.alloc(32, fill + 1) },
});
/** Go's zero time, as in CometBFT's own test vectors. */
export const goZero = { seconds: -62_135_596_800n, nanos: 0 };
export const vote = (options: Partial<Vote> = {}): Vote => ({
  kind: 'vote',
  type: 2,
  height: 5n,
  round: 0,
  blockId: block(1),
  timestamp: { seconds: 1_700_000_000n, nanos: 5 },
  address: Buffer.alloc(20, 9),
  index: 0,
  extension: new Uint8Array(),
  ...options,
});
export const proposal = (options: Partial<Proposal> = {}): Proposal => ({
  kind: 'proposal',
  type: 32,
  height: 5n,
  round: 0,
  polRound: -1,
  blockId: block(1),
  timestamp: { seconds: 1_700_000_000n, nanos: 5 },
  ...options,
});

export const seed = Buffer.alloc(32, 3);
export const publicKey = getRawPublicKey(toPrivateKey(seed));
export let dir = '';
/** Gives each test a fresh folder. Call it once at the top of a test file. */
export const useFolder = (): void => {
  beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), 'pv-'));
  });
  afterEach(() => {
    rmSync(dir, { recursive: true, force: true });
  });
};

/** A driver configuration in the test's folder. Its node is never dialled. */
export const driverConfig = (): CometbftOptions['config'] => ({
  chain: {
    kind: 'cometbft',
    chainId: 'c',
    publicKey: publicKey.toString('base64'),
    socket: 'unix:///x',
    rpc: 'http://127.0.0.1:9',
  },
  unit: 'x.service',
  paths: { keyDir: dir, stateDir: dir },
  timing: timing.parse({}),
});

export const createSigner = (
  isOpen: () => boolean = () => true,
  state = new StateFile(join(dir, 'watermark.json')),
): Signer => {
  const signer = new Signer({ chainId: 'c', state, isOpen });
  signer.load(Buffer.from(seed), { kind: 'consensus', height: 3, round: 2_147_483_647, step: 3 });
  return signer;
};

/** A member's signer with its own file and no key yet. By default it is amber's, and never waits. */
export const createMemberSigner = (
  options: Pick<MemberSignerOptions, 'claim'> & Partial<MemberSignerOptions>,
): MemberSigner =>
  new MemberSigner({
    chainId: 'c',
    validator: v,
    node: amber,
    publicKey,
    state: new StateFile(join(dir, `${options.node ?? amber}.json`)),
    isOpen: () => true,
    clock: { timeout: () => new AbortController().signal, sleep: async () => undefined },
    ...options,
  });

/** A running driver whose node is the test: `sign` sends a duty as the node would. */
export const createDialledDriver = (
  options: Pick<CometbftOptions, 'state' | 'record' | 'ownVote'>,
) => {
  let sign: (duty: Vote) => SignOutcome = () => {
    throw new Error('no node yet');
  };
  const driver = new CometbftDriver({
    config: driverConfig(),
    clock: systemClock,
    maySign: () => true,
    dial: ({ signer }) => {
      sign = (duty) => signer.sign(duty, 'c') as SignOutcome;
      return { connected: true, run: async () => undefined };
    },
    ...options,
  });
  void driver.run(new AbortController().signal);
  const open = async (
    term: number,
    floor: Watermark,
    handover: Buffer | null = null,
  ): Promise<void> => {
    driver.prepare(floor);
    await driver.activate({ key: Buffer.from(seed), floor, term: t(term), handover });
  };
  return { driver, open, sign: (duty: Vote) => sign(duty) };
};
