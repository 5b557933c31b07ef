import { writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import type { NearNode } from '../../../chains/near/config.ts';
import { NearDriver } from '../../../chains/near/driver.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { NearStandIn, standsFor, type NearNodeStandIn } from './fakes/near/server.ts';
import type { NodeUnits } from './fakes/units.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { runCommand } from '../../../adapters/os/commands.ts';
import { wipe } from '../../../adapters/os/key-files.ts';
import { ChainBench, unitsOf, type Done } from './bench.ts';
import { proberOf, type ChainFacts } from './facts.ts';
import { returnFacts, type Returning } from './returns.ts';

/** Two neards of one pool on a protocol server, each under its own driver. */

const unit = 'neard.service';
const blockMs = 20;

export interface NearSide {
  readonly stand: NearNodeStandIn;
  readonly units: NodeUnits;
  readonly driver: NearDriver;
  /** The driver of a new guard on this node. */
  boot(): NearDriver;
  /** Where its RPC is now: a stand-in that starts anew has another port. */
  follow(): void;
  readonly keyDir: string;
}

export class NearBench extends ChainBench {
  readonly chain = new NearStandIn();

  constructor() {
    super('near-');
  }

  key(): Buffer {
    return Buffer.from(JSON.stringify(this.chain.key));
  }

  async side(name: string, of: { stopMs?: number; keyFile?: string } = {}): Promise<NearSide> {
    const [home, keyDir] = [join(this.root, name), join(this.root, name, 'run')];
    const stand = this.chain.node({
      name,
      home,
      keyFile: of.keyFile ?? join(keyDir, 'validator_key.json'),
    });
    await stand.start();
    const node: { -readonly [K in keyof NearNode]: NearNode[K] } = {
      kind: 'near',
      accountId: this.chain.account,
      publicKey: this.chain.key.public_key,
      home,
      rpc: stand.url,
    };
    const follow = (): void => {
      node.rpc = stand.url;
    };
    const units = unitsOf(unit, stand, node);
    units.properties['User'] = userInfo().username;
    const boot = (): NearDriver =>
      new NearDriver({
        unit,
        stopMs: durationMs(of.stopMs ?? 3_000),
        paths: { keyDir, stateDir: join(home, 'state') },
        clock: systemClock,
        units,
        run: runCommand,
        clearWatermark: () => undefined,
        chain: node,
        hangUp: () => stand.hangUp(),
      });
    return { stand, units, driver: boot(), boot, follow, keyDir };
  }

  protected done(): readonly Done[] {
    return this.chain.produced.map(({ node, height }) => ({ node, at: height }));
  }

  conflicts(): number {
    return this.chain.doubles;
  }

  protected head(): number {
    return this.chain.height;
  }

  protected end(): Promise<void> {
    return this.chain.close();
  }
}

const bench = async <T>(
  act: (bench: NearBench, amber: NearSide, birch: NearSide) => Promise<T>,
): Promise<T> => {
  const made = new NearBench();
  try {
    const [amber, birch] = [await made.side('amber'), await made.side('birch')];
    made.chain.run(systemClock, blockMs);
    await amber.driver.activate({ key: made.key(), floor: { kind: 'slot', slot: 0 } }, made.never);
    await made.more('amber', 5);
    return await act(made, amber, birch);
  } finally {
    await made.close();
  }
};

const returning = (made: NearBench, amber: NearSide, birch: NearSide): Returning => ({
  made,
  birch: birch.driver,
  margin: 2,
  // Twenty blocks, of the thirty that the driver allows for.
  lostDuties: 10,
  copyHome: () => {
    const { height } = made.chain;
    return async () => {
      await amber.stand.stop();
      wipe(amber.keyDir);
      amber.stand.head.backTo(height);
    };
  },
  stopBirch: () => birch.stand.stop(),
  boot: () => amber.boot(),
  start: async () => void (await amber.units.start(unit)),
  startWithKey: () => {
    writeFileSync(join(amber.keyDir, 'validator_key.json'), made.key());
    return amber.stand.start();
  },
});

/** Takes about ten seconds. */
export const nearFacts = async (): Promise<ChainFacts> => {
  const planned = await bench(async (made, amber, birch) => {
    await amber.driver.demote(made.never);
    await birch.driver.activate({ key: made.key(), floor: made.floor(2) }, made.never);
    await made.more('birch', 5);
    return made.facts('amber', 'birch');
  });
  const crash = await bench(async (made, amber, birch) => {
    const look = proberOf({ kind: 'near', chainId: 'mainnet', accountId: made.chain.account });
    const healthy = await look(birch.stand.url, 'signing');
    await amber.stand.stop();
    const down = await look(birch.stand.url, 'failing');
    const floor = made.floor(2);
    await birch.driver.activate({ key: made.key(), floor }, made.never);
    await made.more('birch', 5);
    const after = await look(birch.stand.url, 'signing');
    return { ...made.facts('amber', 'birch'), floor: floor.slot, probe: { healthy, down, after } };
  });
  const negative = await bench(async (made, _, birch) => {
    await birch.driver.activate({ key: made.key(), floor: { kind: 'slot', slot: 0 } }, made.never);
    await made.more('birch', 5);
    return { conflicts: made.chain.doubles };
  });
  const returns = await returnFacts((act) => bench((...sides) => act(returning(...sides))));
  const against = `stand-in for ${standsFor.client} ${standsFor.version}`;
  return { chain: 'near', against, planned, crash, ...returns, negative };
};
