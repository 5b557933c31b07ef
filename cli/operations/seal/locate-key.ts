import { dirname } from 'node:path';
import type { FileSource } from '../../../adapters/os/file-source.ts';
import { parseConfig as ethereumConfig } from '../../../chains/ethereum/config.ts';
import { findKeystores, isBadInput } from '../../../chains/ethereum/keys/find-keystores.ts';
import { hasPasswords } from '../../../chains/ethereum/keys/keystore-files.ts';
import { findKeyFormat } from '../../../chains/registries/key-formats.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import type { KeyFiles } from '../../../core/guard/key-files.ts';
import { quoteForShell } from '../../io/shell.ts';
import type { SshHost } from '../ssh/host.ts';
import { withRemoteFiles } from '../ssh/remote-files.ts';
import { findKeptFolder, getRecordFile, maxRecordBytes, readKeptRecord } from './kept-folder.ts';
import { listPasswordPlaces } from './password-places.ts';

/** Finds what `seal` must read on the holder, from its guard's report and the machine itself. */

export interface KeyLocation {
  readonly keyFile: string;
  /** The rest of a key that is in several files. */
  readonly moreFiles?: readonly string[];
  /** Absent for keystores whose password was not found. The operator must then give it. */
  readonly passwordFile?: string;
}

/** These hold much more than one client's files. */
const systemFolder = /^\/([^/]*|var\/lib)$/;

/** The only path, or the nearest folder above all of them. */
const findCommonPath = ([first, ...others]: readonly string[]): string | undefined => {
  if (first === undefined) return undefined;
  let common = first;
  const isAbove = (path: string): boolean => `${path}/`.startsWith(`${common}/`);
  while (common !== dirname(common) && !others.every(isAbove)) common = dirname(common);
  return systemFolder.test(common) && common !== first ? undefined : common;
};

/** Two different files may be two keys, as with Solana's separate voter. */
const areIdentical = async (host: SshHost, paths: readonly string[]): Promise<boolean> => {
  if (paths.length === 1) return true;
  const script = `
for file in ${paths.map(quoteForShell).join(' ')}; do
  if [ -f "$file" ]; then sha256sum <"$file"; else echo "$file"; fi
done | sort -u | wc -l`;
  return Number(await host.run(script, { action: 'comparing the key files' })) === 1;
};

interface Report {
  readonly config: ValidatorConfig;
  readonly files: KeyFiles;
  readonly paths: readonly string[];
  readonly isKept: boolean;
}

const locateKeystores = async (
  host: SshHost,
  source: FileSource,
  { config, files, paths: keystores, isKept }: Report,
): Promise<KeyLocation | undefined> => {
  const keptFolder = findKeptFolder(config, files);
  // The report may list only some keys, but their folder has all.
  const keyFile = isKept ? keptFolder : findCommonPath(keystores);
  if (keyFile === undefined) return undefined;
  const configured = ethereumConfig(config.chain).publicKeys;
  const { found } = await findKeystores(source, keyFile, configured);
  const named = new Set(found.map(({ publicKey }) => publicKey));
  const hasWallet = named.has(null);
  if (!hasWallet && !configured.every((key) => named.has(key))) return undefined;

  const recordFiles = isKept ? [getRecordFile(keptFolder)] : [];
  await source.load(recordFiles, { depth: 0, maxBytes: { '*': maxRecordBytes } });
  const record = readKeptRecord(source, keptFolder);
  const keyFiles = record?.files.map(({ path }) => path) ?? keystores;
  const places = await listPasswordPlaces(host, source, { validator: config.id, keyFiles });
  // Teku can have several folders of passwords, and the hand-over keeps them beside the keys.
  const shared = isKept ? keptFolder : findCommonPath(places);
  for (const passwordFile of new Set([...places, ...(shared === undefined ? [] : [shared])])) {
    const attempt = { source, keystores: keyFile, passwords: passwordFile };
    if (await hasPasswords(found, attempt)) return { keyFile, passwordFile };
  }
  return { keyFile };
};

/** Groups the paths that share a folder other than a system's. */
const groupByTree = (paths: readonly string[]): string[][] => {
  const findFirstOfTree = (path: string) => paths.find((other) => findCommonPath([other, path]));
  return [...Map.groupBy(paths, findFirstOfTree).values()];
};

/** eth-docker has every key twice: in its checkout, and with its password in a volume. */
const locateInAnyTree = async (
  host: SshHost,
  source: FileSource,
  report: Report,
): Promise<KeyLocation | undefined> => {
  // Lodestar's cache is reported too.
  const keystores = report.paths.filter((path) => !path.endsWith('.cache'));
  let withoutPassword: KeyLocation | undefined;
  for (const paths of groupByTree(keystores)) {
    const found = await locateKeystores(host, source, { ...report, paths }).catch(
      (error: unknown) => {
        if (isBadInput(error)) return undefined;
        throw error;
      },
    );
    if (found?.passwordFile !== undefined) return found;
    withoutPassword ??= found;
  }
  return withoutPassword;
};

/**
 * @returns undefined unless the report and the machine leave no doubt. `seal` still compares the key.
 * @throws BatonError SetupFailed if the machine cannot be reached.
 */
export const locateKey = async (
  host: SshHost,
  config: ValidatorConfig,
  files: KeyFiles | undefined,
): Promise<KeyLocation | undefined> => {
  const list = (role: 'loaded' | 'kept'): string[] =>
    (files?.files ?? []).filter((file) => file.role === role).map(({ path }) => path);
  const isKept = list('loaded').length === 0;
  const paths = list(isKept ? 'kept' : 'loaded');
  const [first] = paths;
  if (!files || first === undefined) return undefined;
  if (config.chain.kind === 'ethereum') {
    const report = { config, files, paths, isKept };
    return withRemoteFiles(host, (source) => locateInAnyTree(host, source, report));
  }
  if (findKeyFormat(config.chain)?.readFolder) {
    const folder = dirname(first);
    return paths.every((path) => dirname(path) === folder) ? { keyFile: folder } : undefined;
  }
  if (await areIdentical(host, paths)) return { keyFile: first };
  return findKeyFormat(config.chain)?.joinFiles && { keyFile: first, moreFiles: paths.slice(1) };
};
