import { existsSync } from 'node:fs';
import { parseNode } from '../../chains/cometbft/config.ts';
import { holdsKey, readNodeStatus } from '../../chains/cometbft/hand-over.ts';
import { findNodeHome } from '../../chains/cometbft/node-home.ts';
import type { UnitLaunch } from '../../chains/hand-over.ts';
import { ownKey } from '../../core/guard/distress.ts';
import type { KeyFiles } from '../../core/guard/key-files.ts';
import { durationMs, type Clock } from '../../core/safety/time.ts';
import type { GuardConfig } from '../config.ts';
import { readHighestTerm } from '../term-file.ts';
import { searchKeyFiles } from './key-search.ts';
import { waitForChange, watchKeyFiles } from './key-watch.ts';
import { inspectUnitLaunch } from './launch.ts';
import { readMarker, removeMarker, writeMarker } from './marker.ts';

/**
 * Whether the validator on this node can sign without its guard. On most chains only the marker
 * tells. A CometBFT node is not bound to its guard, so its settings and its RPC are checked too.
 */

const requestMs = durationMs(1_000);

export interface OwnKeyOptions {
  readonly config: GuardConfig;
  readonly clock: Pick<Clock, 'timeout'>;
  readonly launch: () => Promise<UnitLaunch>;
}

const checkCometbft = async ({
  config,
  clock,
  launch: readLaunch,
}: OwnKeyOptions): Promise<'yes' | 'no' | 'unknown'> => {
  const node = parseNode(config.chain);
  const launch = await readLaunch();
  const found = findNodeHome(launch);
  // A wrong guess must neither stop a holder nor expose a validator.
  const home = found?.isGuessed === false ? found : null;
  const hasKeyFile = home !== null && holdsKey(launch.read(home.keyFile) ?? '', node.publicKey);
  if (hasKeyFile && home.signerAddress === '') return 'yes';
  if (existsSync(node.socket.replace('unix://', ''))) return 'no';
  // The status also shows a remote signer's key. A holder that has only lost its socket must still
  // fail over.
  const { stateDir } = config.paths;
  const isProtected = readMarker(stateDir) === null && readHighestTerm(stateDir) > 0;
  if (isProtected && found?.signerAddress === node.socket) return 'no';
  // A node that is down gives no status, which is an ordinary result here.
  const status = await readNodeStatus(node, clock.timeout(requestMs)).catch(() => null);
  const loadedKey = status?.validator_info?.pub_key.value;
  if (loadedKey !== undefined) return loadedKey === node.publicKey ? 'yes' : 'no';
  return home !== null && ['', node.socket].includes(home.signerAddress) ? 'no' : 'unknown';
};

export const hasOwnKey = async (options: OwnKeyOptions): Promise<boolean> => {
  const { chain, paths } = options.config;
  const marker = readMarker(paths.stateDir);
  if (chain.kind !== 'cometbft' || marker === 'handed-back') return marker !== null;
  const result = await checkCometbft(options);
  return result === 'unknown' ? marker !== null : result === 'yes';
};

/** Like `hasOwnKey`, and keeps the result for times when the node is down. */
export const updateMarker = async (options: OwnKeyOptions): Promise<boolean> => {
  const { stateDir } = options.config.paths;
  const isOwn = await hasOwnKey(options);
  const marker = readMarker(stateDir);
  if (isOwn && marker === null) writeMarker(stateDir, 'found');
  if (!isOwn && marker === 'found') removeMarker(stateDir);
  return isOwn || marker === 'handed-back';
};

interface FollowOptions {
  readonly isHealthy: () => boolean;
  readonly write: (found: KeyFiles) => Promise<void>;
  /** The validator has gained or lost its own key, so another kind of guard must run. */
  readonly onChange: () => void;
}

export interface OwnKeyFollower {
  readonly atStart: boolean;
  /** Rejects if the validator can sign without its guard. */
  readonly requireNone: () => Promise<void>;
  /** Reports the node's key files, and watches for a change, until the signal aborts. */
  readonly run: (options: FollowOptions, signal: AbortSignal) => Promise<void>;
}

/** @param options `hasMachine` is false in a drill, which must not search its host. */
export const followOwnKey = async (options: {
  readonly config: GuardConfig;
  readonly clock: Clock;
  readonly units: Parameters<typeof inspectUnitLaunch>[0];
  readonly hasMachine: boolean;
  readonly log: (message: string) => void;
}): Promise<OwnKeyFollower> => {
  const { config, clock, units, hasMachine, log } = options;
  // Kept, because `requireNone` runs during a failover.
  let launch: UnitLaunch | undefined;
  const refresh = async (): Promise<UnitLaunch> => {
    launch = await inspectUnitLaunch(units, config.unit);
    return launch;
  };
  const cached = { config, clock, launch: async () => launch ?? refresh() };
  const check = async (read: typeof hasOwnKey): Promise<boolean> =>
    hasMachine ? read(cached) : readMarker(config.paths.stateDir) !== null;
  const atStart = await check(updateMarker);
  return {
    atStart,
    requireNone: async () => {
      if (atStart || (await check(hasOwnKey))) throw new Error(`OwnKey: ${ownKey.message}`);
    },
    run: async ({ isHealthy, write, onChange }, signal) => {
      const search = async (): Promise<KeyFiles> => searchKeyFiles(config, await refresh());
      // A CometBFT node that signs on its own does not listen for its guard, which is a distress.
      const hasChanged = async (): Promise<boolean> =>
        !isHealthy() && (await check(updateMarker)) !== atStart;
      const restartOnChange = async (): Promise<void> => {
        if (!(await waitForChange(clock, hasChanged, signal))) return;
        log(`The validator ${atStart ? 'no longer has' : 'has'} its own key. Restarting.`);
        onChange();
      };
      if (!hasMachine) return;
      await Promise.all([watchKeyFiles({ clock, search, write }, signal), restartOnChange()]);
    },
  };
};
