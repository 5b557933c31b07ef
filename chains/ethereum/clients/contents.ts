import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { readClientFile } from '../../../adapters/os/client-files.ts';
import type { InspectedClient } from './client.ts';
import { findPublicKeys, listFiles, listNamedKeys, readFile } from './key-files.ts';
import { findInnerPath, locateAll } from './paths.ts';
import { listWalletKeys } from './prysm-wallet.ts';

/** Which keys the clients' files hold, and which other files belong to them. */

/** Null for a key file that neither names its keys nor opens with a wallet's password. */
export const readPublicKeys = async (
  clients: readonly InspectedClient[],
  text: string,
): Promise<string[] | null> => {
  const named = listNamedKeys(text);
  if (named) return named;
  for (const file of clients.flatMap((client) => locateAll(client, client.walletPasswordFiles))) {
    const password = readClientFile(file);
    const publicKeys = password === null ? null : await listWalletKeys(text, password);
    if (publicKeys) return publicKeys;
  }
  return null;
};

/** A key of another validator that a client loads, or that shares a wallet with one of `ours`. */
export const findForeignKey = async (
  clients: readonly InspectedClient[],
  ours: ReadonlySet<string>,
): Promise<{ publicKey: string; source: string } | null> => {
  for (const { view, loaded, unused, signers } of clients) {
    const list = (places: readonly string[]): string[] =>
      places.flatMap((place) => listFiles(view, place)).filter((file) => file.endsWith('.json'));
    const loadedFiles = new Set(list(loaded));
    for (const file of new Set([...loadedFiles, ...list(unused)])) {
      // An export of the slashing protection can exceed the limit for key files.
      if (/slashing|interchange/.test(basename(file))) continue;
      const publicKeys = (await readPublicKeys(clients, readFile(view, file))) ?? [];
      const publicKey = publicKeys.find((key) => !ours.has(key));
      const isAffected = loadedFiles.has(file) || publicKeys.some((key) => ours.has(key));
      if (publicKey && isAffected) return { publicKey, source: view.locate(file) ?? file };
    }
    const publicKey = signers
      .flatMap((signer) => signer.publicKeys ?? [])
      .find((key) => !ours.has(key));
    if (publicKey) return { publicKey, source: 'the list of remote keys' };
  }
  return null;
};

/** Only a password that is named after the key or its keystore, because others may be shared. */
const listPasswords = (client: InspectedClient, keyFile: string, publicKey: string): string[] =>
  (client.passwordFolders ?? []).flatMap(({ keys, passwords }) => {
    const folder = client.view.locate(keys);
    const inner = folder === null ? null : findInnerPath(folder, keyFile);
    const names = inner ? [publicKey, inner.replace(/\.json$/, '.txt')] : [publicKey];
    return locateAll(
      client,
      names.map((name) => join(passwords, name)),
    );
  });

export const listAccessories = (clients: readonly InspectedClient[], keyFile: string): string[] => {
  const [publicKey] = listNamedKeys(readClientFile(keyFile) ?? '') ?? [];
  if (publicKey === undefined) return [];
  // A key's empty folder stops Lodestar from starting, and Lighthouse from importing that key.
  const folder = dirname(keyFile);
  const hasOwnFolder =
    findPublicKeys(basename(folder)).includes(publicKey) &&
    !existsSync(join(folder, 'remote_keystore.json'));
  const paths = [
    hasOwnFolder ? folder : `${keyFile}.lock`,
    ...clients.flatMap((client) => listPasswords(client, keyFile, publicKey)),
    ...clients.flatMap((client) => locateAll(client, client.caches)),
  ];
  return [...new Set(paths)].filter((path) => path !== keyFile && existsSync(path));
};
