import { constants } from 'node:fs';
import { lstat, open, opendir, realpath, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { identifyFile, isMissing, resolveLinks } from '../../adapters/os/client-files.ts';
import { decodeText } from '../../adapters/os/text-file.ts';
import type { KeyMatch } from '../../chains/layout.ts';
import { isWithin } from '../machine/machine-facts.ts';

/** Walks folders in search of key files. It opens no archive. */

const maxEntries = 20_000;
/** Prysm's wallet holds all keys in one file. */
const maxFileBytes = 2 * 1024 * 1024;
/** Deep enough for Lighthouse's NETWORK/validators/KEY/ and Prysm's wallet. */
const maxDepth = 4;
const skippedFolders =
  /\.(db|wal)$|^(?!0x)(db|\w+db|ledger|accounts_\w+|snapshots|wasm|go|node_modules|\.(git|cache|cargo|rustup|npm|ssh|gnupg|aws))$/;
/** Outside a key's own folder, a search for copies opens only files with such names. */
const likelyNames = /key|priv|valid|ident|secret|json|bak|old|^[0-9a-f]{72}/i;
const maxKeyBytes = 65_536;

/** Null unless it is a small regular file. Another user may swap it for a pipe at any time. */
export const readSmallFile = async (
  path: string,
  maxBytes = maxFileBytes,
): Promise<Buffer | null> => {
  const isSmall = (facts: { isFile(): boolean; size: number }): boolean =>
    facts.isFile() && facts.size > 0 && facts.size <= maxBytes;
  if (!isSmall(await stat(path))) return null;
  const handle = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    return isSmall(await handle.stat()) ? await handle.readFile() : null;
  } finally {
    await handle.close();
  }
};

interface WalkOptions {
  /** `places` follows links and skips nothing, as a client does. `copies` covers more ground. */
  readonly purpose: 'places' | 'copies';
  readonly excluded: readonly string[];
  readonly recognize: (file: {
    path: string;
    text: string;
    bytes: Buffer;
  }) => KeyMatch | Promise<KeyMatch>;
}

export interface FoundFile {
  readonly path: string;
  readonly match: 'key' | 'possible';
}

export class KeyWalk {
  /** Why something may have been missed, or null. */
  failure: string | null = null;
  readonly #options: WalkOptions;
  readonly #excluded: readonly string[];
  readonly #visited = new Set<string | null>();
  #entries = 0;

  constructor(options: WalkOptions) {
    this.#options = options;
    this.#excluded = options.excluded.map(resolveLinks);
  }

  /** Reads a limited number of names, because a database folder may hold millions. */
  async #list(folder: string): Promise<string[]> {
    const paths: string[] = [];
    for await (const { name } of await opendir(folder)) {
      this.#entries += 1;
      if (this.#entries > maxEntries) {
        this.failure ??= `the search reached its limit of ${maxEntries} entries in ${folder}`;
        break;
      }
      paths.push(join(folder, name));
    }
    return paths.sort();
  }

  async #recognize(path: string): Promise<KeyMatch> {
    const bytes = await readSmallFile(
      path,
      /keystore|cache/.test(basename(path)) ? maxFileBytes : maxKeyBytes,
    );
    if (bytes === null) return 'other';
    try {
      return await this.#options.recognize({ path, text: decodeText(bytes), bytes });
    } finally {
      bytes.fill(0);
    }
  }

  /** @returns a folder's entries, or what a file holds. */
  async #inspect(path: string, depth: number): Promise<string[] | KeyMatch> {
    const isThorough = this.#options.purpose === 'places' || depth === 0;
    const isFolder = (await (isThorough ? stat : lstat)(path)).isDirectory();
    const name = basename(path);
    const isLikely = isFolder ? !skippedFolders.test(name) : depth <= 1 || likelyNames.test(name);
    if ((!isThorough && !isLikely) || (isFolder && depth >= maxDepth)) return 'other';
    const real = await realpath(path);
    if (this.#excluded.some((place) => isWithin(real, place))) return 'other';
    const identity = isFolder ? identifyFile(path) : path;
    if (this.#visited.has(identity)) return 'other';
    this.#visited.add(identity);
    return isFolder ? this.#list(path) : this.#recognize(path);
  }

  /**
   * Breadth first, so that a large folder cannot hide a file beside it.
   * @returns the files that no earlier call has found.
   */
  async find(roots: readonly string[]): Promise<FoundFile[]> {
    const found: FoundFile[] = [];
    const queue = roots.map((path) => ({ path, depth: 0 }));
    for (const { path, depth } of queue) {
      try {
        const result = await this.#inspect(path, depth);
        if (Array.isArray(result)) {
          queue.push(...result.map((entry) => ({ path: entry, depth: depth + 1 })));
        } else if (result !== 'other') found.push({ path, match: result });
      } catch (error) {
        if (!isMissing(error))
          this.failure ??= `${path} cannot be read (${(error as Error).message})`;
      }
    }
    return found;
  }
}
