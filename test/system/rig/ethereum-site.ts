import { join } from 'node:path';
import { expect } from 'vitest';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { homeSite } from '../../../local/aws/sites.ts';
import { freePort } from '../../../local/loopback.ts';
import { Guide } from '../../support/guide.ts';
import type { PublishedDuty } from '../ethereum/prysm/conflicts.ts';
import { installEthereum, type EthereumPrograms } from '../ethereum/prysm/install.ts';
import { PrysmNet } from '../ethereum/prysm/net.ts';
import { RecordingProxy } from '../ethereum/prysm/proxy.ts';
import { importWallet, indices, mainnetRoot, writeSharedFolder } from './ethereum-files.ts';
import type { Workstation } from './workstation.ts';

/**
 * What the reader of docs/guides/ethereum.md has before its first step: a chain, two vantages, two
 * machines and the keystores. Each client reaches the beacon node through a recorder.
 */

const page = 'docs/guides/ethereum.md';

export const machineIds = { amber: 'i-0a11ce0000000001', birch: 'i-0b0b000000000002' };
export type MachineName = keyof typeof machineIds;

/** The script already runs as root, and keeps its variables. */
const sudo =
  'sudo() { if [ "$1" = -u ]; then user=$2; shift 2; runuser -u "$user" -- "$@"; else "$@"; fi; }';

export class EthereumSite {
  readonly net: PrysmNet;
  readonly vantages: string[] = [];
  readonly #station: Workstation;
  readonly #programs: EthereumPrograms;
  readonly #proxies = new Map<string, RecordingProxy>();
  readonly #guides = new Map<MachineName, Guide>();

  private constructor(station: Workstation, programs: EthereumPrograms, secondsPerSlot: number) {
    this.#station = station;
    this.#programs = programs;
    this.net = new PrysmNet({
      programs,
      fork: 'electra',
      clock,
      validators: 24,
      firstOwn: indices.length,
      secondsPerSlot,
    });
  }

  static async create(station: Workstation, secondsPerSlot: number): Promise<EthereumSite> {
    return new EthereumSite(station, await installEthereum(() => undefined), secondsPerSlot);
  }

  async start(): Promise<void> {
    await this.net.start();
    const east = await this.#startProxy('east');
    const west = await this.#startProxy('west');
    this.vantages.push(east, west);
    for (const name of ['amber', 'birch'] as const) {
      const guide = Guide.read(page);
      // All that differs from the page: the network, and ports, because the machines share one loopback.
      guide.substitute({
        [mainnetRoot]: this.net.genesisValidatorsRoot,
        'slotsPerEpoch: 32': `slotsPerEpoch: ${this.net.slotsPerEpoch}`,
        'validator --mainnet': `validator --chain-config-file=/opt/site/config.yml --monitoring-port=${await freePort()}`,
        'https://beacon.east.example.com': east,
        'https://beacon.west.example.com': west,
        'http://127.0.0.1:3500': await this.#startProxy(name),
        7450: String(await freePort()),
        7500: String(await freePort()),
        // The machines' disks are small.
        '      approvers:': '      minDiskFreeBytes: 1\n      approvers:',
      });
      this.#guides.set(name, guide);
    }
    await writeSharedFolder(this.sharedFolder, this.net);
  }

  /** The machines see it as /opt/site. It holds `validator_keys` and `password.txt`. */
  get sharedFolder(): string {
    return join(this.#station.dir, 'site');
  }

  /** The page, with the ports of this machine. */
  getGuide(name: MachineName): Guide {
    const guide = this.#guides.get(name);
    if (!guide) throw new Error('the site has not started');
    return guide;
  }

  getRecorder(name: MachineName): RecordingProxy {
    const proxy = this.#proxies.get(name);
    if (!proxy) throw new Error('the site has not started');
    return proxy;
  }

  async boot(name: MachineName): Promise<void> {
    await this.#station.boot(name, machineIds[name], [
      `${this.#programs.validator}:/usr/local/bin/validator`,
      `${this.sharedFolder}:/opt/site`,
      `${process.execPath}:/usr/bin/node`,
    ]);
    this.#station.aws.inventory.records.set(machineIds[name], homeSite);
  }

  /** Imports the keystores into a wallet, and starts the installed unit. */
  async startWithWallet(name: MachineName): Promise<void> {
    await this.run(
      name,
      `${importWallet}
      systemctl enable --now prysm-validator`,
    );
  }

  /** Runs a script on a machine, and returns its output. It fails at the first command that does. */
  async run(name: MachineName, script: string): Promise<string> {
    const output = await this.#station.on(
      name,
      `export PATH=/usr/local/bin:$PATH; ${sudo}; cd /; (set -e\n${script}\n) 2>&1; echo "exit $?"`,
    );
    if (process.env['BATON_RIG_TRANSCRIPT'])
      process.stderr.write(`${name}$ ${script}\n${output}\n`);
    expect(output, script).toMatch(/exit 0$/);
    return output;
  }

  async writeFile(name: MachineName, path: string, text: string): Promise<void> {
    await this.#station.on(
      name,
      `echo ${Buffer.from(text).toString('base64')} | base64 -d >${path}`,
    );
  }

  /** Waits until this machine has published a new vote of every key. */
  async waitForVotes(name: MachineName): Promise<void> {
    const { published } = this.getRecorder(name);
    const from = published.length;
    const hasVoted = (index: number): boolean =>
      published.slice(from).some(({ kind, validator }) => kind === 'vote' && validator === index);
    await this.net.until(
      `${name} votes with every key`,
      async () => indices.every(hasVoted),
      300_000,
    );
  }

  listPublished(): PublishedDuty[] {
    return [...this.#proxies.values()].flatMap(({ published }) => published);
  }

  async close(options: { keepLogs: boolean }): Promise<void> {
    await this.net.close(options);
    await Promise.all([...this.#proxies.values()].map((proxy) => proxy.stop()));
  }

  #startProxy(name: string): Promise<string> {
    const proxy = new RecordingProxy({ name, target: this.net.url });
    this.#proxies.set(name, proxy);
    return proxy.start();
  }
}
