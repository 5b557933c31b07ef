import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { createLocalContext } from '../../cli/operations/sandbox/context.ts';
import { cometbftKey } from '../../chains/cometbft/keys/key-format.ts';
import { apply } from '../../cli/operations/apply/apply.ts';
import { gate } from '../../cli/operations/gate/gate.ts';
import { seal } from '../../cli/operations/seal/seal.ts';
import type { Context } from '../../cli/operations/context.ts';
import { nodeId, validatorId, type NodeId } from '../../core/safety/ids.ts';
import type { Clock } from '../../core/safety/time.ts';
import { loadLocalDeployment } from '../../infra/build/artifacts.ts';
import { LocalKms } from '../../local/aws/kms.ts';
import { LocalSigning } from '../../local/aws/kms-signing.ts';
import { startAwsServer } from '../../local/aws/server.ts';
import { localSts } from '../../local/aws/sts-sns.ts';
import { buildEndpoints, nodePrincipal, operatorArns } from '../../local/cloud.ts';
import type { Deployment } from '../../local/deployment.ts';
import { drillTiming, createSilentOutput } from '../../cli/operations/sandbox/enrol.ts';
import { startDynamo } from '../../local/dynamo.ts';
import { bundleGuard } from '../../infra/build/bundle-guard.ts';
import { formatFacts } from '../../core/guard/installed-facts.ts';
import { NodeSandbox } from '../../local/node/sandbox.ts';
import { cometbftBinary } from '../../local/testnet/binary.ts';
import { Testnet } from '../../local/testnet/testnet.ts';
import { Recorder } from './recorder.ts';

/**
 * One active-active validator on three nodes, three other validators, and a local table and KMS. It
 * is enrolled with an operator's commands.
 */

export const id = validatorId.parse('bench');
export const names = ['amber', 'birch', 'cedar'] as const;
export type Name = (typeof names)[number];
const ids: Readonly<Record<Name, NodeId>> = {
  amber: nodeId.parse('i-0a11ce0000000001'),
  birch: nodeId.parse('i-0b0b000000000002'),
  cedar: nodeId.parse('i-0ceda00000000003'),
};
export const nodeUnit = 'cometbft.service';
export const guardUnit = `baton-guard@${id}.service`;

export interface World {
  readonly net: Testnet;
  readonly recorder: Recorder;
  readonly nodes: Readonly<Record<Name, NodeSandbox>>;
  /** The number of writes to the arbiter. */
  readonly writes: () => number;
  /** The number of reads of the arbiter and of memberships. */
  readonly reads: () => number;
  /** The number of signatures made by KMS. 0 with a sealed key. */
  readonly signatures: () => number;
  readonly context: Context;
  close(): Promise<void>;
}

const custodianActions = ['ReEncryptFrom', 'ReEncryptTo', 'CreateGrant', 'GenerateDataKey'];

/**
 * The table, KMS and STS; writes to the arbiter are counted.
 * @param signMs how long KMS takes for a signature.
 */
const startServices = async (clock: Clock, deployment: Deployment, signMs: number) => {
  let writes = 0;
  let reads = 0;
  // Every UpdateItem is for the arbiter, because guards write their reports with PutItem.
  const dynamo = await startDynamo(deployment.table, (action) => {
    if (action === 'UpdateItem') writes += 1;
    if (action === 'GetItem') reads += 1;
  });
  const signing = new LocalSigning({ clock, region: 'us-east-1', account: '123456789012', signMs });
  const kms = new LocalKms({
    clock,
    keyId: deployment.custodyKey,
    policy: { [operatorArns.custodian]: custodianActions },
    grantDelayMs: 300_000,
    signing,
  });
  const aws = await startAwsServer([kms, localSts()]);
  const close = async (): Promise<void> => {
    await aws.close();
    await dynamo.close();
  };
  return {
    aws,
    endpoints: buildEndpoints(dynamo.endpoint, aws),
    writes: () => writes,
    reads: () => reads,
    signing,
    close,
  };
};

const setUpNode = async (options: {
  sandbox: NodeSandbox;
  net: Testnet;
  home: number;
  name: Name;
  near: string;
  guard: string;
  deployment: Deployment;
}): Promise<void> => {
  const { sandbox, net, home, name, near, guard, deployment } = options;
  await sandbox.prepare();
  // CometBFT leaves its socket behind when it is killed, and does not start while that file exists.
  // The marker file keeps a broken unit from restarting.
  const wrapped = (markerFile: string, before: string, argv: readonly string[]): string[] => [
    'sh',
    '-c',
    `${before} test ! -e ${join(sandbox.root, markerFile)} && exec "$@"`,
    markerFile,
    ...argv,
  ];
  sandbox.unit(nodeUnit, {
    argv: wrapped('broken-node', `rm -f ${net.homes[home]?.socket ?? ''};`, net.getArgv(home)),
    restart: 'always',
  });
  await sandbox.powerOn();
  const keyDir = join(sandbox.root, 'run', 'baton', id);
  const stateDir = join(sandbox.root, 'var', 'lib', 'baton', id);
  for (const folder of [keyDir, stateDir]) mkdirSync(folder, { recursive: true, mode: 0o700 });
  const { chainId, publicKey } = net;
  const config = sandbox.write(
    `etc/baton/${id}.json`,
    JSON.stringify({
      validator: id,
      node: ids[name],
      table: deployment.table,
      keyId: deployment.custodyKey,
      custody: 'gate',
      chain: {
        kind: 'cometbft',
        chainId,
        publicKey,
        socket: `unix://${near}`,
        rpc: net.homes[home]?.rpc ?? '',
      },
      unit: nodeUnit,
      timing: drillTiming,
      build: 'bench',
      paths: { keyDir, stateDir },
    }),
    0o600,
  );
  sandbox.write(
    `etc/baton/${id}.env`,
    formatFacts({ validator: id, unit: nodeUnit, standbyRuns: true }),
  );
  sandbox.unit(guardUnit, {
    argv: wrapped('broken-guard', '', [process.execPath, guard, '--config', config]),
    restart: 'always',
    stopMs: 4_000,
  });
  // Start the guard first: a node that gets no public key from its signer exits after three
  // seconds.
  await sandbox.systemctl('start', guardUnit);
  await sandbox.systemctl('start', nodeUnit);
};

const nodeActions = ['GetPublicKey', 'Sign'];

/**
 * Imports the testnet's key into KMS. The nodes may sign with it, and a custodian may read its
 * public key.
 */
const importKey = (net: Testnet, signing: LocalSigning): string => {
  const plaintext = cometbftKey.read(net.key)?.plaintext;
  if (!plaintext) throw new Error('the test chain wrote no key file');
  const nodes = names.map((name) => [nodePrincipal(ids[name]), nodeActions] as const);
  return signing.importEd25519(plaintext, {
    ...Object.fromEntries(nodes),
    [operatorArns.custodian]: ['GetPublicKey'],
  });
};

const enrol = async (world: {
  context: Context;
  net: Testnet;
  dir: string;
  kmsKey: string | null;
}): Promise<void> => {
  const { context, net, dir, kmsKey } = world;
  const files = { yaml: join(dir, 'validators.yaml'), key: join(dir, 'key') };
  const nodes = names.map((name) => ({ name, id: ids[name], principal: nodePrincipal(ids[name]) }));
  const vantages = [1, 2].map((peer) => ({ name: `peer-${peer}`, url: net.getRpcUrl(peer) }));
  const chain = { kind: 'cometbft', chainId: net.chainId, publicKey: net.publicKey };
  const keyLocation = kmsKey === null ? {} : { kmsKey };
  const validatorEntry = {
    id,
    chain,
    custody: 'gate',
    ...keyLocation,
    holder: 'amber',
    nodes,
    vantages,
    policy: { approvers: ['role/baton-approver'] },
    timing: drillTiming,
  };
  writeFileSync(files.yaml, stringify({ version: 1, validators: [validatorEntry] }));
  if (kmsKey === null) {
    writeFileSync(files.key, net.key, { mode: 0o600 });
    await seal(context, id, files.key, { replace: false });
    rmSync(files.key);
  }
  await apply(context, files.yaml, {
    yes: true,
    attest: 'This key was made for the bench a second ago; no other copy of it exists.',
  });
  for (const node of names) {
    await gate(context, { subcommand: 'add', validator: id, node }, { yes: true });
  }
};

/**
 * @param signMs how long KMS takes per signature if the key is in KMS, or null for a sealed key.
 */
export const startWorld = async (
  clock: Clock,
  progress: (line: string) => void,
  signMs: number | null = null,
): Promise<World> => {
  const dir = mkdtempSync(join(tmpdir(), 'gate-'));
  const cleanups: (() => Promise<void>)[] = [
    async () => {
      rmSync(dir, { recursive: true, force: true });
    },
  ];
  const close = async (): Promise<void> => {
    for (const cleanup of cleanups.splice(0).toReversed()) {
      await cleanup().catch((error: unknown) => {
        progress(`while cleaning up: ${String(error)}`);
      });
    }
  };
  try {
    const net = new Testnet({
      dir: join(dir, 'c'),
      binary: await cometbftBinary(progress),
      clock,
      standbys: 2,
    });
    await net.prepare({ guarded: true });
    cleanups.push(() => net.close());
    // Bundled as for an installation, so that a starting guard does not take CPU time from the
    // others.
    await bundleGuard({ outdir: join(dir, 'guard') });
    const deployment = loadLocalDeployment();
    const services = await startServices(clock, deployment, signMs ?? 0);
    cleanups.push(() => services.close());
    const recorder = new Recorder(clock);
    cleanups.push(() => recorder.close());
    const createSandbox = (name: Name): NodeSandbox => {
      const { accessKeyId, secretAccessKey } = services.aws.principal(nodePrincipal(ids[name]));
      const env = {
        AWS_ACCESS_KEY_ID: accessKeyId,
        AWS_SECRET_ACCESS_KEY: secretAccessKey,
        AWS_REGION: 'us-east-1',
      };
      const sandbox = new NodeSandbox({
        root: join(dir, name),
        clock,
        endpoints: services.endpoints,
        env,
      });
      cleanups.push(() => sandbox.close());
      return sandbox;
    };
    const nodes = {
      amber: createSandbox('amber'),
      birch: createSandbox('birch'),
      cedar: createSandbox('cedar'),
    };
    net.startPeers();
    for (const [index, name] of names.entries()) {
      const home = net.own[index] ?? 0;
      const near = join(dir, `${name}.s`);
      recorder.stand({ name, near, far: net.homes[home]?.socket ?? '' });
      await setUpNode({
        sandbox: nodes[name],
        net,
        home,
        name,
        near,
        guard: join(dir, 'guard', 'guard.mjs'),
        deployment,
      });
    }
    await net.waitHeight(2);
    const custodian = services.aws.principal(operatorArns.custodian);
    const context = createLocalContext(services.endpoints, custodian, {
      deployment,
      approvalsUrl: services.endpoints['AWS_ENDPOINT_URL_STS'] ?? '',
      clock,
      output: createSilentOutput(progress),
    });
    await enrol({
      context,
      net,
      dir,
      kmsKey: signMs === null ? null : importKey(net, services.signing),
    });
    return {
      net,
      recorder,
      nodes,
      writes: services.writes,
      reads: services.reads,
      signatures: () => services.signing.signed,
      context,
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
};
