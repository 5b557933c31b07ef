import { createHash } from 'node:crypto';
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { durationMs, type Clock } from '../../../core/safety/time.ts';
import { randomHex } from '../../../adapters/os/clock.ts';
import { logFailure } from '../../../adapters/os/failure-log.ts';
import { toPrivateKey, getRawPublicKey } from '../../../adapters/os/ed25519.ts';
import { programFile } from '../../../adapters/os/installation.ts';
import { Ledger } from '../../../local/ticker/ledger.ts';
import type { ChainView, DrillChain, DrillNode, Findings } from './chain.ts';

/** The ticker chain under the generic systemd driver. It needs only Node. */

const evidenceHeights = 8;
const pollMs = durationMs(50);
const maxPolls = 2_000;

const collectFindings = (
  ledger: Ledger,
  { from, newNode, oldNode }: Parameters<ChainView['findings']>[0],
): Findings => {
  const firstNew =
    newNode === null
      ? undefined
      : ledger.landed.find(({ node, height }) => node === newNode && height > from);
  const late =
    firstNew === undefined
      ? 0
      : ledger.landed.filter(({ node, height }) => node === oldNode && height >= firstNew.height)
          .length;
  const signed = new Set(ledger.landed.map(({ height }) => height));
  const missed = Array.from(
    { length: Math.max(0, ledger.height - 1 - from) },
    (_, index) => from + 1 + index,
  ).filter((height) => !signed.has(height)).length;
  return {
    blocks: ledger.height,
    doubleSigned: ledger.equivocations.length,
    late,
    missed,
    how: `the test chain compared all signed messages of each height up to ${ledger.height}`,
  };
};

export interface TickerView {
  readonly view: ChainView;
  readonly ledger: Ledger;
  readonly seed: Buffer;
  /** The endpoint that the nodes' daemons query and send their signatures to. */
  readonly url: string;
}

export const createTickerView = async (
  clock: Clock,
  unitName = 'tickd.service',
  blockMs?: number,
): Promise<TickerView> => {
  const ledger = new Ledger({ clock });
  const urls = await ledger.start(3, blockMs);
  const seed = createHash('sha256').update(randomHex(32)).digest();
  const view: ChainView = {
    config: {
      kind: 'systemd',
      progressPath: `/progress/${getRawPublicKey(toPrivateKey(seed)).toString('hex')}`,
      progressPointer: '/lastSigned',
      headPath: '/head',
      headPointer: '/height',
    },
    vantages: [
      { name: 'east', url: urls[0] ?? '' },
      { name: 'west', url: urls[1] ?? '' },
    ],
    keyFile: seed.toString('base64'),
    unitName,
    start: async () => undefined,
    head: async () => ledger.height,
    firstSignedAbove: async (height) => {
      const found = ledger.landed.find((signature) => signature.height > height);
      return found ? { height: found.height, atMs: found.atMs } : null;
    },
    waitForEvidence: async (height) => {
      for (let poll = 0; poll < maxPolls && ledger.height < height + evidenceHeights; poll += 1) {
        await clock.sleep(pollMs);
      }
    },
    findings: async (range) => collectFindings(ledger, range),
    makeValidatorEssential: async () => {
      ledger.needs(getRawPublicKey(toPrivateKey(seed)).toString('base64'));
      return 'The other validators leave, so the chain makes a block only when this validator signs.';
    },
    close: () => ledger.close(),
  };
  return { view, ledger, seed, url: urls[2] ?? '' };
};

/** Lets a node follow the chain: `file` always holds what its health command prints. */
const followChain = (ledger: Ledger, file: string): void => {
  const write = (): void => {
    try {
      writeFileSync(`${file}.new`, JSON.stringify({ synced: true, height: ledger.height }));
      renameSync(`${file}.new`, file);
    } catch (error) {
      logFailure('Writing a node’s height', error);
    }
  };
  write();
  ledger.events.on('height', write);
};

/** @param unitName must differ between validators that share a machine. */
export const createTickerChain = async (
  clock: Clock,
  unitName?: string,
  blockMs?: number,
): Promise<DrillChain> => {
  const { view, ledger, seed, url } = await createTickerView(clock, unitName, blockMs);
  const getDataDir = (node: DrillNode): string =>
    join(node.sandbox.root, 'var', 'tick', node.validator);
  const getDataFile = (node: DrillNode, name: string): string => join(getDataDir(node), name);
  return {
    ...view,
    setUp: async (node, { withKey }) => {
      const keyDir = withKey
        ? join(node.sandbox.root, 'var', 'keys')
        : join(node.sandbox.root, 'run', 'baton', node.validator);
      mkdirSync(getDataDir(node), { recursive: true });
      if (withKey) {
        mkdirSync(keyDir, { recursive: true });
        node.sandbox.write('var/keys/key', seed.toString('base64'), 0o400);
      }
      const env = {
        TICK_URL: url,
        TICK_NODE: node.name,
        TICK_KEY_DIR: keyDir,
        TICK_DIR: getDataDir(node),
      };
      followChain(ledger, getDataFile(node, 'health'));
      return {
        unit: {
          argv: [process.execPath, programFile('local/ticker/tickd.ts')],
          env,
          stopMs: 1_000,
        },
        guardChain: {
          kind: 'systemd',
          // Not Node: each guard runs these twice a second or more, and there may be dozens.
          healthCommand: ['cat', getDataFile(node, 'health')],
          readinessCommand: ['sh', '-c', 'kill -0 "$(cat "$0")"', getDataFile(node, 'ready')],
          watermarkCommand: ['cat', getDataFile(node, 'slot')],
          stateCheckCommand: null,
        },
        alwaysRuns: false,
      };
    },
    breakProcess: async (node) => {
      writeFileSync(getDataFile(node, 'broken'), '');
      await node.sandbox.killUnit(view.unitName);
    },
    repair: (node) => {
      rmSync(getDataFile(node, 'broken'), { force: true });
    },
  };
};
