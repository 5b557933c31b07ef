import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RunProgram } from '../../../chains/shared/node/node.ts';
import type { SolanaNode } from '../../../chains/solana/config.ts';
import { SolanaDriver } from '../../../chains/solana/node/driver.ts';
import { votesFile } from '../../../chains/solana/node/saved-votes.ts';
import type { SolanaConsensus } from '../../../chains/solana/protocol/node-rpc.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { agaveValidator } from './fakes/solana/agave-validator.ts';
import type { Program } from './fakes/solana/admin-client.ts';
import { fdctl } from './fakes/solana/fdctl.ts';
import {
  keypairFile,
  SolanaCluster,
  fakedClient,
  type FakeSolanaNode,
} from './fakes/solana/server.ts';
import type { NodeUnits } from '../../support/systemd/node-units.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { runCommand } from '../../../adapters/os/commands.ts';
import { t } from '../../support/core.ts';
import { ChainHarness, createUnits, type Done } from './harness.ts';
import type { ChainFacts } from './facts.ts';
import { runScenarios, type NodePair } from './scenarios.ts';
import { toPlainLaunch } from '../../support/guard/plain-launch.ts';

/**
 * Two validators of one vote account on a fake protocol server, each under its own driver with its
 * client's commands.
 */

const programs = join(import.meta.dirname, 'fakes', 'solana');
const inside: Readonly<Record<string, Program>> = { 'agave-validator': agaveValidator, fdctl };

/**
 * Runs the fake programs in this process, with the same arguments and errors. A timeout kills them
 * like a process.
 */
export const runInside: RunProgram = async ([program = '', ...args], { timeoutMs, input }) => {
  const ending = new AbortController();
  const ended = inside[program]?.(args, input?.toString('utf8') ?? '').then(
    () => 0,
    () => 1,
  );
  const killed = systemClock.sleep(durationMs(timeoutMs), ending.signal).then(
    () => 137,
    () => 137,
  );
  const exitCode = await Promise.race([ended ?? Promise.resolve(127), killed]);
  ending.abort();
  return { exitCode, stdout: '' };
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

  constructor() {
    super('sol-');
  }

  key(): Buffer {
    return Buffer.from(this.cluster.identity.text);
  }

  async side(
    name: string,
    options: {
      client?: SolanaNode['client'];
      stopMs?: number;
      asProcess?: boolean;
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
      command:
        options.asProcess === true
          ? [process.execPath, join(programs, `${program}.ts`)]
          : [program],
      ledger,
      configFile,
      identity: this.cluster.identity.address,
      spareIdentity: stand.spare.address,
      spareKeypair: keypairFile(join(ledger, 'spare.json'), stand.spare),
      rpc: stand.url,
    };
    const units = createUnits(unit, stand, node);
    const deps = this.nodeDeps(ledger, unit, units, options.stopMs ?? 10_000);
    const run = options.asProcess === true ? runCommand : runInside;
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

  protected end(): Promise<void> {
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

const createPair = async (
  harness: SolanaHarness,
  consensus: SolanaConsensus,
): Promise<NodePair> => {
  harness.cluster.consensus = consensus;
  const amber = await harness.side('amber');
  const birch = await harness.side('birch');
  harness.cluster.run(systemClock, slotMs);
  return toPair(harness, amber, birch);
};

/** Takes about twenty seconds. */
export const solanaFacts = async (consensus: SolanaConsensus = 'tower'): Promise<ChainFacts> => ({
  chain: `solana, ${consensus}`,
  against: `stand-in for ${fakedClient.client} ${fakedClient.version}`,
  ...(await runScenarios(
    () => new SolanaHarness(),
    (harness) => createPair(harness, consensus),
  )),
});
