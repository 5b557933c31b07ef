import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { randomHex } from '../../../../adapters/os/clock.ts';
import type { EthereumPrograms } from './install.ts';

/** The files that a new chain starts from. It has every fork up to its own from the first slot. */

export interface GenesisOptions {
  readonly programs: EthereumPrograms;
  readonly fork: 'electra' | 'fulu';
  readonly validators: number;
  readonly secondsPerSlot: number;
  /** More lines for the consensus configuration. */
  readonly settings?: readonly string[];
}

/** Fulu's list of coming proposers has a size that is compiled in. */
export const epochLengths = { electra: 8, fulu: 32 } as const;
export const chainId = 1337;
const forks = ['altair', 'bellatrix', 'capella', 'deneb', 'electra', 'fulu'];
const farEpoch = 2n ** 64n - 1n;

const consensusConfig = ({ fork, secondsPerSlot, settings = [] }: GenesisOptions): string =>
  [
    'CONFIG_NAME: interop',
    'PRESET_BASE: interop',
    'MIN_GENESIS_ACTIVE_VALIDATOR_COUNT: 16',
    'GENESIS_FORK_VERSION: 0x20000089',
    ...forks.flatMap((name, at) => [
      `${name.toUpperCase()}_FORK_VERSION: 0x2000009${at}`,
      `${name.toUpperCase()}_FORK_EPOCH: ${at <= forks.indexOf(fork) ? 0 : farEpoch}`,
    ]),
    // A validator may exit immediately.
    'SHARD_COMMITTEE_PERIOD: 0',
    'TERMINAL_TOTAL_DIFFICULTY: 0',
    `SECONDS_PER_SLOT: ${secondsPerSlot}`,
    `SLOT_DURATION_MS: ${secondsPerSlot * 1_000}`,
    `SLOTS_PER_EPOCH: ${epochLengths[fork]}`,
    `DEPOSIT_CONTRACT_ADDRESS: 0x${'42'.repeat(20)}`,
    `DEPOSIT_CHAIN_ID: ${chainId}`,
    `DEPOSIT_NETWORK_ID: ${chainId}`,
    ...settings,
    '',
  ].join('\n');

interface ExecutionGenesis {
  readonly alloc: object;
}

export const writeGenesis = (cwd: string, options: GenesisOptions): void => {
  const { programs, fork, validators } = options;
  const run = (program: string, ...args: string[]): string =>
    execFileSync(program, args, { cwd, encoding: 'utf8', stdio: 'pipe' });
  const generate = (...more: string[]): string =>
    run(
      programs.prysmctl,
      'testnet',
      'generate-genesis',
      `--fork=${fork}`,
      `--num-validators=${validators}`,
      '--genesis-time-delay=15',
      '--chain-config-file=config.yml',
      '--output-ssz=genesis.ssz',
      '--geth-genesis-json-out=geth.json',
      ...more,
    );
  writeFileSync(join(cwd, 'config.yml'), consensusConfig(options));
  writeFileSync(join(cwd, 'jwt'), randomHex(32));
  // No flag keeps geth from listening on every address.
  writeFileSync(
    join(cwd, 'geth.toml'),
    '[Node.P2P]\nListenAddr = "127.0.0.1:0"\nMaxPeers = 0\nNoDiscovery = true\n',
  );
  // Prysm brings the deposit contract, and geth the system contracts.
  generate();
  const draft = JSON.parse(readFileSync(join(cwd, 'geth.json'), 'utf8')) as ExecutionGenesis;
  const { alloc } = JSON.parse(run(programs.geth, '--dev', 'dumpgenesis')) as ExecutionGenesis;
  writeFileSync(
    join(cwd, 'draft.json'),
    JSON.stringify({
      ...draft,
      difficulty: '0x0',
      baseFeePerGas: '0x3b9aca00',
      alloc: { ...alloc, ...draft.alloc },
    }),
  );
  generate('--geth-genesis-json-in=draft.json');
  run(programs.geth, 'init', '--datadir=geth', 'geth.json');
};
