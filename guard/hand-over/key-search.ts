import { constants } from 'node:fs';
import { lstat, open, realpath, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { decodeText } from '../../adapters/os/text-file.ts';
import type { UnitLaunch } from '../../chains/hand-over.ts';
import { getHandOverRules } from '../../chains/hand-overs.ts';
import { maxKeyFiles, type KeyFiles } from '../../core/guard/key-files.ts';
import type { GuardConfig } from '../config.ts';
import { isWithin } from '../machine-facts.ts';
import { readMarker } from './marker.ts';
import { isReversible, listKeptFiles, readRecord } from './record.ts';

/**
 * Searches this node for the validator's key: where its client loads one, beside those places, and
 * in the home of the unit's user. It opens no archive, and follows no link to a folder.
 */

const maxEntries = 20_000;
const maxFileBytes = 65_536;
/** Deep enough for Lighthouse's NETWORK/validators/KEY/ and Prysm's wallet. */
const maxDepth = 4;
const skippedFolders =
  /\.(db|wal)$|^(db|\w+db|ledger|accounts_\w+|snapshots|wasm|go|node_modules|\.(git|cache|cargo|rustup|npm|ssh|gnupg|aws))$/;
/** Outside a key's own folder, only files with such names are opened. */
const likelyNames = /key|priv|valid|ident|secret|json|bak|old|^[0-9a-f]{72}/i;
/** Searching all of these would only use up the limit. */
const systemFolders = /^\/(etc|home|mnt|opt|run|srv|usr|var|var\/lib)?$/;

export interface FoundKey {
  readonly path: string;
  readonly role: KeyFiles['files'][number]['role'];
}

/** Null unless it is a small regular file. Another user may swap it for a pipe at any time. */
const readSmallFile = async (path: string): Promise<Buffer | null> => {
  const isSmall = (facts: { isFile(): boolean; size: number }): boolean =>
    facts.isFile() && facts.size > 0 && facts.size <= maxFileBytes;
  try {
    if (!isSmall(await stat(path))) return null;
    const handle = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
    try {
      return isSmall(await handle.stat()) ? await handle.readFile() : null;
    } finally {
      await handle.close();
    }
  } catch {
    // A file may vanish while the client runs.
    return null;
  }
};

const isFolder = (path: string): Promise<boolean> =>
  lstat(path).then(
    (facts) => facts.isDirectory(),
    () => false,
  );

const resolveLinks = (path: string): Promise<string> => realpath(path).catch(() => path);

class Search {
  readonly found = new Map<string, FoundKey>();
  readonly #visited = new Set<string>();
  readonly #config: GuardConfig;
  readonly #launch: UnitLaunch;
  /** The keys that the hand-over kept, which identify a copy in a format that Baton cannot read. */
  readonly #known: readonly Buffer[];

  constructor(config: GuardConfig, launch: UnitLaunch, known: readonly Buffer[]) {
    this.#config = config;
    this.#launch = launch;
    this.#known = known;
  }

  get isComplete(): boolean {
    return this.#visited.size < maxEntries;
  }

  async #checkFile(path: string, role: 'loaded' | 'copy'): Promise<void> {
    const { chain, paths } = this.#config;
    const real = await resolveLinks(path);
    if (isWithin(real, paths.keyDir) || isWithin(real, paths.stateDir)) return;
    const bytes = await readSmallFile(path);
    if (bytes === null) return;
    const file = { name: basename(path), text: decodeText(bytes) };
    const result = this.#known.some((key) => key.equals(bytes))
      ? 'key'
      : getHandOverRules(chain).recognize(this.#config, file);
    bytes.fill(0);
    if (result === 'other') return;
    this.found.set(path, { path, role: result === 'possible' && role === 'copy' ? result : role });
  }

  /** Breadth first, so that a large folder cannot hide a file beside it. */
  async visit(root: string, role: 'loaded' | 'copy'): Promise<void> {
    const start = (await isFolder(await resolveLinks(root))) ? await resolveLinks(root) : root;
    const queue = [{ path: start, depth: 0 }];
    for (const { path, depth } of queue) {
      if (!this.isComplete) return;
      if (this.#visited.has(path)) continue;
      const name = basename(path);
      if (await isFolder(path)) {
        if (depth >= maxDepth || (depth > 0 && skippedFolders.test(name))) continue;
        const entries = this.#launch.list(path);
        queue.push(...entries.map((entry) => ({ path: join(path, entry), depth: depth + 1 })));
      } else if (depth <= 1 || likelyNames.test(name)) {
        await this.#checkFile(path, role);
      }
      this.#visited.add(path);
    }
  }
}

/** The key files that the client would load. */
export const findLoadedKeys = async (
  config: GuardConfig,
  launch: UnitLaunch,
): Promise<string[]> => {
  const search = new Search(config, launch, []);
  for (const place of getHandOverRules(config.chain).listKeyPlaces(config, launch)) {
    await search.visit(place, 'loaded');
  }
  return [...search.found.keys()];
};

/** A place's folder, the one above it, and copies of that such as `.gaia.bak`. */
const listNearbyFolders = (place: string, launch: UnitLaunch): string[] => {
  const above = dirname(dirname(place));
  const copies = launch
    .list(dirname(above))
    .filter((name) => above !== '/' && name.startsWith(basename(above)))
    .map((name) => join(dirname(above), name));
  return [dirname(place), above, ...copies];
};

export const searchKeyFiles = async (
  config: GuardConfig,
  launch: UnitLaunch,
): Promise<KeyFiles> => {
  const { stateDir, keyDir } = config.paths;
  const record = readRecord(stateDir);
  const kept = listKeptFiles(record);
  const isDaemon = config.chain.kind === 'systemd';
  const known = isDaemon ? await Promise.all(kept.map((file) => readSmallFile(file.kept))) : [];
  const search = new Search(
    config,
    launch,
    known.filter((bytes) => bytes !== null),
  );
  const places = [
    ...getHandOverRules(config.chain).listKeyPlaces(config, launch),
    ...(isDaemon ? kept.map(({ path }) => path) : []),
  ].filter((place) => !isWithin(place, keyDir));
  const home = launch.userHome === null || isDaemon ? [] : [launch.userHome];
  const nearby = places.flatMap((place) => listNearbyFolders(place, launch));
  const searched =
    config.chain['mode'] === 'distinct-keys'
      ? []
      : [...new Set([...nearby, ...home])].filter((folder) => !systemFolders.test(folder));
  const isPending = readMarker(stateDir) !== null;
  for (const place of places) await search.visit(place, isPending ? 'loaded' : 'copy');
  for (const folder of searched) await search.visit(folder, 'copy');
  for (const bytes of known) bytes?.fill(0);
  const found = [...search.found.values()];
  const files: FoundKey[] = [
    // A thousand loaded keystores must not push a copy off the list.
    ...found.filter(({ role }) => role !== 'loaded'),
    ...found.filter(({ role }) => role === 'loaded'),
    ...kept.map(({ kept: path }): FoundKey => ({ path, role: 'kept' })),
  ];
  const settled = isReversible(record) ? 'reversible' : 'none';
  return {
    handOver: isPending ? 'pending' : settled,
    unit: config.unit,
    files: files.slice(0, maxKeyFiles),
    searched: searched.slice(0, maxKeyFiles),
    isComplete: search.isComplete,
  };
};
