import { cpSync, existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { join } from 'node:path';
import { durationMs, type Clock } from '../../core/safety/time.ts';
import { until } from '../../local/until.ts';
import { listen } from '../../local/loopback.ts';
import { cloudAddress, setUpNetwork, type NodeName } from '../../test/system/rig/net.ts';
import { RigNode } from '../../test/system/rig/node.ts';
import { powerCallMs, type ProfileName } from './profile.ts';
import { LineRecord } from './record.ts';

/**
 * The fixture for every tool: two machines on one network, a record of which node wrote when, and a
 * power switch.
 */

const names = ['amber', 'birch'] as const;
export const recordPath = '/var/record';
export const signerProgram = '/usr/local/lib/signer.mjs';
export const pidPath = '/run/signer.pid';
const healthyMs = 90_000;

export interface BenchOptions {
  readonly dir: string;
  readonly rootfs: string;
  readonly group: string;
  readonly clock: Clock;
  readonly profile: ProfileName;
  /** From the power-off request until the machine is dead and the switch confirms it. */
  readonly fenceMs: number;
  /** The folder of what was built and installed for the machines. */
  readonly built: string;
}

export interface Bench extends BenchOptions {
  readonly amber: RigNode;
  readonly birch: RigNode;
  readonly nodes: readonly [RigNode, RigNode];
  readonly record: LineRecord;
  /** The switch's URL for the nodes. `POST URL/off/NODE` responds once the node is off. */
  readonly powerUrl: string;
  /** The same switch, called directly. */
  cutPower(node: RigNode): Promise<void>;
}

/** The command that every tool starts and stops. */
export const signerArgv = (node: string): string[] => [
  '/usr/bin/node',
  signerProgram,
  ...['--node', node, '--record', recordPath, '--pid', pidPath],
];

/**
 * Disables the tools' units, which Debian enables on installation, and timers that could fire
 * during a run.
 */
const clearUnits = (root: string): void => {
  const wants = join(root, 'etc', 'systemd', 'system');
  rmSync(join(wants, 'timers.target.wants'), { recursive: true, force: true });
  const folder = join(wants, 'multi-user.target.wants');
  for (const name of readdirSync(folder)) if (name.endsWith('.service')) rmSync(join(folder, name));
};

/** Each call takes as long as a call to EC2. */
const startSwitch = async (
  bench: Pick<Bench, 'cutPower' | 'nodes' | 'clock' | 'profile'>,
): Promise<string> => {
  const respond = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    await bench.clock.sleep(powerCallMs(bench.profile));
    const [, verb, name] = (request.url ?? '').split('/');
    const node = bench.nodes.find((candidate) => candidate.name === name);
    if (!node) response.writeHead(404).end();
    else if (verb === 'state') response.end(node.isUp() ? 'on\n' : 'off\n');
    else if (verb === 'off' && request.method === 'POST') {
      await bench.cutPower(node);
      response.end('off\n');
    } else response.writeHead(404).end();
  };
  const server = createServer((request, response) => void respond(request, response));
  return (await listen(server)).replace('127.0.0.1', cloudAddress);
};

/**
 * Creates the machines without booting them. No cleanup is needed: this process is the init of its
 * own namespaces, so everything ends with it.
 */
export const makeBench = async (options: BenchOptions): Promise<Bench> => {
  const { dir, rootfs, clock, group, built } = options;
  setUpNetwork();
  const createNode = (name: NodeName): RigNode => {
    const binds: [string, string][] = [[process.execPath, '/usr/bin/node']];
    const tools = join(built, 'tools');
    if (existsSync(tools)) binds.push([tools, '/opt/tools']);
    binds.push([join(import.meta.dirname, '..', '..', 'dist', 'guard'), '/mnt/guard']);
    const node = new RigNode({
      name,
      dir,
      rootfs,
      clock,
      group,
      binds,
      disk: 'memory',
      diskMiB: 256,
    });
    node.prepare();
    clearUnits(node.root);
    mkdirSync(join(node.root, 'usr', 'local', 'lib'), { recursive: true });
    cpSync(join(built, 'signer.mjs'), join(node.root, signerProgram));
    node.write('/etc/machine-id', `${Buffer.from(name.padEnd(16)).toString('hex')}\n`);
    return node;
  };
  const amber = createNode(names[0]);
  const birch = createNode(names[1]);
  const cutPower = async (node: RigNode): Promise<void> => {
    await clock.sleep(durationMs(options.fenceMs));
    await node.losePower();
  };
  const nodes = [amber, birch] as const;
  const record = new LineRecord(nodes.map(({ root }) => join(root, recordPath)));
  return {
    ...options,
    amber,
    birch,
    nodes,
    record,
    cutPower,
    powerUrl: await startSwitch({ ...options, cutPower, nodes }),
  };
};

export const untilSigns = async ({ clock, record }: Bench, node: NodeName): Promise<void> => {
  const fromMs = clock.epochMs();
  await until(clock, healthyMs, `signing by ${node}`, async () => record.since(node, fromMs) > 10);
};
