import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { NodeDeps, RunProgram } from '../../../chains/node.ts';
import type { SolanaNode } from '../../../chains/solana/config.ts';
import { SolanaDriver } from '../../../chains/solana/driver.ts';
import { votesFile, type SolanaConsensus } from '../../../chains/solana/saved-votes.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { agaveValidator } from './fakes/solana/agave-validator.ts';
import type { Program } from './fakes/solana/ask-admin.ts';
import { fdctl } from './fakes/solana/fdctl.ts';
import {
  keypairFile,
  SolanaCluster,
  standsFor,
  type SolanaNodeStandIn,
} from './fakes/solana/server.ts';
import type { NodeUnits } from './fakes/units.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { runCommand } from '../../../adapters/os/commands.ts';
import { t } from '../../support/core.ts';
import { ChainBench, unitsOf, type Done } from './bench.ts';
import type { ChainFacts } from './facts.ts';
import { runScenarios, type NodePair, type WithPair } from './scenarios.ts';

/**
 * Two validators of one vote account on a protocol server, each under its own driver with the
 * commands of its client.
 */

const programs = join(import.meta.dirname, 'fakes', 'solana');
const inside: Readonly<Record<string, Program>> = { 'agave-validator': agaveValidator, fdctl };

/**
 * The stand-ins without a process for each call: the same arguments, the same refusals. Killed like
 * a process when the time is over.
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
  readonly stand: SolanaNodeStandIn;
  readonly units: NodeUnits;
  readonly driver: SolanaDriver;
  /** The driver of a new guard on this node. */
  boot(): SolanaDriver;
  readonly node: SolanaNode;
}

export class SolanaBench extends ChainBench {
  readonly cluster = new SolanaCluster();

  constructor() {
    super('sol-');
  }

  key(): Buffer {
    return Buffer.from(this.cluster.identity.text);
  }

  async side(
    name: string,
    of: { client?: SolanaNode['client']; stopMs?: number; asProcess?: boolean } = {},
  ): Promise<SolanaSide> {
    const ledger = join(this.root, name);
    const stand = this.cluster.node({ name, ledger });
    await stand.start();
    const client = of.client ?? 'agave';
    const program = client === 'agave' ? 'agave-validator' : 'fdctl';
    const configFile = join(ledger, 'config.toml');
    writeFileSync(configFile, `[ledger]\n  path = "${ledger}"\n`);
    const node: { -readonly [K in keyof SolanaNode]: SolanaNode[K] } = {
      kind: 'solana',
      client,
      command:
        of.asProcess === true ? [process.execPath, join(programs, `${program}.ts`)] : [program],
      ledger,
      configFile,
      identity: this.cluster.identity.address,
      spareIdentity: stand.spare.address,
      spareKeypair: keypairFile(join(ledger, 'spare.json'), stand.spare),
      rpc: stand.url,
    };
    const units = unitsOf(unit, stand, node);
    const parts: NodeDeps = {
      unit,
      stopMs: durationMs(of.stopMs ?? 10_000),
      paths: { keyDir: join(ledger, 'run'), stateDir: join(ledger, 'state') },
      clock: systemClock,
      units,
      run: of.asProcess === true ? runCommand : runInside,
      clearWatermark: () => undefined,
    };
    const boot = (): SolanaDriver => new SolanaDriver({ ...parts, chain: node });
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

const toPair = (bench: SolanaBench, amber: SolanaSide, birch: SolanaSide): NodePair => ({
  bench,
  amber,
  birch,
  unit,
  chain: {
    kind: 'solana',
    genesisHash: bench.cluster.genesisHash,
    voteAccount: bench.cluster.voteAccount,
    identity: bench.cluster.identity.address,
  },
  margin: 200,
  lostDuties: 100,
  movePlanned: async () => {
    await amber.driver.demote(bench.never);
    const handover = (await amber.driver.handover())?.bytes ?? null;
    await birch.driver.activate(
      { key: bench.key(), floor: bench.floor(100_000), handover, term: t(2) },
      bench.never,
    );
  },
  copyHome: () => {
    const { slot, consensus } = bench.cluster;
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
    amber.stand.addVoter(bench.cluster.voter);
    amber.stand.setIdentity(bench.cluster.identity, false, true);
  },
});

const withPair =
  (consensus: SolanaConsensus): WithPair =>
  async (scenario) => {
    const bench = new SolanaBench();
    bench.cluster.consensus = consensus;
    try {
      const amber = await bench.side('amber');
      const birch = await bench.side('birch');
      bench.cluster.run(systemClock, slotMs);
      await amber.driver.activate(
        { key: bench.key(), floor: { kind: 'slot', slot: 0 }, term: t(1) },
        bench.never,
      );
      await bench.more('amber', 5);
      return await scenario(toPair(bench, amber, birch));
    } finally {
      await bench.close();
    }
  };

/** Takes about twenty seconds. */
export const solanaFacts = async (consensus: SolanaConsensus = 'tower'): Promise<ChainFacts> => ({
  chain: `solana, ${consensus}`,
  against: `stand-in for ${standsFor.client} ${standsFor.version}`,
  ...(await runScenarios(withPair(consensus))),
});
