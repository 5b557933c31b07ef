import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { createLocalContext } from '../../cli/operations/sandbox/context.ts';
import { cometbftKey } from '../../chains/cometbft/keys/key-format.ts';
import { apply } from '../../cli/operations/apply/apply.ts';
import { gate } from '../../cli/operations/gate/gate.ts';
import { seal } from '../../cli/operations/seal/seal.ts';
import type { Context } from '../../cli/operations/context.ts';
import { nodeId, type NodeId } from '../../core/safety/ids.ts';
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
import type { Testnet } from '../../local/testnet/testnet.ts';
import {
  id,
  names,
  nodeUnit,
  startCluster,
  startMachines,
  type Cluster,
  type Machine,
  type Name,
} from './cluster.ts';
import { delayResponses } from './latency.ts';

/** A cluster of active-active guards, with a local table and KMS, enrolled with an operator's commands. */

const ids: Readonly<Record<Name, NodeId>> = {
  amber: nodeId.parse('i-0a11ce0000000001'),
  birch: nodeId.parse('i-0b0b000000000002'),
  cedar: nodeId.parse('i-0ceda00000000003'),
};

export interface World extends Cluster {
  /** The number of writes to the arbiter. */
  readonly writes: () => number;
  /** The number of reads of the arbiter and of memberships. */
  readonly reads: () => number;
  /** The number of signatures made by KMS. 0 with a sealed key. */
  readonly signatures: () => number;
  readonly context: Context;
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
    tablePort: Number(new URL(dynamo.endpoint).port),
    writes: () => writes,
    reads: () => reads,
    signing,
    close,
  };
};

/** @returns the guard's file. */
const writeGuardFiles = (
  { sandbox, name, socket, rpc }: Machine,
  net: Testnet,
  deployment: Deployment,
): string => {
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
        socket: `unix://${socket}`,
        rpc,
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
  return config;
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

interface WorldOptions {
  /** How long KMS takes per signature if the key is in KMS, or null for a sealed key. */
  readonly signMs?: number | null;
  /** The least time that the table takes for a guard's request. */
  readonly tableMs?: number;
}

export const startWorld = (
  clock: Clock,
  progress: (line: string) => void,
  { signMs = null, tableMs }: WorldOptions = {},
): Promise<World> =>
  startCluster(clock, progress, async (site) => {
    const { dir, net, cleanups } = site;
    // Bundled as for an installation, so that a starting guard does not take CPU time from the
    // others.
    await bundleGuard({ outdir: join(dir, 'guard') });
    const guard = [process.execPath, join(dir, 'guard', 'guard.mjs')];
    const deployment = loadLocalDeployment();
    const { aws, endpoints, tablePort, signing, writes, reads, close } = await startServices(
      clock,
      deployment,
      signMs ?? 0,
    );
    cleanups.push(close);
    const port = tableMs === undefined ? tablePort : await delayResponses(site, tablePort, tableMs);
    const nodes = await startMachines(site, {
      endpoints: buildEndpoints(`http://127.0.0.1:${port}`, aws),
      getEnv: (name) => {
        const { accessKeyId, secretAccessKey } = aws.principal(nodePrincipal(ids[name]));
        return {
          AWS_ACCESS_KEY_ID: accessKeyId,
          AWS_SECRET_ACCESS_KEY: secretAccessKey,
          AWS_REGION: 'us-east-1',
        };
      },
      install: (machine) => [...guard, '--config', writeGuardFiles(machine, net, deployment)],
    });
    const context = createLocalContext(endpoints, aws.principal(operatorArns.custodian), {
      deployment,
      approvalsUrl: endpoints['AWS_ENDPOINT_URL_STS'] ?? '',
      clock,
      output: createSilentOutput(progress),
    });
    await enrol({ context, net, dir, kmsKey: signMs === null ? null : importKey(net, signing) });
    return { nodes, writes, reads, signatures: () => signing.signed, context };
  });
