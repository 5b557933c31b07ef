import { join } from 'node:path';
import type { DiscoverClient } from '../../interface/node/discovery.ts';
import { isOtherNetwork } from '../../shared/node/genesis.ts';
import { findLocalUrl } from '../../shared/node/local-url.ts';
import { readPublicKey } from './layout.ts';
import {
  findNodeHome,
  findOverride,
  getDaemonName,
  isCertainHome,
  startsNode,
} from './node-home.ts';

export const discoverClient: DiscoverClient = (command, { chain, isComplete }) => {
  const home = startsNode(command) ? findNodeHome([command]) : null;
  // Any program with the subcommand `start` may share its user with the node.
  if (home === null || !isCertainHome(home)) return null;
  if (isOtherNetwork(join(home.folder, 'config/genesis.json'), chain.chainId)) return null;
  const isRpcKnown = isComplete || findOverride(command, 'rpc.laddr') !== undefined;
  return {
    name: getDaemonName(command),
    home: home.folder,
    guard: { rpc: isRpcKnown ? findLocalUrl(command, home.rpcAddress) : null },
    keys: {
      places: home.signerAddress === '' ? [home.keyFile] : [],
      read: ({ text }) => {
        const publicKey = readPublicKey(text);
        return publicKey ? [publicKey.toString('base64')] : [];
      },
    },
  };
};
