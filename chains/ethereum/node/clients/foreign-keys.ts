import { basename } from 'node:path';
import type { Obstacle } from '../../../interface/node/launch.ts';
import type { FileContent } from '../../../interface/node/layout.ts';
import type { EthereumNode } from '../../config.ts';
import type { InspectedClient } from './client.ts';
import { readPublicKeys } from './contents.ts';
import { walletFile } from './prysm.ts';
import { describeSigner, hasOtherPort } from './signers.ts';

/** A validator client signs with every key that it gets, so Ethereum has no harmless one. */

export const findForeignSigner = (
  node: EthereumNode,
  { name, rules, settings, signers }: InspectedClient,
): Obstacle | undefined => {
  const option = rules.derivingOptions?.find((candidate) => settings.get(candidate));
  if (option) return { cause: `${name} derives its keys itself`, fix: `Remove --${option}.` };
  const other = signers
    .filter(({ publicKeys }) => publicKeys?.length !== 0)
    .find((signer) => node.mode === 'keymanager' || hasOtherPort(node, signer));
  return (
    other && {
      cause: `${name} would sign through ${describeSigner(other)}`,
      fix: `Remove that signer from ${name}'s settings and remote keys.`,
    }
  );
};

interface KeyPlaces {
  readonly clients: readonly InspectedClient[];
  readonly ours: ReadonlySet<string>;
  readonly loadedPlaces: ReadonlySet<string>;
  readonly hasGuardKeys: boolean;
}

export const describeForeignKey = async (
  { clients, ours, loadedPlaces, hasGuardKeys }: KeyPlaces,
  file: FileContent,
): Promise<Obstacle | null> => {
  const name = basename(file.path);
  const isKeystoreName = /\.json$/i.test(name) && name !== 'validator_key_cache.json';
  if (!isKeystoreName && !loadedPlaces.has(file.path)) return null;
  const fix =
    "Take that key out of this client's folders and settings. Keep it offline, because another machine may sign with it.";
  const publicKeys = await readPublicKeys(clients, file);
  if (publicKeys === null) {
    // The guard has imported into this wallet, and cannot see its password.
    if (hasGuardKeys && name === walletFile) return null;
    return { cause: `the client would load ${file.path}, which does not show its keys`, fix };
  }
  const foreign = publicKeys.find((key) => !ours.has(key));
  if (foreign === undefined) return null;
  return {
    cause: `the client would load ${file.path}, whose key ${foreign} is not in publicKeys`,
    fix,
  };
};
