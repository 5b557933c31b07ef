import { writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { stringify } from 'yaml';
import { systemClock as clock } from '../../../../adapters/os/clock.ts';
import { root } from '../../../../adapters/os/installation.ts';
import { callRpc } from '../../../../chains/shared/rpc/rpc.ts';
import { fetchGenesisHash } from '../../../../chains/solana/protocol/node-rpc.ts';
import { ids } from '../../../../cli/operations/sandbox/enrol.ts';
import { loadBuiltArtifacts } from '../../../../infra/build/artifacts.ts';
import { nodePrincipal, operatorArns, startCloud } from '../../../../local/cloud.ts';
import { region, stack } from '../../../../local/deployment.ts';
import { runInShell } from '../../../integration/accounts/terminal.ts';
import type { ControlPlane } from '../hand-over/control-plane.ts';
import { validator } from '../hand-over/site.ts';
import type { RigNode } from '../node.ts';
import { getRpcPort, getRpcUrl, keys, rpcTimeout, timing } from './site.ts';

/** The whole stack on the local cloud, and an operator's terminal. */

export interface AgaveStack extends Pick<
  ControlPlane,
  'getGuardConfig' | 'getEnvironment' | 'enrol'
> {
  /** Runs `baton` with these arguments. @throws Error if it fails. */
  baton(role: keyof typeof operatorArns, args: string): Promise<void>;
  /** Stores validators.yaml, seals the key and starts Watch. */
  prepare(key: string | Buffer): Promise<void>;
}

const onControlPlaneLoss = 'hold';
const relayPort = 8_999;

const findRequest = (text: string): string | undefined =>
  /approve \S+ --plan [\da-f]{12}/.exec(text)?.[0];

/** Baton needs two vantages, and a fourth node would need another core. */
export const relayLeaderRpc = (): string => {
  createServer((socket) => {
    pipeline(socket, connect(getRpcPort('leader'), '127.0.0.1'), socket, () => undefined);
  }).listen(relayPort, '127.0.0.1');
  return `http://127.0.0.1:${relayPort}`;
};

const describeValidator = async (): Promise<object> => ({
  id: validator,
  chain: {
    kind: 'solana',
    genesisHash: await fetchGenesisHash(callRpc, getRpcUrl('leader'), rpcTimeout()),
    voteAccount: keys.voter.address,
    identity: keys.staked.address,
  },
  holder: 'amber',
  nodes: Object.entries(ids).map(([name, id]) => ({
    name,
    id,
    principal: nodePrincipal(id),
    power: true,
  })),
  vantages: [
    { name: 'first', url: getRpcUrl('leader') },
    { name: 'second', url: relayLeaderRpc() },
  ],
  policy: {
    mode: 'approve',
    approvers: ['role/baton-approver'],
    onControlPlaneLoss,
    minDiskFreeBytes: 1,
    maxPerDay: 100,
  },
  timing,
});

export const startStack = async (
  dir: string,
  nodes: readonly RigNode[],
  log: (text: string) => void,
): Promise<AgaveStack> => {
  const machines = { get: (id: string) => nodes.find(({ name }) => ids[name] === id) };
  const cloud = await startCloud({ dir, clock, machines, artifacts: loadBuiltArtifacts() });
  const toEnvironment = (arn: string): Record<string, string> => {
    const { accessKeyId, secretAccessKey } = cloud.credentials(arn);
    return {
      ...cloud.endpoints,
      AWS_ENDPOINT_URL: cloud.endpoints['AWS_ENDPOINT_URL_STS'] ?? '',
      AWS_ACCESS_KEY_ID: accessKeyId,
      AWS_SECRET_ACCESS_KEY: secretAccessKey,
      AWS_REGION: region,
      AWS_EC2_METADATA_DISABLED: 'true',
    };
  };

  const baton: AgaveStack['baton'] = async (role, args) => {
    const { PATH, NODE_COMPILE_CACHE } = process.env;
    const own = { PATH, NODE_COMPILE_CACHE, HOME: dir, BATON_STACK: stack };
    let approval: Promise<unknown> | undefined;
    const approve = (transcript: string): void => {
      const request = findRequest(transcript);
      if (request === undefined || role !== 'requester') return;
      // Its failure is in the log, and fails the request.
      approval ??= baton('approver', request).catch(() => undefined);
    };
    const { code, said } = await runInShell(
      { cwd: dir, env: { ...own, ...toEnvironment(operatorArns[role]) } },
      `${process.execPath} ${root}/cli/baton.ts ${args}`,
      { onOutput: approve },
    );
    await approval;
    const transcript = `$ baton ${args}\n${said}exit ${code}`;
    log(transcript);
    if (code !== 0) throw new Error(transcript);
  };

  const { table, custodyKey: keyId } = cloud.deployment;
  const shared = { validator, region, table, keyId, onControlPlaneLoss };
  return {
    baton,
    getGuardConfig: (name) => ({ ...shared, node: ids[name] }),
    getEnvironment: (name) => toEnvironment(nodePrincipal(ids[name])),
    enrol: () =>
      baton(
        'custodian',
        'apply validators.yaml --wait --without-recovery --yes --attest "The key was made for this test, and has no other copy."',
      ),
    prepare: async (key) => {
      const validators = [await describeValidator()];
      writeFileSync(join(dir, 'validators.yaml'), stringify({ version: 1, validators }));
      writeFileSync(join(dir, 'key.json'), key, { mode: 0o600 });
      await baton('custodian', 'apply validators.yaml --prepare --yes');
      await baton('custodian', `seal ${validator} --key-file key.json`);
      await cloud.startSchedules();
    },
  };
};
