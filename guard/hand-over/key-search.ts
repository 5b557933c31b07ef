import { basename, dirname, join } from 'node:path';
import { identifyFile, listClientFolder } from '../../adapters/os/client-files.ts';
import { getSetAsideFolder } from '../../adapters/os/set-aside.ts';
import { readCarriedWatermark } from '../../chains/ethereum/carried-state.ts';
import { getHandOverRules } from '../../chains/hand-overs.ts';
import { formatInstallerCommand, maxKeyFiles, type KeyFiles } from '../../core/guard/key-files.ts';
import { toOneLine } from '../../core/safety/text.ts';
import type { GuardConfig } from '../config.ts';
import { isWithin } from '../machine/machine-facts.ts';
import type { Inventory } from './inventory.ts';
import { KeyWalk, readSmallFile } from './key-walk.ts';
import { readMarker } from './marker.ts';
import { getKeptFolder, isReversible, listKeptFiles, readRecord } from './record.ts';
import { getReplacedFolder } from './replace.ts';

/**
 * What a node publishes about its key: the inventory, and the copies beside the client's places and
 * in the home of the unit's user.
 */

/** Searching all of these would only use up the limit. */
const systemFolders = /^\/(etc|home|mnt|opt|run|srv|usr|var|var\/lib)?$/;
const maxTextLength = 600;

type FoundKey = KeyFiles['files'][number];

/** A place's folder, the one above it, and copies of that such as `.gaia.bak`. */
const listNearbyFolders = (place: string): string[] => {
  const above = dirname(dirname(place));
  const copies = listClientFolder(dirname(above))
    .filter((name) => above !== '/' && name.startsWith(basename(above)))
    .map((name) => join(dirname(above), name));
  return [dirname(place), above, ...copies];
};

export const summarizeInventory = (
  config: GuardConfig,
  { state, unknown }: Inventory,
): NonNullable<KeyFiles['inventory']> => {
  if (state !== 'unknown') return { state };
  const { cause = '', fix = '' } = unknown ?? {};
  const option = /--key-file|--home/.exec(fix)?.[0];
  const command = option
    ? ` This stops nothing: ${formatInstallerCommand(config, `${option} PATH`)}`
    : '';
  return {
    state,
    cause: cause.slice(0, maxTextLength),
    fix: fix.slice(0, maxTextLength) + command,
  };
};

export const describeInventory = (config: GuardConfig, inventory: Inventory): string => {
  const summary = summarizeInventory(config, inventory);
  if (summary.state === 'unknown') {
    return toOneLine(
      `It is unknown whether this node has its own key: ${summary.cause}. ${summary.fix}`,
    );
  }
  return `${config.unit} has ${summary.state === 'own' ? 'its own key' : 'no key of its own'}.`;
};

/** Keeps the first name of each file, so that a link to the only key never counts as a copy. */
const dropAliases = (files: readonly FoundKey[]): FoundKey[] => {
  const byIdentity = new Map<string | null, FoundKey>();
  for (const file of files) {
    const identity = identifyFile(file.path);
    if (!byIdentity.has(identity)) byIdentity.set(identity, file);
  }
  return [...byIdentity.values()];
};

export const searchKeyFiles = async (
  config: GuardConfig,
  inventory: Inventory,
): Promise<KeyFiles> => {
  const { stateDir, keyDir } = config.paths;
  const { layout, context, named } = inventory;
  const record = readRecord(stateDir);
  const kept = listKeptFiles(record).map((file) => file.kept);
  const isPending = readMarker(stateDir) !== null || inventory.state === 'own';
  const moved = isPending ? [...inventory.loaded, ...inventory.unused] : [];
  // Baton cannot read a daemon's key, so only the same bytes show a copy.
  const isDaemon = config.chain.kind === 'systemd';
  const known = await Promise.all(
    (isDaemon ? [...kept, ...moved] : []).map((file) => readSmallFile(file)),
  );
  const walk = new KeyWalk({
    purpose: 'copies',
    excluded: [keyDir, getKeptFolder(stateDir), ...(layout.guardPlaces ?? [])],
    recognize: (file) => {
      if (!isDaemon) return layout.recognize(file);
      return known.some((key) => key?.equals(file.bytes)) ? 'key' : 'other';
    },
  });
  const places = [
    ...layout.nextPlaces,
    ...layout.runningPlaces,
    ...layout.unusedPlaces,
    ...named.keyFiles,
  ].filter((place) => !isWithin(place, keyDir));
  const homes = context.launch.next.flatMap(
    ({ userHome, locate }) => (userHome && locate(userHome)) ?? [],
  );
  const canRecognize = isDaemon
    ? known.length > 0
    : !getHandOverRules(config.chain).keepsOwnKeys?.(config);
  const nearby = canRecognize
    ? [...places.flatMap(listNearbyFolders), ...(isDaemon ? [] : homes)]
    : [];
  const searched = [...new Set(nearby)].filter((folder) => !systemFolders.test(folder));
  const copies = await walk.find([...places, ...searched, getReplacedFolder(stateDir)]);
  for (const bytes of known) bytes?.fill(0);
  const setAside = getSetAsideFolder(stateDir);
  const found = dropAliases([
    ...moved.map((path): FoundKey => ({ path, role: 'loaded' })),
    ...kept.map((path): FoundKey => ({ path, role: 'kept' })),
    ...copies.map(({ path, match }): FoundKey => ({
      path,
      // While the inventory is incomplete, this may be the file that the client loads.
      role: match === 'key' && !(isPending && inventory.unknown) ? 'copy' : 'possible',
    })),
    ...listClientFolder(setAside)
      .filter((name) => !name.startsWith('.'))
      .map((name): FoundKey => ({ path: join(setAside, name), role: 'possible' })),
  ]);
  // A thousand loaded keystores must not push a copy off the list.
  const roles = ['copy', 'possible', 'loaded', 'kept'];
  const lastDuty = readCarriedWatermark(stateDir);
  const settled = isReversible(record) ? 'reversible' : 'none';
  return {
    handOver: isPending ? 'pending' : settled,
    inventory: summarizeInventory(config, inventory),
    ...(lastDuty && { lastDuty }),
    unit: config.unit,
    files: found
      .sort((a, b) => roles.indexOf(a.role) - roles.indexOf(b.role))
      .slice(0, maxKeyFiles),
    searched: searched.slice(0, maxKeyFiles),
    isComplete: walk.failure === null,
  };
};
