import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getGuardUnit } from '../../core/guard/installed-facts.ts';
import { validatorId } from '../../core/safety/ids.ts';
import type { Clock } from '../../core/safety/time.ts';
import { NodeSandbox } from '../../local/node/sandbox.ts';
import { cometbftBinary } from '../../local/testnet/binary.ts';
import { Testnet } from '../../local/testnet/testnet.ts';
import { Recorder } from './recorder.ts';

/** A real chain on which one of four validators has three machines, each with a node and a signer. */

export const id = validatorId.parse('bench');
export const names = ['amber', 'birch', 'cedar'] as const;
export type Name = (typeof names)[number];
export const nodeUnit = 'cometbft.service';
export const signerUnit = getGuardUnit({ validator: id });

export interface Cluster {
  readonly net: Testnet;
  readonly recorder: Recorder;
  readonly nodes: Readonly<Record<Name, NodeSandbox>>;
  close(): Promise<void>;
}

/** What the set-up of the signers may use. */
export interface Site extends Pick<Cluster, 'net' | 'recorder'> {
  readonly dir: string;
  readonly clock: Clock;
  readonly cleanups: (() => Promise<void>)[];
}

export interface Machine {
  readonly name: Name;
  readonly sandbox: NodeSandbox;
  /** Where the signer reaches its node, through the recorder. */
  readonly socket: string;
  readonly rpc: string;
}

interface SignerSetUp {
  readonly endpoints?: Readonly<Record<string, string>>;
  readonly getEnv?: (name: Name) => Record<string, string>;
  /** Writes the signer's files. @returns its command. */
  readonly install: (machine: Machine) => readonly string[];
}

const startMachine = async (
  { dir, clock, net, recorder, cleanups }: Site,
  { endpoints = {}, getEnv, install }: SignerSetUp,
  name: Name,
): Promise<NodeSandbox> => {
  const root = join(dir, name);
  const sandbox = new NodeSandbox({ root, clock, endpoints, env: getEnv?.(name) ?? {} });
  cleanups.push(() => sandbox.close());
  const home = net.own[names.indexOf(name)] ?? 0;
  const { socket: nodeSocket = '', rpc = '' } = net.homes[home] ?? {};
  const socket = join(dir, `${name}.s`);
  recorder.stand({ name, near: socket, far: nodeSocket });
  await sandbox.prepare();
  // CometBFT leaves its socket behind when it is killed, and does not start while that file exists.
  // The marker file keeps a broken unit from restarting.
  const wrapped = (markerFile: string, before: string, argv: readonly string[]): string[] => [
    'sh',
    '-c',
    `${before} test ! -e ${join(root, markerFile)} && exec "$@"`,
    markerFile,
    ...argv,
  ];
  sandbox.unit(nodeUnit, {
    argv: wrapped('broken-node', `rm -f ${nodeSocket};`, net.getArgv(home)),
    restart: 'always',
  });
  await sandbox.powerOn();
  sandbox.unit(signerUnit, {
    argv: wrapped('broken-signer', '', install({ name, sandbox, socket, rpc })),
    restart: 'always',
    stopMs: 4_000,
  });
  // Start the signer first: a node that gets no public key exits after three seconds.
  await sandbox.systemctl('start', signerUnit);
  await sandbox.systemctl('start', nodeUnit);
  return sandbox;
};

export const startMachines = async (site: Site, setUp: SignerSetUp): Promise<Cluster['nodes']> => {
  site.net.startPeers();
  const nodes = {
    amber: await startMachine(site, setUp, 'amber'),
    birch: await startMachine(site, setUp, 'birch'),
    cedar: await startMachine(site, setUp, 'cedar'),
  };
  await site.net.waitHeight(2);
  return nodes;
};

export const startCluster = async <Signers extends Pick<Cluster, 'nodes'>>(
  clock: Clock,
  progress: (line: string) => void,
  startSigners: (site: Site) => Promise<Signers>,
): Promise<Cluster & Signers> => {
  const dir = mkdtempSync(join(tmpdir(), 'gate-'));
  const cleanups: Site['cleanups'] = [async () => rmSync(dir, { recursive: true, force: true })];
  const close = async (): Promise<void> => {
    for (const cleanup of cleanups.splice(0).toReversed()) {
      await cleanup().catch((error: unknown) => {
        progress(`while cleaning up: ${String(error)}`);
      });
    }
  };
  try {
    const binary = await cometbftBinary(progress);
    const net = new Testnet({ dir: join(dir, 'c'), binary, clock, standbys: 2 });
    await net.prepare({ guarded: true });
    const recorder = new Recorder(clock);
    cleanups.push(
      () => net.close(),
      () => recorder.close(),
    );
    return {
      net,
      recorder,
      close,
      ...(await startSigners({ dir, clock, net, recorder, cleanups })),
    };
  } catch (error) {
    await close();
    throw error;
  }
};
