import { createHash } from 'node:crypto';
import { basename, join } from 'node:path';
import { hasType, readSourceText, type FileSource } from '../../../adapters/os/file-source.ts';
import { parseConfig as ethereumConfig } from '../../../chains/ethereum/config.ts';
import { maxPasswordBytes } from '../../../chains/ethereum/keys/find-keystores.ts';
import { hashKeySet } from '../../../chains/ethereum/keys/key-set.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import type { KeyFiles } from '../../../core/guard/key-files.ts';
import { compareKeptKey, keptFileKind, type KeptFileVerdict } from './compare-kept-key.ts';
import { compareKeptKeystores } from './compare-kept-keystores.ts';
import type { KeyIdentity } from './compare-key.ts';
import { findKeptFolder, maxRecordBytes, readKeptRecord, type KeptRecord } from './kept-folder.ts';
import { listPasswordPlaces } from './password-places.ts';
import type { SshHost } from '../ssh/host.ts';
import { withRemoteFiles } from '../ssh/remote-files.ts';
import { shredFiles } from '../ssh/shred-files.ts';

/**
 * Shreds the key files that the hand-over kept. A file goes only if the hand-over's record lists it
 * and it provably holds no key besides the sealed one. Everything else stays, with a reason.
 */

export interface RemovalOptions {
  /**
   * The vault. Without it only validators.yaml is compared, which does not name the key of NEAR or
   * Polkadot, or Solana's separate voter.
   */
  readonly sealed?: KeyIdentity | undefined;
  /** The password of a wallet, if the client's settings do not lead to it. */
  readonly password?: string | undefined;
}

export interface KeyRemoval {
  readonly removed: string[];
  readonly left: { path: string; reason: string }[];
}

interface Job extends RemovalOptions {
  readonly host: SshHost;
  readonly source: FileSource;
  readonly config: ValidatorConfig;
  readonly folder: string;
}

const reasons = {
  pending: 'a hand-over or a hand-back is under way',
  changed: 'it changed while it was compared',
  linked: 'it has a second name, a hard link, whose content would be destroyed too',
} as const;

const listWalletPasswords = async (job: Job, record: KeptRecord): Promise<string[]> => {
  const { host, config, password } = job;
  const keyFiles = record.files.map(({ path }) => path);
  // Unlike a kept file, a password is only read, so its links are followed.
  const found = await withRemoteFiles(host, async (source) => {
    const places = await listPasswordPlaces(host, source, { validator: config.id, keyFiles });
    return places
      .filter((place) => hasType(source, place, 'file'))
      .filter((file) => (source.stat(file)?.size ?? 0) <= maxPasswordBytes)
      .map((file) => readSourceText(source, file, keptFileKind));
  });
  return password === undefined ? found : [password, ...found];
};

const compare = async (
  job: Job,
  record: KeptRecord,
  paths: readonly string[],
): Promise<KeptFileVerdict[]> => {
  const { source, config, sealed } = job;
  if (config.chain.kind !== 'ethereum') {
    return Promise.all(paths.map((path) => compareKeptKey(source, path, { config, sealed })));
  }
  const { publicKeys } = ethereumConfig(config.chain);
  const isSealed = sealed?.publicKey === undefined || sealed.publicKey === hashKeySet(publicKeys);
  let passwords: Promise<string[]> | undefined;
  return compareKeptKeystores(source, paths, {
    publicKeys: isSealed ? publicKeys : [],
    listWalletPasswords: () => (passwords ??= listWalletPasswords(job, record)),
  });
};

/** Lists the folder itself, because the guard reports only its first files. */
const judgeFolder = async (job: Job): Promise<KeptFileVerdict[]> => {
  const { source, folder } = job;
  const record = readKeptRecord(source, folder);
  const recorded = new Set(record?.files.map(({ kept }) => kept));
  const findObstacle = (path: string): string | null => {
    if (!recorded.has(path)) return 'the hand-over’s record does not list it';
    if (!hasType(source, path, 'file')) return 'it is not a regular file';
    const size = source.stat(path)?.size ?? 0;
    return size > keptFileKind.maxBytes ? 'it is too large for a key file' : null;
  };
  // The way back needs the files whose names begin with no number.
  const verdicts = source
    .list(folder)
    .filter((name) => /^\d+-/.test(name))
    .map((name) => join(folder, name))
    .map((path) => ({ path, reason: findObstacle(path) }));
  const comparable = verdicts.filter(({ reason }) => reason === null).map(({ path }) => path);
  return [
    ...(record ? await compare(job, record, comparable) : []),
    ...verdicts.filter(({ reason }) => reason !== null),
  ];
};

const hashFile = (source: FileSource, path: string): string => {
  const bytes = source.read(path, keptFileKind);
  const sha256 = createHash('sha256').update(bytes).digest('hex');
  bytes.fill(0);
  return sha256;
};

const clearFolder = async (job: Job): Promise<KeyRemoval> => {
  const { host, source, folder } = job;
  const maxBytes = { '*/record.json': maxRecordBytes, '*/hand-over/[0-9]*': keptFileKind.maxBytes };
  await source.load([folder], { depth: 1, maxBytes });
  if (source.stat(folder) === null) return { removed: [], left: [] };
  if (!hasType(source, folder, 'folder')) {
    return { removed: [], left: [{ path: folder, reason: 'it is a link, or no folder' }] };
  }
  const verdicts = await judgeFolder(job);
  const proven = verdicts
    .filter(({ reason }) => reason === null)
    .map(({ path }) => ({ path, sha256: hashFile(source, path) }));
  const outcomes = await shredFiles(host, folder, proven);
  const removal: KeyRemoval = { removed: [], left: [] };
  for (const { path, reason } of verdicts) {
    const outcome = outcomes.get(basename(path)) ?? 'pending';
    if (outcome === 'removed') removal.removed.push(path);
    else removal.left.push({ path, reason: reason ?? reasons[outcome] });
  }
  return removal;
};

/**
 * Call it only once the recovery copy is verified. It may be killed and repeated.
 * @throws BatonError SetupFailed if the machine cannot be reached, or a file cannot be shredded.
 */
export const removeKeptKey = async (
  host: SshHost,
  config: ValidatorConfig,
  files: KeyFiles,
  options: RemovalOptions = {},
): Promise<KeyRemoval> => {
  const folder = findKeptFolder(config, files);
  if (files.handOver === 'pending') {
    return { removed: [], left: [{ path: folder, reason: reasons.pending }] };
  }
  const job = { ...options, host, config, folder };
  return withRemoteFiles(host, (source) => clearFolder({ ...job, source }), {
    followsLinks: false,
  });
};
