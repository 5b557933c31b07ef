import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RunProgram } from '../../../chains/shared/node/node.ts';
import type { SolanaNode } from '../../../chains/solana/config.ts';
import { SolanaDriver } from '../../../chains/solana/node/driver.ts';
import { votesFile } from '../../../chains/solana/node/saved-votes.ts';
import type { SolanaConsensus } from '../../../chains/solana/protocol/node-rpc.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { agaveValidator } from './fakes/solana/agave-validator.ts';
import { createAdminHandler } from './fakes/solana/admin.ts';
import { fdctl } from './fakes/solana/fdctl.ts';
import { keypairFile, SolanaCluster, type FakeSolanaNode } from './fakes/solana/server.ts';
import type { NodeUnits } from '../../support/systemd/node-units.ts';
import { t } from '../../support/core.ts';
import { ChainHarness, createUnits, type Done } from './harness.ts';
import type { NodePair } from './scenarios.ts';
import { toPlainLaunch } from '../../support/guard/plain-launch.ts';
import { clock } from '../../support/virtual-time.ts';

/**
 * Two validators of one vote account on a fake protocol server, each under its own driver with its
 * client's commands.
 */

const inside: Readonly<Record<string, typeof fdctl>> = { 'agave-validator': agaveValidator, fdctl };

/** Runs the fake programs in this process, with the same arguments and errors. */
const runAgainst =
  (node: FakeSolanaNode): RunProgram =>
  async ([program = '', ...args], { timeoutMs, input }) => {
    const call = async (ledger: string, method: string, params: unknown): Promise<unknown> => {
      if (!node.up || ledger !== node.ledger) throw new Error('Connection refused');
      if (!node.wedged) return createAdminHandler(node)(method, params);
      await clock.sleep(durationMs(timeoutMs));
      throw new Error('Killed');
    };
    const result = await inside[program]?.(args, input?.toString('utf8') ?? '', call).then(
      (stdout) => ({ exitCode: 0, stdout }),
      () => ({ exitCode: 1, stdout: '' }),
    );
    return result ?? { exitCode: 127, stdout: '' };
  };

const unit = 'sol.service';
/** A 40th of a real slot, so that two hundred slots are two seconds. */
export const slotMs = 10;

export interface SolanaSide {
  readonly stand: FakeSolanaNode;
  readonly units: NodeUnits;
  readonly driver: SolanaDriver;
  /** The driver of a new guard on this node. */
  boot(): SolanaDriver;
  readonly node: SolanaNode;
}

export class SolanaHarness extends ChainHarness {
  readonly cluster = new SolanaCluster();

  key(): Buffer {
    return Buffer.from(this.cluster.identity.text);
  }

  async side(
    name: string,
    options: {
      client?: SolanaNode['client'];
      stopMs?: number;
      execStart?: string;
    } = {},
  ): Promise<SolanaSide> {
    const ledger = join(this.root, name);
    const stand = this.cluster.node({ name, ledger });
    await stand.start();
    const client = options.client ?? 'agave';
    const program = client === 'agave' ? 'agave-validator' : 'fdctl';
    const configFile = join(ledger, 'config.toml');
    writeFileSync(configFile, `[ledger]\n  path = "${ledger}"\n`);
    const node: { -readonly [K in keyof SolanaNode]: SolanaNode[K] } = {
      kind: 'solana',
      client,
      command: [program],
      ledger,
      configFile,
      identity: this.cluster.identity.address,
      spareIdentity: stand.spare.address,
      spareKeypair: keypairFile(join(ledger, 'spare.json'), stand.spare),
      rpc: stand.url,
    };
    const units = createUnits(unit, stand, node);
    const deps = this.nodeDeps(ledger, unit, units, options.stopMs ?? 10_000);
    const run = runAgainst(stand);
    const start =
      client === 'agave' ? `--identity ${node.spareKeypair}` : `run --config ${configFile}`;
    const launch = toPlainLaunch(options.execStart ?? `${program} ${start}`);
    const boot = (): SolanaDriver =>
      new SolanaDriver({ ...deps, run, readLaunch: async () => launch, chain: node });
    return { stand, units, node, driver: boot(), boot };
  }

  protected done(): readonly Done[] {
    return this.cluster.votes.map(({ node, slot }) => ({ node, at: slot }));
  }

  conflicts(): number {
    return this.cluster.doubles + this.cluster.forgotten;
  }

  head(): number {
    return this.cluster.slot;
  }

  close(): Promise<void> {
    return this.cluster.close();
  }
}

const toPair = (harness: SolanaHarness, amber: SolanaSide, birch: SolanaSide): NodePair => ({
  bench: harness,
  amber,
  birch,
  unit,
  chain: {
    kind: 'solana',
    genesisHash: harness.cluster.genesisHash,
    voteAccount: harness.cluster.voteAccount,
    identity: harness.cluster.identity.address,
  },
  margin: 200,
  // One second.
  maxPlannedGap: 100,
  lostDuties: 100,
  movePlanned: async () => {
    await amber.driver.demote(harness.never);
    const handover = (await amber.driver.handover())?.bytes ?? null;
    await harness.activate(birch.driver, { floor: harness.floor(100_000), handover, term: t(2) });
  },
  copyHome: () => {
    const { slot, consensus } = harness.cluster;
    const { ledger, identity } = amber.node;
    const kept = [votesFile(ledger, identity, consensus), join(ledger, 'state')];
    for (const path of kept) cpSync(path, `${path}.copy`, { recursive: true });
    return async () => {
      await amber.stand.stop();
      for (const path of kept) cpSync(`${path}.copy`, path, { recursive: true });
      amber.stand.head.backTo(slot);
    };
  },
  startWithKey: async () => {
    await amber.stand.start();
    amber.stand.addVoter(harness.cluster.voter);
    amber.stand.setIdentity(harness.cluster.identity, false, true);
  },
});

export const createPair = async (
  harness: SolanaHarness,
  consensus: SolanaConsensus,
): Promise<NodePair> => {
  harness.cluster.consensus = consensus;
  const amber = await harness.side('amber');
  const birch = await harness.side('birch');
  return toPair(harness, amber, birch);
};
