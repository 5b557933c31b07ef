import type { DiscoverClient } from '../../interface/node/discovery.ts';
import { listFlagValues } from '../../interface/node/launch.ts';
import { getProgramName } from '../../shared/node/client-search.ts';
import { findLocalUrl } from '../../shared/node/local-url.ts';
import { isNode, listLoadedKeystores, toPublicKey } from './layout.ts';

const defaultPort = '9944';

export const discoverClient: DiscoverClient = (client, { isComplete }) => {
  if (!isNode(client)) return null;
  const base = listFlagValues(client, ['--base-path', '-d']).at(-1);
  const port = listFlagValues(client, ['--rpc-port']).at(-1);
  return {
    name: getProgramName(client),
    home: base && client.locate(base),
    guard: { rpc: findLocalUrl(client, isComplete ? (port ?? defaultPort) : port) },
    keys: {
      places: isComplete ? listLoadedKeystores(client) : [],
      read: ({ path }) => {
        const publicKey = toPublicKey(path);
        return publicKey === undefined ? [] : [`0x${publicKey}`];
      },
    },
  };
};
