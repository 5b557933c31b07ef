import { writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import type { NearNode } from '../../../chains/near/config.ts';
import { NearDriver } from '../../../chains/near/node/driver.ts';
import { FakeNear, type FakeNearNode } from './fakes/near/server.ts';
import type { NodeUnits } from '../../support/systemd/node-units.ts';
import { loseContent } from '../../../local/node/tmpfs.ts';
import { ChainHarness, createUnits, type Done } from './harness.ts';
import type { NodePair } from './scenarios.ts';

/** Two neards of one pool on a fake protocol server, each under its own driver. */

const unit = 'neard.service';
export const blockMs = 20;

export interface NearSide {
  readonly stand: FakeNearNode;
  readonly units: NodeUnits;
  readonly driver: NearDriver;
  /** The driver of a new guard on this node. */
  boot(): NearDriver;
  readonly keyDir: string;
}

export class NearHarness extends ChainHarness {
  readonly chain = new FakeNear();

  key(): Buffer {
    return Buffer.from(JSON.stringify(this.chain.key));
  }

  async side(name: string, options: { stopMs?: number; keyFile?: string } = {}): Promise<NearSide> {
    const [home, keyDir] = [join(this.root, name), join(this.root, name, 'run')];
    const stand = this.chain.node({
      name,
      home,
      keyFile: options.keyFile ?? join(keyDir, 'validator_key.json'),
    });
    await stand.start();
    const node: { -readonly [K in keyof NearNode]: NearNode[K] } = {
      kind: 'near',
      accountId: this.chain.account,
      publicKey: this.chain.key.public_key,
      home,
      rpc: stand.url,
    };
    const units = createUnits(unit, stand, node);
    units.settings['User'] = userInfo().username;
    const deps = this.nodeDeps(home, unit, units, options.stopMs ?? 3_000);
    const boot = (): NearDriver =>
      new NearDriver({ ...deps, chain: node, hangUp: () => stand.hangUp() });
    return { stand, units, driver: boot(), boot, keyDir };
  }

  protected done(): readonly Done[] {
    return this.chain.produced.map(({ node, height }) => ({ node, at: height }));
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

const toPair = (harness: NearHarness, amber: NearSide, birch: NearSide): NodePair => ({
  bench: harness,
  amber,
  birch,
  unit,
  chain: { kind: 'near', chainId: 'mainnet', accountId: harness.chain.account },
  margin: 2,
  maxPlannedGap: 20,
  // Twenty blocks, of the thirty that the driver allows for.
  lostDuties: 20,
  movePlanned: async () => {
    await amber.driver.demote(harness.never);
    await harness.activate(birch.driver, { floor: harness.floor(2) });
  },
  copyHome: () => {
    const { height } = harness.chain;
    return async () => {
      await amber.stand.stop();
      loseContent(amber.keyDir);
      amber.stand.head.backTo(height);
    };
  },
  startWithKey: () => {
    writeFileSync(join(amber.keyDir, 'validator_key.json'), harness.key());
    return amber.stand.start();
  },
});

export const createPair = async (harness: NearHarness): Promise<NodePair> => {
  const amber = await harness.side('amber');
  const birch = await harness.side('birch');
  return toPair(harness, amber, birch);
};
