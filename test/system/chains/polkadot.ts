import { join } from 'node:path';
import type { PolkadotNode } from '../../../chains/polkadot/config.ts';
import { createPolkadotDriver } from '../../../chains/polkadot/node/driver.ts';
import {
  FakePolkadot,
  createSessionKeys,
  listKeys,
  type FakePolkadotNode,
  type SessionKeys,
} from './fakes/polkadot/server.ts';
import type { NodeUnits } from '../../support/systemd/node-units.ts';
import { loseContent } from '../../../local/node/tmpfs.ts';
import { ChainHarness, createUnits, type Done } from './harness.ts';
import type { NodePair } from './scenarios.ts';
import type { Driver } from '../../../chains/interface/node/driver.ts';
import { toPlainLaunch } from '../../support/guard/plain-launch.ts';

/** Two nodes of one stash on a fake protocol server, each under its own driver, in both modes. */

const unit = 'polkadot.service';
export const blockMs = 20;

export interface PolkadotSide {
  readonly stand: FakePolkadotNode;
  readonly units: NodeUnits;
  readonly driver: Driver;
  /** The driver of a new guard on this node. */
  boot(): Driver;
  readonly keys: SessionKeys;
  readonly keyDir: string;
}

export class PolkadotHarness extends ChainHarness {
  /** The shared keys with insert-key, or else amber's. */
  readonly keys = createSessionKeys('amber');
  readonly chain = new FakePolkadot(this.keys);

  key(keys = this.keys): Buffer {
    return Buffer.from(JSON.stringify({ keys: listKeys(keys) }));
  }

  async side(
    name: string,
    options: {
      mode?: PolkadotNode['mode'];
      stopMs?: number;
      execStart?: string;
      keystore?: string;
      keys?: SessionKeys;
    } = {},
  ): Promise<PolkadotSide> {
    const mode = options.mode ?? 'distinct-keys';
    const keyDir = join(this.root, name, 'run');
    const keystore =
      options.keystore ?? (mode === 'insert-key' ? keyDir : join(this.root, name, 'keystore'));
    const stand = this.chain.node({ name, keystore });
    const keys = options.keys ?? (mode === 'insert-key' ? this.keys : createSessionKeys(name));
    if (mode === 'distinct-keys') {
      stand.keepAll(keys);
    }
    await stand.start();
    const node: { -readonly [K in keyof PolkadotNode]: PolkadotNode[K] } = {
      kind: 'polkadot',
      mode,
      stash: this.chain.stash,
      ...(mode === 'insert-key' && { sessionKeys: keys.all, babeKey: keys.babe }),
      rpc: stand.url,
    };
    const units = createUnits(unit, stand, node);
    const launch = toPlainLaunch(
      options.execStart ?? `polkadot --validator --keystore-path ${keyDir}`,
    );
    const deps = this.nodeDeps(join(this.root, name), unit, units, options.stopMs ?? 3_000);
    const boot = (): Driver =>
      createPolkadotDriver({ ...deps, readLaunch: async () => launch, chain: node });
    return { stand, units, driver: boot(), boot, keys, keyDir };
  }

  protected done(): readonly Done[] {
    return this.chain.bitfields.map(({ node, height }) => ({ node, at: height }));
  }

  conflicts(): number {
    return this.chain.doubles;
  }

  head(): number {
    return this.chain.height;
  }

  close(): Promise<void> {
    return this.chain.close();
  }
}

const toPair = (harness: PolkadotHarness, amber: PolkadotSide, birch: PolkadotSide): NodePair => ({
  bench: harness,
  amber,
  birch,
  unit,
  chain: {
    kind: 'polkadot',
    genesisHash: harness.chain.genesisHash,
    stash: harness.chain.stash,
    mode: 'insert-key',
    patience: 3,
  },
  margin: 10,
  maxPlannedGap: 0,
  // Up to six blocks, of the ten that the driver allows for.
  lostDuties: 1,
  movePlanned: async () => {
    await birch.driver.demote(harness.never);
    harness.chain.setKeys(birch.keys);
    await harness.more('birch', 1);
    await amber.driver.demote(harness.never);
    await harness.activate(birch.driver, { key: Buffer.from('{}'), floor: harness.floor(2) });
  },
  copyHome: () => {
    // Its last finality votes are not on the disk yet.
    const height = harness.chain.height - 2;
    return async () => {
      await amber.stand.stop();
      loseContent(amber.keyDir);
      amber.stand.head.backTo(height);
    };
  },
  startWithKey: () => {
    amber.stand.keepAll(harness.keys);
    return amber.stand.start();
  },
});

/** The planned move uses distinct keys and the other scenarios move one key, to cover both modes. */
export const createPair = async (
  harness: PolkadotHarness,
  isPlanned: boolean,
): Promise<NodePair> => {
  const mode = isPlanned ? 'distinct-keys' : 'insert-key';
  const amber = await harness.side('amber', { mode });
  const birch = await harness.side('birch', { mode });
  return toPair(harness, amber, birch);
};
