import { existsSync, lstatSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import * as z from 'zod';
import { tryParseJson } from '../../../core/parse.ts';
import { minWalletHexDigits } from './clients/key-files.ts';

/** Finds the files in `keystoreDirs` that concern the validator's keys. It changes nothing. */

export interface ClientFile {
  readonly path: string;
  /**
   * - `keystore`: holds one of the validator's keys.
   * - `wallet`: holds keys that it does not name, as Prysm's does.
   * - `accessory`: named after one of the keys, or in its folder: a password or a lock.
   * - `folder`: a key's folder, which clients reject when it is empty. Listed after its content.
   * - `definitions`: Lighthouse's list of keystores.
   */
  readonly kind: 'keystore' | 'wallet' | 'accessory' | 'folder' | 'definitions';
  readonly publicKey?: string | undefined;
  /** A symbolic link to such a file, or to a folder that holds one. */
  readonly isLink?: boolean;
  /** It is named as clients name an import, and has the guard's few rounds of key stretching. */
  readonly hasGuardFormat?: boolean;
}

const keystore = z.object({
  pubkey: z.string().nullish(),
  crypto: z.object({
    kdf: z.object({ params: z.object({ c: z.unknown().optional() }).optional() }).optional(),
    cipher: z.object({ message: z.string().optional() }).optional(),
  }),
});

/** What `sealKeystore` has used in every release. */
const guardRounds = 1_024;
const maxKeystoreBytes = 64_000_000;
const unrelatedNames = [
  // Slashing protection. Teku keeps one file for each key.
  /\.sqlite|\.db$|[0-9a-f]{96}\.ya?ml$/,
  /^(api|auth)-token/,
  // The proposer settings of Nimbus and Lodestar.
  /^suggested_|^graffiti|^proposerConfigs$/,
  // Lighthouse's cache opens only with the passwords of all its keystores.
  /^validator_key_cache\.json$/,
];
const isUnrelated = (path: string): boolean =>
  unrelatedNames.some((pattern) => pattern.test(basename(path)));

export const normalizeKey = (key: string): string => `0x${key.toLowerCase().replace(/^0x/, '')}`;

interface Search {
  readonly publicKeys: ReadonlySet<string>;
  /** The real paths of the folders above, which ends a cycle of links. */
  readonly parents: readonly string[];
  /** The key after which this entry, or a folder above it, is named. */
  readonly namedKey?: string | undefined;
}

const inspectFile = (path: string, { publicKeys, namedKey }: Search): ClientFile[] => {
  const name = basename(path);
  if (name === 'validator_definitions.yml') return [{ path, kind: 'definitions' }];
  const found = tryParseJson(keystore, readFileSync(path, 'utf8').trim());
  if (name === 'all-accounts.keystore.json') {
    const digits = found?.crypto.cipher?.message?.length ?? Infinity;
    return digits < minWalletHexDigits ? [] : [{ path, kind: 'wallet' }];
  }
  if (found) {
    const publicKey = found.pubkey ? normalizeKey(found.pubkey) : namedKey;
    if (publicKey === undefined) return [{ path, kind: 'wallet' }];
    const hasGuardFormat = publicKey === namedKey && found.crypto.kdf?.params?.c === guardRounds;
    if (publicKeys.has(publicKey)) return [{ path, kind: 'keystore', publicKey, hasGuardFormat }];
  }
  return namedKey === undefined ? [] : [{ path, kind: 'accessory', publicKey: namedKey }];
};

const inspectFolder = (folder: string, search: Search): ClientFile[] => {
  const real = realpathSync(folder);
  if (search.parents.includes(real)) return [];
  const parents = [...search.parents, real];
  const files = readdirSync(folder).flatMap((name) => {
    const stem = normalizeKey(name.replace(/\..*/, ''));
    const namedKey = search.publicKeys.has(stem) ? stem : search.namedKey;
    return inspectEntry(join(folder, name), { ...search, parents, namedKey });
  });
  return search.namedKey === undefined ? files : [...files, { path: folder, kind: 'folder' }];
};

const inspectTarget = (path: string, search: Search): ClientFile[] => {
  const stats = statSync(path);
  if (stats.isDirectory()) return inspectFolder(path, search);
  const isCandidate = stats.isFile() && stats.size <= maxKeystoreBytes;
  return isCandidate ? inspectFile(path, search) : [];
};

const inspectEntry = (path: string, search: Search): ClientFile[] => {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (!stats || isUnrelated(path)) return [];
  if (!stats.isSymbolicLink()) return inspectTarget(path, search);
  // A link that leads nowhere for the guard may lead to a key in the client's container.
  if (!existsSync(path)) return [{ path, kind: 'wallet', isLink: true }];
  const behind = inspectTarget(path, search).map(({ kind }) => kind);
  const kind = (['keystore', 'wallet', 'accessory'] as const).find((one) => behind.includes(one));
  if (kind !== undefined) return [{ path, kind, isLink: true }];
  const isDefinitions = behind.includes('definitions') && statSync(path).isFile();
  return isDefinitions ? [{ path: realpathSync(path), kind: 'definitions' }] : [];
};

/** @throws if a file cannot be read. */
export const listClientFiles = (
  folders: readonly string[],
  publicKeys: readonly string[],
): ClientFile[] => {
  const search = { publicKeys: new Set(publicKeys), parents: [] };
  const files = folders
    .filter((folder) => statSync(folder, { throwIfNoEntry: false }))
    .flatMap((folder) => inspectFolder(realpathSync(folder), search));
  // One folder may lie within another.
  return [...new Map(files.map((file) => [file.path, file])).values()];
};
