import { execFileSync, spawn } from 'node:child_process';
import { openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Blake2256, Bytes, compact, u32 } from '@polkadot-api/substrate-bindings';
import { fromHex } from '../../../../../chains/polkadot/protocol/scale.ts';
import { nextKeys } from '../../../../../chains/polkadot/protocol/storage.ts';
import { callRpc } from '../../../../../chains/shared/rpc/rpc.ts';
import { polkadotFiles } from '../../../clients/polkadot-build.ts';
import { limitMs, waitFor } from '../../hand-over/wait.ts';
import { chainAddress } from '../../net.ts';
import { eventually } from '../eventually.ts';
import { formatChainSpec, otherValidators, stashAddress, stashKey } from './polkadot-genesis.ts';

/** The real nodes of the other validators in Polkadot's rows. Two of them are the vantages. */

const env = { LD_LIBRARY_PATH: polkadotFiles.lib };
const peerPort = 30_333;
const rpcPort = 9_950;
export const vantages = [`http://127.0.0.1:${rpcPort}`, `http://127.0.0.1:${rpcPort + 1}`] as const;

export const stash = `0x${Buffer.from(stashKey.publicKey).toString('hex')}`;

export const query = <Result>(method: string, ...params: unknown[]): Promise<Result> =>
  callRpc(vantages[0], { method, params }, AbortSignal.timeout(limitMs)) as Promise<Result>;

const runNode = (args: string[], input = ''): string =>
  execFileSync(polkadotFiles.node, args, { env, input, encoding: 'utf8', maxBuffer: 1e8 }).trim();

const getNodeKey = (index: number): string => String(index + 1).repeat(64);

const getPeer = (index: number): string => {
  const id = runNode(['key', 'inspect-node-key'], getNodeKey(index));
  return `/ip4/${chainAddress}/tcp/${peerPort + index}/p2p/${id}`;
};

/** What a node needs to join, and to contact nothing else. */
export const listNetworkFlags = (spec: string, address: string, port = peerPort): string[] => {
  const own = `/ip4/${address}/tcp/${port}`;
  const peers = otherValidators.map((_, index) => getPeer(index));
  return [
    `--chain=${spec}`,
    `--listen-addr=${own}`,
    `--public-addr=${own}`,
    ...peers.filter((peer) => !peer.startsWith(own)).map((peer) => `--reserved-nodes=${peer}`),
    ...['--no-telemetry', '--no-mdns', '--no-prometheus', '--no-hardware-benchmarks'],
    // Without a parachain, the node never starts the workers that validate one.
    '--workers-path=/bin/true',
    '--disable-worker-version-check',
    '--insecure-validator-i-know-what-i-do',
  ];
};

export const startNetwork = async (dir: string): Promise<{ spec: string; genesisHash: string }> => {
  const spec = join(dir, 'chain.json');
  writeFileSync(spec, formatChainSpec(readFileSync(polkadotFiles.runtime)));
  writeFileSync(spec, runNode(['export-chain-spec', '--raw', `--chain=${spec}`]));
  const log = openSync(join(dir, 'notes'), 'a');
  for (const [index, name] of otherValidators.entries()) {
    const args = [
      '--validator',
      `--${name.toLowerCase()}`,
      `--base-path=${join(dir, name)}`,
      `--node-key=${getNodeKey(index)}`,
      `--rpc-port=${rpcPort + index}`,
      // The guards reach their witness under another address.
      '--rpc-cors=all',
      ...listNetworkFlags(spec, chainAddress, peerPort + index),
    ];
    spawn(polkadotFiles.node, args, { env, stdio: ['ignore', log, log] }).once('exit', () => {
      throw new Error(`The node of ${name} has ended. Its log is in the file notes.`);
    });
  }
  return { spec, genesisHash: await eventually(() => query<string>('chain_getBlockHash', 0)) };
};

/** A transaction of the stash, in format 4 with the extensions of Rococo's runtime. */
const signCall = async (call: Buffer): Promise<string> => {
  const [runtime, nonce, genesisHash] = await Promise.all([
    query<{ specVersion: number; transactionVersion: number }>('state_getRuntimeVersion'),
    query<number>('system_accountNextIndex', stashAddress),
    query<string>('chain_getBlockHash', 0).then(fromHex),
  ]);
  const none = Buffer.of(0);
  // It has no expiry, no tip and no hash of the metadata.
  const extensions = Buffer.concat([none, compact.enc(nonce), none, none]);
  const versions = [u32.enc(runtime.specVersion), u32.enc(runtime.transactionVersion)];
  const payload = Buffer.concat([call, extensions, ...versions, genesisHash, genesisHash, none]);
  const signer = Buffer.of(0x84, 0, ...stashKey.publicKey);
  const signature = Buffer.of(1, ...stashKey.sign(Blake2256(payload)));
  const transaction = Bytes().enc(Buffer.concat([signer, signature, extensions, call]));
  return `0x${Buffer.from(transaction).toString('hex')}`;
};

/** What `author_rotateKeysWithOwner` returns. */
export type RotatedKeys = Readonly<Record<'keys' | 'proof', string>>;

export const setKeys = async ({ keys, proof }: RotatedKeys): Promise<void> => {
  const sessionSetKeys = Buffer.of(8, 0);
  const call = Buffer.concat([sessionSetKeys, fromHex(keys), Bytes().enc(fromHex(proof))]);
  await query('author_submitExtrinsic', await signCall(call));
  await waitFor('setKeys', async () => (await query('state_getStorage', nextKeys(stash))) === keys);
};
