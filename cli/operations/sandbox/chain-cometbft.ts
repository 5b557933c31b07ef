import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { toAddress } from '../../../chains/cometbft/protocol/identity.ts';
import { durationMs, type Clock } from '../../../core/safety/time.ts';
import { cometbftBinary } from '../../../local/testnet/binary.ts';
import { Testnet, type TestedValidator } from '../../../local/testnet/testnet.ts';
import type { ChainView, DrillChain, DrillNode, Findings } from './chain.ts';

/** A real CometBFT chain, on which the guard is the signer of both nodes. */

const defaultUnitName = 'cometbft.service';
/**
 * Four equal validators propose in turn. This covers two full rotations, plus the blocks that
 * evidence needs to be included.
 */
const evidenceHeights = 12;
const pollMs = durationMs(50);
const maxPolls = 2_000;

/** The height of the last duty in a guard's watermark file, or 0 if there is none. */
export const readLastSignedHeight = (file: string): number => {
  if (!existsSync(file)) return 0;
  return (
    (JSON.parse(readFileSync(file, 'utf8').split('\n')[0] ?? '{}') as { height?: number }).height ??
    0
  );
};

const collectFindings = async (
  net: Testnet,
  range: Parameters<ChainView['findings']>[0],
  oldHolderLastSigned: number,
  address: string,
): Promise<Findings> => {
  const head = await net.head();
  const after = Math.max(0, head - range.switchedAt);
  return {
    blocks: head,
    doubleSigned: await net.evidence(1, head, address),
    late: range.newNode !== null && oldHolderLastSigned > range.switchedAt ? 1 : 0,
    missed: await net.missed(range.from + 1, head - 1, address),
    how: `the drill read the double-signing evidence of blocks 1 to ${head} from a peer, ${after} of them after the move`,
  };
};

/** @param lastSignedBy the last height in the watermark file of a node's guard. */
export const createCometbftView = (
  net: Testnet,
  clock: Clock,
  lastSignedBy: (node: DrillNode['name']) => number,
  { publicKey, key }: Pick<TestedValidator, 'publicKey' | 'key'> = net,
): ChainView => ({
  config: { kind: 'cometbft', chainId: net.chainId, publicKey },
  vantages: [
    { name: 'peer-1', url: net.getRpcUrl(1) },
    { name: 'peer-2', url: net.getRpcUrl(2) },
  ],
  keyFile: key,
  unitName: defaultUnitName,
  start: async () => {
    net.startPeers();
    await net.waitHeight(2);
  },
  head: () => net.head(),
  firstSignedAbove: async (height) => {
    for (let next = height + 1; next <= (await net.head()); next += 1) {
      if (await net.signedAt(next, toAddress(publicKey)))
        return { height: next, atMs: clock.monotonicMs() };
    }
    return null;
  },
  waitForEvidence: async (height) => {
    for (
      let poll = 0;
      poll < maxPolls && (await net.head()) < height + evidenceHeights;
      poll += 1
    ) {
      await clock.sleep(pollMs);
    }
  },
  findings: (range) =>
    collectFindings(net, range, lastSignedBy(range.oldNode), toAddress(publicKey)),
  makeValidatorEssential: async () => {
    await net.stopPeer(3);
    return 'One of the four validators stops, so the chain needs this validator to reach two thirds of the votes.';
  },
  close: () => net.close(),
});

interface NetworkOptions {
  readonly dir: string;
  readonly clock: Clock;
  readonly guarded: boolean;
  readonly progress: (line: string) => void;
  readonly tested?: number;
  readonly commitMs?: number;
}

export const prepareTestnet = async (options: NetworkOptions): Promise<Testnet> => {
  const binary = await cometbftBinary(options.progress);
  const dir = join(options.dir, 'c');
  mkdirSync(dir, { recursive: true });
  const net = new Testnet({ ...options, dir, binary });
  await net.prepare(options);
  return net;
};

/**
 * The chain as one of its validators under test sees it.
 * @param options.unitName must differ between validators that share a machine.
 */
export const joinTestnet = (
  net: Testnet,
  options: { clock: Clock; index: number; unitName: string },
): DrillChain => {
  const { clock, index, unitName } = options;
  const tested = net.tested[index];
  if (!tested) throw new Error(`the test chain has no validator ${index}`);
  const brokenFile = ({ sandbox, validator }: DrillNode): string =>
    join(sandbox.root, `${validator}.broken`);
  const stateFile = ({ sandbox, validator }: DrillNode): string =>
    join(sandbox.root, 'var', 'lib', 'baton', validator, 'watermark.json');
  const stateFiles = new Map<string, string>();
  return {
    ...createCometbftView(
      net,
      clock,
      (name) => readLastSignedHeight(stateFiles.get(name) ?? ''),
      tested,
    ),
    unitName,
    setUp: async (node) => {
      const homeIndex = tested.homes[stateFiles.size];
      if (homeIndex === undefined) throw new Error(`the test chain has no home for ${node.name}`);
      stateFiles.set(node.name, stateFile(node));
      const home = net.homes[homeIndex];
      return {
        unit: {
          argv: [
            'sh',
            '-c',
            `test ! -e ${brokenFile(node)} && exec "$@"`,
            'cometbft',
            ...net.getArgv(homeIndex),
          ],
          restart: 'always',
          stopMs: 2_000,
        },
        guardChain: {
          kind: 'cometbft',
          chainId: net.chainId,
          publicKey: tested.publicKey,
          socket: `unix://${home?.socket ?? ''}`,
          rpc: home?.rpc ?? '',
        },
        alwaysRuns: true,
      };
    },
    breakProcess: async (node) => {
      writeFileSync(brokenFile(node), '');
      await node.sandbox.killUnit(unitName);
    },
    repair: (node) => {
      rmSync(brokenFile(node), { force: true });
    },
  };
};

export const createCometbftChain = async (options: NetworkOptions): Promise<DrillChain> =>
  joinTestnet(await prepareTestnet(options), {
    clock: options.clock,
    index: 0,
    unitName: defaultUnitName,
  });
