import { execFileSync, type ChildProcess } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beacon } from '../../../../chains/ethereum/protocol/beacon.ts';
import { createEndpoint } from '../../../../chains/shared/rpc/round-cache.ts';
import { durationMs, type Clock } from '../../../../core/safety/time.ts';
import { stopSupervised, startSupervised } from '../../../support/guard/supervised-process.ts';
import { freePort } from '../../../../local/loopback.ts';
import { chainId, epochLengths, writeGenesis, type GenesisOptions } from './genesis.ts';

/** A real Ethereum chain on 127.0.0.1: geth, Prysm's beacon node, and its validator clients. */

const pollMs = durationMs(250);
const common = [
  '--accept-terms-of-use',
  '--chain-config-file=config.yml',
  '--disable-monitoring',
  `--suggested-fee-recipient=0x${'11'.repeat(20)}`,
];

export interface NetOptions extends GenesisOptions {
  readonly clock: Clock;
  /** One client runs the validators from this index on, and so keeps the chain going. */
  readonly firstOwn: number;
}

/** Arguments of a client that has these development keys itself. */
export const withKeys = (first: number, count: number): string[] => [
  `--interop-start-index=${first}`,
  `--interop-num-validators=${count}`,
];

export class PrysmNet {
  readonly #options: NetOptions;
  readonly #children: ChildProcess[] = [];
  readonly folder = mkdtempSync(join(tmpdir(), 'baton-prysm-'));
  url = '';
  genesisValidatorsRoot = '';

  constructor(options: NetOptions) {
    this.#options = options;
  }

  get slotsPerEpoch(): number {
    return epochLengths[this.#options.fork];
  }

  #run(name: string, args: readonly string[]): ChildProcess {
    const child = startSupervised(this.folder, name, args);
    this.#children.push(child);
    return child;
  }

  async #startNodes(): Promise<void> {
    const { programs, fork } = this.#options;
    const engine = await freePort();
    const rest = await freePort();
    this.url = `http://127.0.0.1:${rest}`;
    this.#run('geth', [
      programs.geth,
      '--datadir=geth',
      `--networkid=${chainId}`,
      '--syncmode=full',
      '--config=geth.toml',
      '--nat=none',
      '--ipcdisable',
      '--cache=64',
      '--authrpc.addr=127.0.0.1',
      `--authrpc.port=${engine}`,
      '--authrpc.jwtsecret=jwt',
    ]);
    const ports = ['rpc', 'p2p-tcp', 'p2p-udp', 'p2p-quic'].map(
      async (name) => `--${name}-port=${await freePort()}`,
    );
    this.#run('beacon', [
      programs.beacon,
      ...common,
      ...['--datadir=beacon', '--genesis-state=genesis.ssz', '--subscribe-all-subnets'],
      ...['--min-sync-peers=0', '--minimum-peers-per-subnet=0'],
      ...['--bootstrap-node=', '--no-discovery'],
      ...['--contract-deployment-block=0', '--interop-eth1data-votes'],
      ...[`--chain-id=${chainId}`, `--network-id=${chainId}`],
      ...[`--execution-endpoint=http://127.0.0.1:${engine}`, '--jwt-secret=jwt'],
      ...['http-host', 'rpc-host', 'p2p-local-ip', 'p2p-host-ip'].map(
        (name) => `--${name}=127.0.0.1`,
      ),
      `--http-port=${rest}`,
      ...(await Promise.all(ports)),
      ...(fork === 'fulu' ? ['--supernode'] : []),
    ]);
  }

  async start(): Promise<void> {
    const { validators, firstOwn, clock } = this.#options;
    writeGenesis(this.folder, this.#options);
    await this.#startNodes();
    await this.until(
      'the beacon node answers',
      async () =>
        (await beacon.sync(createEndpoint(this.url, clock.timeout(durationMs(2_000))))).headSlot >=
        0,
      240_000,
    );
    this.genesisValidatorsRoot = await beacon.genesisRoot(
      createEndpoint(this.url, clock.timeout(durationMs(2_000))),
    );
    this.client('own', { url: this.url, args: withKeys(firstOwn, validators - firstOwn) });
  }

  /** A validator client on the beacon node at `url`. */
  client(name: string, options: { url: string; args: readonly string[] }): ChildProcess {
    return this.#run(name, [
      this.#options.programs.validator,
      ...common,
      `--datadir=${join(this.folder, name, 'data')}`,
      `--graffiti=${name}`,
      '--enable-beacon-rest-api',
      `--beacon-rest-api-provider=${options.url}`,
      ...options.args,
    ]);
  }

  /** Makes an empty wallet in NAME/wallet. @returns the arguments that open it. */
  wallet(name: string): string[] {
    const home = join(this.folder, name);
    mkdirSync(home, { recursive: true });
    writeFileSync(join(home, 'password'), 'of-a-test-chain');
    const args = [`--wallet-dir=${home}/wallet`, `--wallet-password-file=${home}/password`];
    execFileSync(
      this.#options.programs.validator,
      ['wallet', 'create', '--accept-terms-of-use', '--keymanager-kind=imported', ...args],
      { stdio: 'pipe', env: { ...process.env, HOME: home } },
    );
    return args;
  }

  async headSlot(): Promise<number> {
    return (
      await beacon.sync(createEndpoint(this.url, this.#options.clock.timeout(durationMs(5_000))))
    ).headSlot;
  }

  async nowSlot(): Promise<number> {
    return (
      await beacon.sync(createEndpoint(this.url, this.#options.clock.timeout(durationMs(5_000))))
    ).nowSlot;
  }

  /** @throws on timeout. */
  async until(what: string, holds: () => Promise<boolean>, limitMs: number): Promise<void> {
    const { clock } = this.#options;
    for (let poll = 0; poll < limitMs / pollMs; poll += 1) {
      if (await holds().catch(() => false)) return;
      await clock.sleep(pollMs);
    }
    throw new Error(`not within ${limitMs / 1_000} s: ${what} (logs in ${this.folder})`);
  }

  async untilSlot(slot: number): Promise<void> {
    await this.until(
      `slot ${slot}`,
      async () => (await this.nowSlot()) >= slot,
      (slot + 40) * this.#options.secondsPerSlot * 1_000,
    );
  }

  async close({ keepLogs }: { keepLogs: boolean }): Promise<void> {
    await Promise.all(this.#children.map((child) => stopSupervised(child)));
    if (!keepLogs) rmSync(this.folder, { recursive: true, force: true });
  }
}
