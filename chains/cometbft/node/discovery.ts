import { basename, dirname } from 'node:path';
import { listClientFolder } from '../../../adapters/os/client-files.ts';
import type { DiscoverClient } from '../../interface/node/discovery.ts';
import { findNetworkBeside } from '../../shared/node/genesis.ts';
import { findLocalUrl } from '../../shared/node/local-url.ts';
import { listLoadedKeys, readPublicKey } from './layout.ts';
import {
  findNodeHome,
  findOverride,
  getDaemonName,
  isCertainHome,
  startsNode,
  type NodeHome,
} from './node-home.ts';
import { readLoadedKey } from './node-status.ts';

/** Such as Babylon's bls_key.json. The node key identifies a machine, and must not be shared. */
const listOtherKeyFiles = ({ configFile, keyFile }: NodeHome): string[] =>
  listClientFolder(dirname(configFile)).filter(
    (name) =>
      /key.*\.json$/i.test(name) &&
      !/^(node_key|priv_validator_key)/.test(name) &&
      name !== basename(keyFile),
  );

export const discoverClient: DiscoverClient = (command, { chain, isComplete }) => {
  const home = startsNode(command) ? findNodeHome([command]) : null;
  // Any program with the subcommand `start` may share its user with the node.
  if (home === null || !isCertainHome(home)) return null;
  if (findNetworkBeside(home.configFile, chain.chainId) !== undefined) return null;
  const isRpcKnown = isComplete || findOverride(command, 'rpc.laddr') !== undefined;
  const rpc = isRpcKnown ? findLocalUrl(command, home.rpcAddress) : null;
  const otherKeyFiles = listOtherKeyFiles(home);
  return {
    name: getDaemonName(command),
    home: home.folder,
    guard: { rpc },
    ...(otherKeyFiles.length > 0 && { otherKeyFiles }),
    keys: {
      places: listLoadedKeys(home),
      read: ({ text }) => {
        const publicKey = readPublicKey(text);
        return publicKey ? [publicKey.toString('base64')] : [];
      },
    },
    observe: async ({ isRunning, signal }) => {
      const runsAs = isRunning && rpc !== null ? await readLoadedKey({ rpc }, signal) : undefined;
      return runsAs === undefined ? {} : { runsAs };
    },
  };
};
