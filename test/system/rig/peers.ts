import { generateKeyPairSync } from 'node:crypto';
import { ids } from '../../../cli/operations/sandbox/enrol.ts';
import { getRawPublicKey } from '../../../adapters/os/ed25519.ts';
import { nodeAddress } from './net.ts';
import type { RigNode } from './node.ts';

/** For the policy `ask`: each guard's key and peer address. */

const port = 7_946;
const keyFile = '/etc/baton/peer.pem';
const keys = { amber: generateKeyPairSync('ed25519'), birch: generateKeyPairSync('ed25519') };

/** Puts the private key on the node. @returns the `peers` section of its guard's configuration. */
export const installPeerKey = (node: RigNode): Record<string, unknown> => {
  const other = node.name === 'amber' ? 'birch' : 'amber';
  node.write(
    keyFile,
    String(keys[node.name].privateKey.export({ format: 'pem', type: 'pkcs8' })),
    0o400,
  );
  return {
    listen: `0.0.0.0:${port}`,
    keyFile,
    nodes: [
      {
        node: ids[other],
        address: `${nodeAddress[other]}:${port}`,
        publicKey: getRawPublicKey(keys[other].publicKey).toString('base64'),
      },
    ],
  };
};
