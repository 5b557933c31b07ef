import { createHash } from 'node:crypto';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { cloudContext } from '../../../cli/operations/sandbox/context.ts';
import type { Context } from '../../../cli/operations/context.ts';
import type { Clock } from '../../../core/safety/time.ts';
import type { Artifacts } from '../../../local/deployment.ts';
import { loadBuiltArtifacts } from '../../../infra/build/artifacts.ts';
import { nodePrincipal, operatorArns, startCloud, type Cloud } from '../../../local/cloud.ts';
import type { ChainView } from '../../../cli/operations/sandbox/chain.ts';
import {
  createCometbftView,
  readLastSignedHeight,
} from '../../../cli/operations/sandbox/chain-cometbft.ts';
import { createTickerView } from '../../../cli/operations/sandbox/chain-ticker.ts';
import {
  drillTiming,
  enrol,
  ids,
  createSilentOutput,
  validator,
  type ScenarioConfig,
} from '../../../cli/operations/sandbox/enrol.ts';
import { active, standby, Testnet } from '../../../local/testnet/testnet.ts';
import {
  chainAddress,
  cloudAddress,
  setUpNetwork,
  ledgerAddress,
  nodeAddress,
  type NodeName,
} from './net.ts';
import { RigNode } from './node.ts';
import { installPeerKey } from './peers.ts';

/** Two machines, a chain and the local cloud, all installed as an operator would. */

const root = join(import.meta.dirname, '..', '..', '..');
const names = ['amber', 'birch'] as const;
const cometHome = '/var/lib/cometbft';
const cometSocket = '/run/cometbft/privval.sock';
/** A busy machine takes its time. */
const installMs = 120_000;
const guardUnit = `baton-guard@${validator}.service`;
const stateFile = `/var/lib/baton/${validator}/watermark.json`;

export interface RigWorld {
  readonly clock: Clock;
  readonly dir: string;
  readonly view: ChainView;
  readonly cloud: Cloud;
  readonly amber: RigNode;
  readonly birch: RigNode;
  /** False in the control where both nodes have the key and no guard. */
  readonly guarded: boolean;
  readonly guardUnit: string;
  readonly getContext: (operator: keyof typeof operatorArns) => Context;
  close(): Promise<void>;
}

/** What the machines are built from. */
export interface RigSetup extends ScenarioConfig {
  /**
   * With `ticker`, a daemon holds the key and signs on its own. With `cometbft`, the guard is the
   * signer.
   */
  readonly chain: 'cometbft' | 'ticker';
  readonly disk: 'memory' | 'image';
}

export interface RigWorldOptions {
  readonly dir: string;
  readonly rootfs: string;
  readonly group: string;
  readonly clock: Clock;
  readonly scenario: RigSetup;
  /** If false, both nodes have the key and no guard. */
  readonly guarded: boolean;
  /** A control's edit to the fence document's script. */
  readonly fence: ((script: string) => string) | null;
  /** The folder of the bundled guard, if it is not dist/guard. */
  readonly release?: string;
}

/** What an operator puts on a node: the validator's unit and the guard's configuration. */
interface NodeSetup {
  readonly unitFile: string;
  readonly guardChain: Record<string, unknown>;
  /** Extra arguments for the installer. */
  readonly installer: string;
  /** Runs on the standby too. */
  readonly always: boolean;
}

interface RigChain {
  readonly view: ChainView;
  /** Puts the validator's files on the node. */
  fit(node: RigNode, guarded: boolean): Promise<NodeSetup>;
}

const getNodeIndex = (name: NodeName): number => (name === 'amber' ? active : standby);

const cometChain = async (
  options: RigWorldOptions,
  getRoot: (name: NodeName) => string,
): Promise<RigChain> => {
  const binary = process.env['BATON_COMETBFT'] ?? '';
  const dir = join(options.dir, 'c');
  mkdirSync(dir, { recursive: true });
  const getHost = (node: number): string =>
    node === active ? nodeAddress.amber : node === standby ? nodeAddress.birch : chainAddress;
  const net = new Testnet({
    dir,
    binary,
    clock: options.clock,
    places: { host: getHost, socket: () => cometSocket },
  });
  await net.prepare({ guarded: options.guarded });
  return {
    view: createCometbftView(net, options.clock, (name) =>
      readLastSignedHeight(join(getRoot(name as 'amber' | 'birch'), stateFile)),
    ),
    fit: async (node) => {
      const home = net.homes[getNodeIndex(node.name)];
      cpSync(home?.dir ?? '', join(node.root, cometHome), { recursive: true });
      return {
        unitFile: `[Unit]
Description=CometBFT node
[Service]
ExecCondition=/usr/bin/test ! -e ${cometHome}/broken
ExecStart=/usr/local/bin/cometbft start --home ${cometHome}
RuntimeDirectory=cometbft
[Install]
WantedBy=multi-user.target
`,
        guardChain: {
          kind: 'cometbft',
          chainId: net.chainId,
          publicKey: net.publicKey,
          socket: `unix://${cometSocket}`,
          rpc: home?.rpc ?? '',
        },
        installer: `--socket ${cometSocket}`,
        always: true,
      };
    },
  };
};

const tickerRig = async (options: RigWorldOptions): Promise<RigChain> => {
  const { view, seed, url } = await createTickerView(options.clock);
  const daemon = join(options.dir, 'tickd.mjs');
  await build({
    entryPoints: [join(root, 'local', 'ticker', 'tickd.ts')],
    outfile: daemon,
    bundle: true,
    platform: 'node',
    target: 'node22',
    format: 'esm',
    logLevel: 'error',
  });
  const ledgerUrl = url.replace('127.0.0.1', ledgerAddress);
  return {
    view,
    fit: async (node, guarded) => {
      const keyDir = guarded ? `/run/baton/${validator}` : '/var/lib/tick/keys';
      const env = {
        TICK_URL: ledgerUrl,
        TICK_NODE: node.name,
        TICK_KEY_DIR: keyDir,
        TICK_DIR: '/var/lib/tick',
      };
      const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`);
      node.write('/usr/local/lib/tickctl.mjs', '');
      cpSync(
        join(root, 'local', 'ticker', 'tickctl.mjs'),
        join(node.root, '/usr/local/lib/tickctl.mjs'),
      );
      cpSync(daemon, join(node.root, '/usr/local/lib/tickd.mjs'));
      mkdirSync(join(node.root, '/var/lib/tick/keys'), { recursive: true });
      if (!guarded) node.write('/var/lib/tick/keys/key', seed.toString('base64'), 0o400);
      const tickctl = ['/usr/bin/env', ...variables, '/usr/bin/node', '/usr/local/lib/tickctl.mjs'];
      return {
        unitFile: `[Service]\n${variables.map((variable) => `Environment=${variable}`).join('\n')}\nExecStart=/usr/bin/node /usr/local/lib/tickd.mjs\n`,
        guardChain: {
          kind: 'systemd',
          healthCommand: [...tickctl, 'health'],
          readinessCommand: [...tickctl, 'ready'],
          watermarkCommand: [...tickctl, 'slot'],
          stateCheckCommand: null,
        },
        installer: '',
        always: false,
      };
    },
  };
};

/** The guard's AWS endpoints and credentials, which replace an instance role. */
const buildAwsDropIn = (cloud: Cloud, name: NodeName): string => {
  const credentials = cloud.credentials(nodePrincipal(ids[name]));
  const env: Record<string, string> = {
    AWS_REGION: 'us-east-1',
    // These machines have no metadata service, so their guards must accept the key below.
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_ACCESS_KEY_ID: credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
  };
  for (const [variable, url] of Object.entries(cloud.endpoints)) {
    env[variable] = url.replace('127.0.0.1', cloudAddress);
  }
  return `[Service]\n${Object.entries(env)
    .map(([variable, value]) => `Environment=${variable}=${value}`)
    .join('\n')}\n`;
};

/**
 * Installs a guard on a running machine, as an operator would.
 * @param options.timing overrides the drill's timing.
 */
export const installGuard = async (
  node: RigNode,
  setup: Pick<NodeSetup, 'guardChain' | 'installer'>,
  options: {
    cloud: Cloud;
    unit: string;
    timing: Readonly<Record<string, number>>;
    onControlPlaneLoss: unknown;
  },
): Promise<void> => {
  const { deployment } = options.cloud;
  const { onControlPlaneLoss } = options;
  node.write(
    `/etc/systemd/system/${guardUnit}.d/aws.conf`,
    buildAwsDropIn(options.cloud, node.name),
    0o600,
  );
  node.write(
    '/root/guard.json',
    JSON.stringify({
      validator,
      node: ids[node.name],
      table: deployment.table,
      keyId: deployment.custodyKey,
      chain: setup.guardChain,
      unit: options.unit,
      timing: { ...drillTiming, ...options.timing },
      onControlPlaneLoss,
      ...(onControlPlaneLoss === 'ask' ? { peers: installPeerKey(node) } : {}),
      build: 'rig',
      paths: { keyDir: `/run/baton/${validator}`, stateDir: `/var/lib/baton/${validator}` },
    }),
    0o600,
  );
  const installer = `sh /mnt/guard/install.sh --validator ${validator} --config /root/guard.json --unit ${options.unit} ${setup.installer}`;
  await node.must(installer, installMs);
};

const withFenceEdit = (artifacts: Artifacts, change: RigWorldOptions['fence']): Artifacts => {
  if (change === null) return artifacts;
  const documents = artifacts.deployment.documents.map(({ name, content }) => {
    const copy = structuredClone(content) as {
      mainSteps?: { name: string; inputs: { runCommand: string[] } }[];
    };
    for (const step of copy.mainSteps ?? []) {
      if (step.name === 'fence') {
        step.inputs.runCommand = [change(step.inputs.runCommand.join('\n'))];
      }
    }
    return { name, content: copy };
  });
  return { ...artifacts, deployment: { ...artifacts.deployment, documents } };
};

const machineId = (name: string): string =>
  `${createHash('sha256').update(name).digest('hex').slice(0, 32)}\n`;

const makeNodes = (options: RigWorldOptions): { amber: RigNode; birch: RigNode } => {
  const { dir, rootfs, clock, group, scenario } = options;
  const binds: [string, string][] = [
    [process.execPath, '/usr/bin/node'],
    [options.release ?? join(root, 'dist', 'guard'), '/mnt/guard'],
  ];
  if (scenario.chain === 'cometbft') {
    binds.push([process.env['BATON_COMETBFT'] ?? '', '/usr/local/bin/cometbft']);
  }
  const [amber, birch] = names.map((name) => {
    const disk = name === 'amber' ? scenario.disk : 'memory';
    const node = new RigNode({ name, dir, rootfs, clock, group, binds, disk, diskMiB: 384 });
    node.prepare();
    node.write('/etc/machine-id', machineId(name));
    return node;
  });
  if (!amber || !birch) throw new Error('two nodes');
  return { amber, birch };
};

/**
 * No cleanup is needed: this process is the init of its own namespaces, so everything ends with it.
 * @throws Error.
 */
export const makeWorld = async (options: RigWorldOptions): Promise<RigWorld> => {
  const { clock, dir, scenario, guarded } = options;
  setUpNetwork();
  const nodes = makeNodes(options);
  const chain =
    scenario.chain === 'cometbft'
      ? await cometChain(options, (name) => nodes[name].root)
      : await tickerRig(options);
  const { view } = chain;
  const machines = new Map<string, RigNode>(names.map((name) => [ids[name], nodes[name]]));
  const cloud = await startCloud({
    dir,
    clock,
    machines: { get: (id) => machines.get(id) },
    artifacts: withFenceEdit(loadBuiltArtifacts(), options.fence),
  });
  await view.start();
  const setUpNode = async (name: NodeName): Promise<void> => {
    const node = nodes[name];
    const setup = await chain.fit(node, guarded);
    node.write(`/etc/systemd/system/${view.unitName}`, setup.unitFile);
    await node.boot();
    const { timing, policy } = scenario;
    if (guarded) {
      await installGuard(node, setup, {
        cloud,
        unit: view.unitName,
        timing,
        onControlPlaneLoss: policy['onControlPlaneLoss'] ?? 'stop',
      });
    }
    if (setup.always && (guarded || name === 'amber')) {
      await node.must(`systemctl enable --now ${view.unitName}`);
    }
  };
  await Promise.all(names.map(setUpNode));
  const log = (line: string): void => {
    writeFileSync(join(dir, 'notes'), `${line}\n`, { flag: 'a' });
  };
  const getContext = (operator: keyof typeof operatorArns): Context =>
    cloudContext(cloud, operatorArns[operator], createSilentOutput(log));
  if (guarded) await enrol({ getContext, chain: view, dir }, scenario, false);
  return {
    clock,
    dir,
    view,
    cloud,
    ...nodes,
    guarded,
    guardUnit,
    getContext,
    close: async () => {
      await Promise.all(names.map((name) => nodes[name].close()));
      await view.close();
      await cloud.close();
    },
  };
};
