import { execFile, execFileSync, type ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { until } from '../../../local/until.ts';
import { buildGoPrograms } from '../../support/chains/go-programs.ts';
import { stopSupervised, startSupervised } from '../../support/guard/supervised-process.ts';
import { freePort } from '../../../local/loopback.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { root } from '../../../adapters/os/installation.ts';

/** Real btcd, etcd and lnd on 127.0.0.1. */

export const lnd = {
  name: 'lnd',
  module: 'github.com/lightningnetwork/lnd',
  version: 'v0.18.3-beta.rc3',
  programs: ['cmd/lnd', 'cmd/lncli'],
  tags: 'kvdb_etcd',
  lines: [
    'require github.com/lightningnetwork/lnd/sqldb v1.0.4',
    'replace google.golang.org/protobuf => github.com/lightninglabs/protobuf-go-hex-display v1.30.0-hex-display',
  ],
};
const btcd = {
  name: 'btcd',
  module: 'github.com/btcsuite/btcd',
  version: 'v0.26.2',
  programs: ['.', 'cmd/btcctl'],
};

/** Unpacked, because Debian would start a service. */
const etcdPrograms = (): string => {
  const cwd = join(root, '.cache', 'clients', 'etcd');
  mkdirSync(cwd, { recursive: true });
  if (!existsSync(join(cwd, 'usr/bin/etcd'))) {
    execFileSync(
      'sh',
      [
        '-ec',
        'apt-get download etcd-client etcd-server; for deb in *.deb; do dpkg -x "$deb" .; done',
      ],
      { cwd, stdio: 'pipe' },
    );
  }
  return join(cwd, 'usr/bin');
};

export const lightningPrograms = async (log: (line: string) => void) => ({
  lnd: await buildGoPrograms(lnd, log),
  btcd: await buildGoPrograms(btcd, log),
  etcd: etcdPrograms(),
});

export const soon = <T>(what: string, poll: () => Promise<T>) =>
  until(systemClock, 60_000, what, poll);
const address = async () => `127.0.0.1:${await freePort()}`;
const printed = async (program: string, args: string[]) =>
  (await promisify(execFile)(program, args, { timeout: 30_000 })).stdout;

export class LightningNet {
  readonly folder = mkdtempSync(join(tmpdir(), 'baton-lightning-'));
  readonly #children: ChildProcess[] = [];
  readonly #certificate = join(this.folder, 'btcd.cert');
  readonly #login = [
    '--simnet',
    '--configfile=/dev/null',
    '--rpcuser=u',
    '--rpcpass=p',
    `--rpccert=${this.#certificate}`,
  ];
  #btcd: ChildProcess | undefined;
  rpc = '';
  bin = { lnd: '', btcd: '', etcd: '' };
  etcd = '';

  #run(name: string, argv: string[]) {
    const child = startSupervised(this.folder, name, argv);
    this.#children.push(child);
    return child;
  }

  async start(log: (line: string) => void) {
    this.bin = await lightningPrograms(log);
    this.rpc = await address();
    this.etcd = await this.#startEtcd('etcd');
    await this.startBtcd();
  }

  async #startEtcd(name: string): Promise<string> {
    const host = await address();
    this.#run(name, [
      `${this.bin.etcd}/etcd`,
      `--data-dir=${name}`,
      '--auto-tls',
      '--max-txn-ops=16384',
      '--max-request-bytes=104857600',
      `--listen-client-urls=https://${host}`,
      `--advertise-client-urls=https://${host}`,
      `--listen-peer-urls=http://${await address()}`,
    ]);
    await soon(name, () => this.#etcdctl(host, 'endpoint', 'health'));
    return host;
  }

  #etcdctl(host: string, ...args: string[]): Promise<string> {
    return printed(`${this.bin.etcd}/etcdctl`, [
      `--endpoints=https://${host}`,
      '--insecure-transport=false',
      '--insecure-skip-tls-verify',
      ...args,
    ]);
  }

  async clusterId(): Promise<string> {
    const fields = await this.#etcdctl(this.etcd, 'endpoint', 'status', '--write-out=fields');
    return /^"ClusterID" : (\d+)$/m.exec(fields)?.[1] ?? 'not told';
  }

  /** Starts a second etcd from a snapshot of the first. @returns its address. */
  async copyOfEtcd(): Promise<string> {
    const file = join(this.folder, 'snapshot.db');
    await this.#etcdctl(this.etcd, 'snapshot', 'save', file);
    await this.#etcdctl(
      this.etcd,
      'snapshot',
      'restore',
      file,
      `--data-dir=${join(this.folder, 'copy')}`,
      '--initial-cluster-token=copy',
    );
    return this.#startEtcd('copy');
  }

  async startBtcd(...more: string[]) {
    if (this.#btcd) await stopSupervised(this.#btcd, 'TERM');
    this.#btcd = this.#run('btcd', [
      `${this.bin.btcd}/btcd`,
      ...this.#login,
      '--datadir=btcd',
      '--logdir=btcd',
      '--rpckey=btcd.key',
      '--nolisten',
      '--txindex',
      `--rpclisten=${this.rpc}`,
      ...more,
    ]);
    await soon('btcd', () => this.btcctl('getblockcount'));
  }

  btcctl(...args: string[]) {
    return printed(`${this.bin.btcd}/btcctl`, [...this.#login, `--rpcserver=${this.rpc}`, ...args]);
  }

  /** The lines of lnd.conf for this network. */
  listSettings(certificate: string): string[] {
    return [
      'bitcoin.simnet=true',
      'nobootstrap=true',
      'no-macaroons=true',
      'no-rest-tls=true',
      `btcd.rpchost=${this.rpc}`,
      'btcd.rpcuser=u',
      'btcd.rpcpass=p',
      `btcd.rpccert=${certificate}`,
    ];
  }

  /** Writes the home of an lnd, with an `lncli` for it. */
  async node(name: string, conf: string) {
    const home = join(this.folder, name);
    const [listen, rpc, rest] = [await address(), await address(), await address()];
    const script = (program: string, line: string) =>
      writeFileSync(join(home, program), `#!/bin/sh\n${line}\n`, { mode: 0o755 });
    mkdirSync(home);
    writeFileSync(
      join(home, 'lnd.conf'),
      [
        conf,
        ...this.listSettings(this.#certificate),
        `listen=${listen}`,
        `rpclisten=${rpc}`,
        `restlisten=${rest}`,
        '',
      ].join('\n'),
    );
    script(
      'lncli',
      `exec '${this.bin.lnd}/lncli' --lnddir='${home}' --network=simnet --no-macaroons --rpcserver=${rpc} "$@"`,
    );
    return {
      home,
      listen,
      rest,
      script,
      start: (...more: string[]) =>
        this.#run(name, [`${this.bin.lnd}/lnd`, `--lnddir=${home}`, ...more]),
      ask: async <T = Record<string, string>>(...args: string[]) =>
        JSON.parse(await printed(join(home, 'lncli'), args)) as T,
    };
  }

  async close() {
    await Promise.all(this.#children.map((child) => stopSupervised(child)));
  }
}
