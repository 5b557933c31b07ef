import { statSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import {
  listClientFolder,
  readClientFile,
  unlessMissing,
} from '../../../../adapters/os/client-files.ts';
import { tryParseJson } from '../../../../core/parse.ts';
import type { ClientView, RemoteSigner } from './client.ts';

/** Reads what the clients' key files say without a password. */

const maxDepth = 8;

/** The files at or below one of the client's paths, as the client spells them. */
export const listFiles = (view: ClientView, path: string, depth = maxDepth): string[] => {
  const local = view.locate(path);
  const facts = local === null ? null : unlessMissing(() => statSync(local));
  if (facts?.isFile()) return [path];
  if (local === null || !facts?.isDirectory() || depth === 0) return [];
  return listClientFolder(local)
    .filter((name) => name !== 'lost+found')
    .flatMap((name) => listFiles(view, join(path, name), depth - 1));
};

export const readFile = ({ locate }: ClientView, path: string): string => {
  const local = locate(path);
  return local === null ? '' : (readClientFile(local) ?? '');
};

/** Also splits keys that follow each other without a separator, as in Lodestar's cache. */
export const findPublicKeys = (text: string): string[] =>
  (text.toLowerCase().match(/[0-9a-f]{96}/g) ?? []).map((digits) => `0x${digits}`);

const encryptedFile = z.object({
  crypto: z.object({ cipher: z.object({ message: z.string().optional() }).optional() }),
  version: z.number().optional(),
  pubkey: z.string().nullish(),
  name: z.unknown().optional(),
  /** Only Rocket Pool's seed has this. */
  next_account: z.unknown().optional(),
  /** Lighthouse's cache names keystores, not keys. */
  uuids: z.array(z.string()).optional(),
});

/** The cipher keeps the length of its text. In Prysm's wallet, one key pair takes 108 characters. */
export const minWalletHexDigits = 2 * 108;
const secretHexDigits = 2 * 32;

/** The keys in a keystore or cache. Empty for any other file, and null if it does not name them. */
export const listNamedKeys = (text: string): string[] | null => {
  const file = tryParseJson(encryptedFile, text);
  if (file?.uuids?.length) return null;
  if (file?.version !== 4) return [];
  const publicKeys = findPublicKeys(file.pubkey ?? '');
  if (publicKeys.length > 0) return publicKeys;
  const digits = file.crypto.cipher?.message?.length ?? Infinity;
  const isEmptyWallet =
    file.name === 'keystore' && digits > secretHexDigits && digits < minWalletHexDigits;
  return isEmptyWallet && file.next_account === undefined ? [] : null;
};

/** `entries` are public keys, or addresses from which the client fetches them. */
export const toSigners = (urls: readonly string[], entries: readonly string[]): RemoteSigner[] => {
  const isFetched = entries.some((entry) => findPublicKeys(entry).length === 0);
  return urls.map((url) => ({
    url,
    publicKeys: isFetched ? null : entries.flatMap(findPublicKeys),
  }));
};

const remoteKey = z.object({
  pubkey: z.string(),
  url: z.string().nullish(),
  remote: z.string().optional(),
  remotes: z.array(z.object({ url: z.string() })).optional(),
});

/** Reads the files in which a client stores the remote keys that its API was given. */
export const readRemoteKeys = (
  view: ClientView,
  files: readonly string[],
  defaultUrl = '',
): RemoteSigner[] =>
  files.flatMap((file) => {
    const key = tryParseJson(remoteKey, readFile(view, file));
    if (!key) return [];
    const urls = key.remotes?.map(({ url }) => url) ?? [key.url ?? key.remote ?? defaultUrl];
    return toSigners(urls, [key.pubkey]);
  });
