import { join } from 'node:path';
import { findConfiguredFlag, listFlagPaths, type HandOverRules } from '../hand-over.ts';
import { callRpc } from '../rpc.ts';
import { parseNode } from './config.ts';
import { fetchHeader, fetchHealth } from './node-rpc.ts';

/** With mode `distinct-keys` each node keeps its own keys, so none is searched for or removed. */
export const polkadotHandOver: HandOverRules = {
  readProgress: async ({ chain }, _, signal) => {
    const { rpc } = parseNode(chain);
    const { isSyncing } = await fetchHealth(callRpc, rpc, signal);
    const { number: height } = await fetchHeader(callRpc, { url: rpc }, signal);
    return { synced: !isSyncing, height };
  },
  listKeyPlaces: ({ chain }, launch) => {
    if (parseNode(chain).mode === 'distinct-keys') return [];
    const bases = listFlagPaths(launch, ['--base-path', '-d']);
    if (launch.userHome !== null) bases.push(join(launch.userHome, '.local/share/polkadot'));
    const keystores = bases.flatMap((base) =>
      launch.list(join(base, 'chains')).map((name) => join(base, 'chains', name, 'keystore')),
    );
    return [...listFlagPaths(launch, ['--keystore-path']), ...keystores];
  },
  // A keystore names each file after the key's type and public key.
  recognize: ({ chain }, { name }) => {
    const publicKey = /^[0-9a-f]{8}([0-9a-f]{64,66})/.exec(name)?.[1];
    return publicKey !== undefined && parseNode(chain).sessionKeys.includes(publicKey)
      ? 'key'
      : 'other';
  },
  listMissingSteps: ({ chain, paths }, launch) => {
    const steps: string[] = [];
    if (findConfiguredFlag(launch, '--rpc-methods')?.toLowerCase() === 'safe') {
      steps.push('Start the node with --rpc-methods unsafe, and keep its RPC on loopback.');
    }
    const usesKeyDir = launch.configuredArgs.some((arg) => arg.includes(paths.keyDir));
    if (parseNode(chain).mode === 'insert-key' && !usesKeyDir) {
      steps.push(`Start the node with --keystore-path ${paths.keyDir}.`);
    }
    return steps;
  },
};
