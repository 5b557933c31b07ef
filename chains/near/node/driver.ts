import { existsSync, readFileSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { logAndReturn, logFailure } from '../../../adapters/os/failure-log.ts';
import { DistressError, type Distress } from '../../../core/guard/distress.ts';
import { durationMs, elapsedMs } from '../../../core/safety/time.ts';
import { KeyFolder } from '../../shared/node/key-folder.ts';
import { LastStop } from '../../shared/node/last-stop.ts';
import { replaceForUser } from '../../../adapters/os/users-file.ts';
import type { Activation, Driver, DriverOptions, Health } from '../../interface/node/driver.ts';
import {
  HotDriver,
  type ClientReply,
  type HotClientRules,
  type KeyReply,
} from '../../shared/node/hot-driver.ts';
import { getJson } from '../../shared/rpc/http.ts';
import {
  RestartWatermark,
  chownToUser,
  buildNodeDeps,
  findUnitUser,
  pollUntil,
  type NodeDeps,
} from '../../shared/node/node.ts';
import { findBestWindow } from '../../shared/observe/quiet-time.ts';
import { parseNode, type NearNode } from '../config.ts';
import { parseSettings, withShutdownAt } from './config-file.ts';
import { parseStatus, type Status } from '../protocol/node-rpc.ts';
import { readOwnKey } from '../keys/own-key.ts';
import { PlannedRestart } from './planned-restart.ts';
import { checkShardTracking } from './shard-tracking.ts';
import { fetchMaintenanceWindows } from '../protocol/windows.ts';

/**
 * NEAR: neard runs on both holder and standby. It becomes the validator when its key file exists
 * and it receives SIGHUP, and its status confirms the role. neard has been seen to miss the removal
 * of a key (nearcore#11995), so it is restarted without the key unless it confirms in time.
 */

const keyFileName = 'validator_key.json';
const tickMs = durationMs(100);
/** Shorter than the guard's timeout for an action. */
const maxStepMs = 20_000;
/** neard loads a key within a second. After this long, it has missed the signal. */
const reloadTimeoutMs = 4_000;
/** About two minutes, which is how long neard takes to restart. */
const minRestartBlocks = 200;
/** How many blocks neard may have signed for and then lost in a power cut. */
const marginBlocks = 30;
/** Half of what a block takes on mainnet. */
const minBlockMs = 300;
/** The delay between two status reads that must agree. */
const confirmDelayMs = durationMs(300);

export interface NearOptions extends NodeDeps {
  readonly chain: NearNode;
  /** Sends SIGHUP to the unit's main process. */
  readonly hangUp: () => Promise<boolean>;
}

/**
 * systemd 252 and later call the option `--kill-whom`, and accept `--kill-who` as an abbreviation.
 */
export const createHangUp =
  ({ unit, run, stopMs }: Pick<NodeDeps, 'unit' | 'run' | 'stopMs'>) =>
  async (): Promise<boolean> =>
    (
      await run(['systemctl', 'kill', '--kill-who=main', '--signal=SIGHUP', unit], {
        timeoutMs: stopMs,
      })
    ).exitCode === 0;

type StatusReply = KeyReply & Pick<ClientReply, 'synced' | 'height'>;

export class NearDriver extends HotDriver<NearNode, StatusReply> {
  protected readonly rules: HotClientRules = {
    keyLost: {
      code: 'ValidatorLost',
      message: 'neard no longer reports that it is the validator.',
    },
    keyUnasked: {
      code: 'ValidatorUnasked',
      message:
        'neard reported that it is a validator, although the guard had not given it the key.',
    },
    // Only a power cut loses writes to its database.
    onRestart: 'resumes',
  };
  protected readonly keyFolder: KeyFolder;
  readonly #sendHangUp: NearOptions['hangUp'];
  readonly #restartWatermark = new RestartWatermark(marginBlocks);
  readonly #lastStop: LastStop;
  readonly #plannedRestart: PlannedRestart;

  constructor(options: NearOptions) {
    super(options);
    this.#sendHangUp = options.hangUp;
    this.keyFolder = new KeyFolder(options.paths);
    const { clock, paths } = options;
    this.#lastStop = new LastStop({ clock, minBlockMs, stateDir: paths.stateDir });
    this.#plannedRestart = new PlannedRestart(
      clock,
      () => this.#readSettings()['expected_shutdown'],
    );
  }

  protected async loadKey(activation: Activation, signal: AbortSignal): Promise<void> {
    const { chain, paths } = this.options;
    const key = readOwnKey(activation.key, chain);
    const obstacle = await this.checkLaunch();
    if (obstacle) throw new DistressError(obstacle.code, obstacle.message);
    await this.#waitForWatermark(activation, signal);
    const user = await findUnitUser(this.options);
    this.#lastStop.clear();
    await this.beforeKey();
    this.keyFolder.write(keyFileName, key);
    chownToUser(user, paths.keyDir, join(paths.keyDir, keyFileName));
    if ((await this.#hangUp()) && (await this.#waitForRole(true, reloadTimeoutMs, signal))) return;
    // It has missed the signal, and loads the key when it starts.
    this.requireOpening();
    await this.unit.stop();
    this.requireOpening();
    await this.start();
  }

  #readSettings(): Record<string, unknown> {
    try {
      return parseSettings(readFileSync(this.#configFile(), 'utf8'));
    } catch (error) {
      logFailure('Reading the config.json of neard', error);
      return {};
    }
  }

  protected async checkLaunch(): Promise<Distress | null> {
    const { chain, paths } = this.options;
    const configured = this.#readSettings()['validator_key_file'];
    const file = resolve(paths.keyDir, keyFileName);
    if (typeof configured === 'string' && resolve(chain.home, configured) === file) return null;
    const message = `validator_key_file in config.json of neard must be ${file}`;
    return { code: 'GuardRefused', message };
  }

  /** A key file that config.json names instead of the guard's. */
  #findOwnKeyFile(): string | null {
    const { chain, paths } = this.options;
    const configured = this.#readSettings()['validator_key_file'];
    const file = resolve(chain.home, typeof configured === 'string' ? configured : keyFileName);
    return file !== resolve(paths.keyDir, keyFileName) && existsSync(file) ? file : null;
  }

  /** On this signal neard reads config.json again, and loads whichever key that names. */
  async #hangUp(): Promise<boolean> {
    return this.#findOwnKeyFile() === null && this.#sendHangUp();
  }

  #configFile(): string {
    return join(this.options.chain.home, 'config.json');
  }

  /**
   * Waits until the chain has passed every height that the previous holder, or this node before a
   * power cut, may have signed.
   */
  async #waitForWatermark(activation: Activation, signal: AbortSignal): Promise<void> {
    const floor = await this.#restartWatermark.resolve(
      activation,
      async () => this.#lastStop.head ?? (await this.#status(signal)).sync_info.latest_block_height,
    );
    let lastStatus = 'no response';
    const passed = await pollUntil(
      { clock: this.options.clock, timeoutMs: maxStepMs, signal, intervalMs: tickMs },
      async () => {
        this.requireOpening();
        const sync = (await this.#tryStatus(signal))?.sync_info;
        lastStatus = sync
          ? `${sync.syncing ? 'syncing' : 'synced'} at ${sync.latest_block_height}`
          : 'no response';
        return sync !== undefined && !sync.syncing && sync.latest_block_height > floor;
      },
    );
    if (!passed) throw new Error(`the node has not passed height ${floor}: ${lastStatus}`);
  }

  #status(signal: AbortSignal): Promise<Status> {
    return getJson(this.options.chain.rpc, '/status', signal).then(parseStatus);
  }

  #tryStatus(signal: AbortSignal): Promise<Status | null> {
    return this.#status(signal).catch(logAndReturn('Reading the status of neard', null));
  }

  #isValidator({ validator_account_id: account, validator_public_key: key }: Status): boolean {
    return account === this.options.chain.accountId && key === this.options.chain.publicKey;
  }

  /** Waits until two consecutive status reads show the expected role. */
  async #waitForRole(
    expectValidator: boolean,
    timeoutMs: number,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { clock } = this.options;
    const matches = async (): Promise<boolean> => {
      const status = await this.#tryStatus(signal);
      if (status === null) return false;
      return expectValidator
        ? this.#isValidator(status)
        : (status.validator_account_id ?? null) === null &&
            (status.validator_public_key ?? null) === null;
    };
    return pollUntil({ clock, timeoutMs, signal, intervalMs: tickMs }, async () => {
      if (expectValidator && this.isClosing) return false;
      if (!(await matches())) return false;
      await clock.sleep(confirmDelayMs, signal).catch(() => undefined);
      return matches();
    });
  }

  protected async removeKey(signal: AbortSignal): Promise<void> {
    await this.#unloadKey(signal);
    if (this.key === 'given') this.#lastStop.record();
  }

  /** Wipes the key first, so that no restart can bring it back. */
  async #unloadKey(signal: AbortSignal): Promise<void> {
    const { stopMs, clock, unit, units } = this.options;
    const startedMs = clock.monotonicMs();
    try {
      this.keyFolder.empty();
    } catch (error) {
      await this.unit.stop();
      throw error;
    }
    if (await units.isDown(unit)) return;
    const leftMs = Math.max(0, stopMs / 2 - elapsedMs(startedMs, clock.monotonicMs()));
    const deadline = AbortSignal.any([signal, clock.timeout(durationMs(Math.max(1, leftMs)))]);
    if ((await this.#hangUp()) && (await this.#waitForRole(false, leftMs, deadline))) return;
    await this.unit.stop();
  }

  protected async queryKey(signal: AbortSignal): Promise<StatusReply> {
    const status = await this.#status(signal);
    const { syncing, latest_block_height: height } = status.sync_info;
    if (!syncing) this.#lastStop.onHead(height);
    // A standby must be no validator at all.
    const hasAnyKey = (status.validator_account_id ?? status.validator_public_key ?? null) !== null;
    const hasKey = this.key === 'given' ? this.#isValidator(status) : hasAnyKey;
    return { hasKey, synced: !syncing, height };
  }

  protected async query({ hasKey, synced, height }: StatusReply): Promise<ClientReply> {
    if (hasKey) return { synced, height, obstacle: null };
    const obstacle =
      (await this.checkLaunch()) ??
      checkShardTracking(this.#readSettings(), this.options.chain.accountId);
    return { synced, height, obstacle };
  }

  override async health(isOpen: boolean, signal: AbortSignal): Promise<Health> {
    const health = await super.health(isOpen, signal);
    const planned = isOpen ? this.#plannedRestart.follow(health) : null;
    return planned ? { ...health, distress: planned } : health;
  }

  /**
   * Schedules neard to exit at the start of this epoch's longest window without blocks or chunks to
   * produce. The guard then starts it again.
   * @throws Error if no window is long enough, config.json is invalid, or neard could not be
   * signalled.
   */
  async restartQuietly(signal: AbortSignal): Promise<string> {
    const { chain } = this.options;
    const head = (await this.#status(signal)).sync_info.latest_block_height;
    const windows = await fetchMaintenanceWindows(
      { url: chain.rpc, account: chain.accountId },
      signal,
    );
    const best = findBestWindow(windows, { head, within: Infinity, enough: Infinity });
    const length = best === null ? 0 : best.end - best.start;
    if (best === null || length < minRestartBlocks) {
      throw new Error(
        `the longest maintenance window of this epoch has ${length} blocks, but a restart needs ${minRestartBlocks}. Switch over, and restart the node as a standby`,
      );
    }
    await this.#expectShutdown(best.start);
    return `neard will shut down at height ${best.start} (head ${head}), where it produces nothing for ${length} blocks. The guard will start it again. It misses endorsements meanwhile, which a switchover would avoid.`;
  }

  /** @throws Error if config.json is invalid, or neard could not be signalled. */
  async cancelRestart(): Promise<string> {
    await this.#expectShutdown(null);
    return 'The planned restart of neard is cancelled.';
  }

  async #expectShutdown(height: number | null): Promise<void> {
    const own = this.#findOwnKeyFile();
    if (own !== null) {
      throw new Error(
        `neard would load ${own}. Correct validator_key_file in ${this.#configFile()}`,
      );
    }
    this.#writeShutdown(height);
    if (!(await this.#hangUp())) throw new Error('the guard could not send SIGHUP to neard');
  }

  #writeShutdown(height: number | null): void {
    const file = this.#configFile();
    const text = readFileSync(file, 'utf8');
    if ((parseSettings(text)['expected_shutdown'] ?? null) === height) return;
    replaceForUser(file, withShutdownAt(text, height), statSync(file));
  }

  /** If `expected_shutdown` is in the past, neard exits again within a second of starting. */
  #clearShutdown(): void {
    try {
      this.#writeShutdown(null);
    } catch (error) {
      // Start it anyway. If it exits again, the guard notices and retries this.
      logFailure('Clearing expected_shutdown', error);
    }
  }

  override start(): Promise<void> {
    this.#clearShutdown();
    this.#plannedRestart.onStart();
    return super.start();
  }
}

export const createDriver = (options: DriverOptions): Driver => {
  const deps = buildNodeDeps(options);
  return new NearDriver({
    ...deps,
    chain: parseNode(options.config.chain),
    hangUp: createHangUp(deps),
  });
};
