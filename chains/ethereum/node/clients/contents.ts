import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { readClientFile, listClientFolder } from '../../../../adapters/os/client-files.ts';
import type { FileContent } from '../../../interface/node/layout.ts';
import type { EthereumNode } from '../../config.ts';
import type { InspectedClient } from './client.ts';
import { findPublicKeys, listFiles, listNamedKeys, readFile } from './key-files.ts';
import { keySettingsFile } from './nimbus.ts';
import { findInnerPath, locateAll } from './paths.ts';
import { listWalletKeys } from '../../keys/prysm-wallet.ts';
import { walletFile } from './prysm.ts';

/** Which keys the clients' files hold, and which other files belong to them. */

/** Where Rocket Pool, eth-docker and Prysm itself keep a wallet's password. */
export const usualPasswords = ['secret', '../../password.txt', '../../walletpassword.txt'];

/** Null for a key file that neither names its keys nor opens with a wallet's password. */
export const readPublicKeys = async (
  clients: readonly InspectedClient[],
  { path, text }: FileContent,
): Promise<string[] | null> => {
  const named = listNamedKeys(text);
  if (named) return named;
  const passwordFiles = [
    ...clients.flatMap((client) => locateAll(client, client.walletPasswordFiles)),
    ...(basename(path) === walletFile ? usualPasswords : []).map((name) =>
      join(dirname(path), name),
    ),
  ];
  for (const file of passwordFiles) {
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
      const path = view.locate(file) ?? file;
      const publicKeys =
        (await readPublicKeys(clients, { path, text: readFile(view, file) })) ?? [];
      const publicKey = publicKeys.find((key) => !ours.has(key));
      const isAffected = loadedFiles.has(file) || publicKeys.some((key) => ours.has(key));
      if (publicKey && isAffected) return { publicKey, source: path };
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

export const listAccessories = (
  clients: readonly InspectedClient[],
  keyFile: string,
  mode: EthereumNode['mode'],
): string[] => {
  const [publicKey] = listNamedKeys(readClientFile(keyFile) ?? '') ?? [];
  if (publicKey === undefined) return [];
  // A key's empty folder stops Lodestar from starting, and Lighthouse from importing that key.
  const folder = dirname(keyFile);
  const staysInUse = (name: string): boolean =>
    name === 'remote_keystore.json' || (mode === 'signer' && keySettingsFile.test(name));
  const hasOwnFolder =
    findPublicKeys(basename(folder)).includes(publicKey) &&
    !listClientFolder(folder).some(staysInUse);
  const paths = [
    hasOwnFolder ? folder : `${keyFile}.lock`,
    ...clients.flatMap((client) => listPasswords(client, keyFile, publicKey)),
    ...clients.flatMap((client) => locateAll(client, client.caches)),
  ];
  return [...new Set(paths)].filter((path) => path !== keyFile && existsSync(path));
};

/** From the folder of a keystore to its client's slashing protection, in each client's usual layout. */
const protectionPaths = [
  ...['slashing_protection.sqlite', '../slashing_protection.sqlite'],
  '../slashing_protection.sqlite3',
  ...['../validator/slashprotection', '../../slashprotection'],
  '../../validator-db',
];
const prysmProtectionPaths = ['..', '../..', '../../..', '../../../validator', '../../../../.eth2'];

export const listSignRecords = (keyFile: string): string[] =>
  basename(keyFile) === walletFile
    ? prysmProtectionPaths.map((path) => join(dirname(keyFile), path, 'validator.db'))
    : protectionPaths.map((path) => join(dirname(keyFile), path));
