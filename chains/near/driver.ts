import { existsSync, readFileSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import * as z from 'zod';
import { logAndReturn, logFailure } from '../../adapters/os/failure-log.ts';
import { DistressError, validatorDown, type Distress } from '../../core/guard/distress.ts';
import { durationMs, elapsedMs } from '../../core/safety/time.ts';
import type { Watermark } from '../../core/safety/watermark.ts';
import { KeyFolder } from '../key-folder.ts';
import { replaceForUser } from '../../adapters/os/users-file.ts';
import type { Activation, Driver, DriverOptions, Health } from '../driver.ts';
import { getJson } from '../http.ts';
import {
  ensureStopped,
  RestartWatermark,
  chownToUser,
  buildNodeDeps,
  NodeLifecycle,
  findUnitUser,
  pollUntil,
  type NodeDeps,
} from '../node.ts';
import { findBestWindow } from '../quiet-time.ts';
import { parseNode, type NearNode } from './config.ts';
import { parseSettings, withShutdownAt } from './config-file.ts';
import { parseStatus, type Status } from './node-rpc.ts';
import { readOwnKey } from './own-key.ts';
import { fetchMaintenanceWindows } from './windows.ts';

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

export class NearDriver implements Driver {
  readonly #options: NearOptions;
  readonly #keyFolder: KeyFolder;
  readonly #lifecycle = new NodeLifecycle();
  readonly #restartWatermark = new RestartWatermark(marginBlocks);
  /** The running neard was started by this guard without a key, and has had none since. */
  #startedWithoutKey = false;

  constructor(options: NearOptions) {
    this.#options = options;
    this.#keyFolder = new KeyFolder(options.paths);
  }

  async run(signal: AbortSignal): Promise<void> {
    // If it were configured with a key file elsewhere, starting it would make it a validator.
    await this.#lifecycle.keepUp(
      { ...this.#options, mayStart: () => this.#usesGuardKeyFile(), start: () => this.#start() },
      signal,
    );
  }

  prepare(): void {
    this.#options.clearWatermark();
  }

  /** @throws Error unless neard reports that it is the validator. */
  async activate(activation: Activation, signal: AbortSignal): Promise<void> {
    this.#lifecycle.begin();
    const { chain, paths, unit } = this.#options;
    const key = readOwnKey(activation.key, chain);
    const obstacle = this.#checkKeyFile();
    if (obstacle) throw new DistressError(obstacle.code, obstacle.message);
    await this.#waitForWatermark(activation, signal);
    this.#startedWithoutKey = false;
    this.#keyFolder.write(keyFileName, key);
    chownToUser(await findUnitUser(this.#options), paths.keyDir, join(paths.keyDir, keyFileName));
    // If neard cannot be signalled or does not load the key, restart it.
    if (
      !(await this.#options.hangUp()) ||
      !(await this.#waitForRole(true, reloadTimeoutMs, signal))
    ) {
      if (this.#lifecycle.isClosing)
        throw new Error('the gate closed before the activation finished');
      await ensureStopped(this.#options);
      if (!(await this.#start())) throw new Error(`${unit} did not start`);
      if (!(await this.#waitForRole(true, maxStepMs, signal))) {
        throw new Error('neard does not report that it is the validator');
      }
    }
    this.#lifecycle.open();
  }

  /** True if neard's configuration points to the guard's key file. */
  #usesGuardKeyFile(): boolean {
    const { chain, paths } = this.#options;
    try {
      const { validator_key_file: file } = z
        .looseObject({ validator_key_file: z.string() })
        .parse(parseSettings(readFileSync(this.#configFile(), 'utf8')));
      return resolve(chain.home, file) === resolve(paths.keyDir, keyFileName);
    } catch (error) {
      logFailure('Reading the config.json of neard', error);
      return false;
    }
  }

  #checkKeyFile(): Distress | null {
    if (this.#usesGuardKeyFile()) return null;
    const file = join(this.#options.paths.keyDir, keyFileName);
    const message = `validator_key_file in config.json of neard must be ${file}`;
    return { code: 'GuardRefused', message };
  }

  #configFile(): string {
    return join(this.#options.chain.home, 'config.json');
  }

  /**
   * Waits until the chain has passed every height that the previous holder, or this node before a
   * power cut, may have signed.
   */
  async #waitForWatermark(activation: Activation, signal: AbortSignal): Promise<void> {
    const floor = await this.#restartWatermark.resolve(
      activation,
      async () => (await this.#status(signal)).sync_info.latest_block_height,
    );
    let lastStatus = 'no response';
    const passed = await pollUntil(
      { clock: this.#options.clock, timeoutMs: maxStepMs, signal, intervalMs: tickMs },
      async () => {
        if (this.#lifecycle.isClosing)
          throw new Error('the gate closed before the activation finished');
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
    return getJson(this.#options.chain.rpc, '/status', signal).then(parseStatus);
  }

  #tryStatus(signal: AbortSignal): Promise<Status | null> {
    return this.#status(signal).catch(logAndReturn('Reading the status of neard', null));
  }

  #isValidator({ validator_account_id: account, validator_public_key: key }: Status): boolean {
    return account === this.#options.chain.accountId && key === this.#options.chain.publicKey;
  }

  async #reportsAnyValidator(signal: AbortSignal): Promise<boolean> {
    const status = await this.#tryStatus(signal);
    return (status?.validator_account_id ?? null) !== null;
  }

  /** Waits until two consecutive status reads show the expected role. */
  async #waitForRole(
    expectValidator: boolean,
    timeoutMs: number,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { clock } = this.#options;
    const matches = async (): Promise<boolean> => {
      const status = await this.#tryStatus(signal);
      if (status === null) return false;
      return expectValidator
        ? this.#isValidator(status)
        : (status.validator_account_id ?? null) === null &&
            (status.validator_public_key ?? null) === null;
    };
    return pollUntil({ clock, timeoutMs, signal, intervalMs: tickMs }, async () => {
      if (expectValidator && this.#lifecycle.isClosing) return false;
      if (!(await matches())) return false;
      await clock.sleep(confirmDelayMs, signal).catch(() => undefined);
      return matches();
    });
  }

  // neard has no gate that closes immediately. `demote` follows.
  closeGate(): void {
    this.#lifecycle.close();
  }

  /**
   * Wipes the key first, so that no restart can bring it back.
   * @throws if it cannot be verified that neard is no longer a validator.
   */
  async demote(signal: AbortSignal): Promise<void> {
    await this.#lifecycle.demote(() => this.#removeKey(signal));
  }

  async #removeKey(signal: AbortSignal): Promise<void> {
    const { stopMs, clock, unit, units } = this.#options;
    const startedMs = clock.monotonicMs();
    try {
      this.#keyFolder.empty();
    } catch (error) {
      await ensureStopped(this.#options);
      throw error;
    }
    if (await units.isDown(unit)) return;
    // Leave a keyless neard alone. It may take minutes to start, and would never come up if each
    // demotion restarted it.
    if (
      this.#startedWithoutKey &&
      this.#usesGuardKeyFile() &&
      !(await this.#reportsAnyValidator(signal))
    )
      return;
    const leftMs = Math.max(0, stopMs / 2 - elapsedMs(startedMs, clock.monotonicMs()));
    const deadline = AbortSignal.any([signal, clock.timeout(durationMs(Math.max(1, leftMs)))]);
    if ((await this.#options.hangUp()) && (await this.#waitForRole(false, leftMs, deadline)))
      return;
    await ensureStopped(this.#options);
    // A standby must keep up with the chain. But with a key file elsewhere, it would be a validator
    // again.
    if (this.#usesGuardKeyFile()) await this.#start();
  }

  /** neard keeps no record of its last duty. */
  async watermark(): Promise<Watermark | null> {
    return null;
  }

  lostWatermark(): boolean {
    return false;
  }

  async health(isHolder: boolean, signal: AbortSignal): Promise<Health> {
    this.#keyFolder.preserveForeign();
    try {
      const status = await this.#status(signal);
      const progress = {
        synced: !status.sync_info.syncing,
        height: status.sync_info.latest_block_height,
      };
      if (isHolder && !this.#isValidator(status)) {
        return {
          ...progress,
          stalled: true,
          distress: {
            code: 'ValidatorLost',
            message: 'neard no longer reports that it is the validator.',
          },
        };
      }
      if (
        isHolder ||
        this.#lifecycle.isActivationRequested ||
        (status.validator_account_id ?? null) === null
      ) {
        return { ...progress, distress: isHolder ? null : this.#checkKeyFile() };
      }
      // It got a key from somewhere else. Demote it before reporting.
      await this.demote(signal).catch(logAndReturn('Demoting an unexpected validator', undefined));
      return {
        ...progress,
        distress: {
          code: 'ValidatorUnasked',
          message:
            'neard reported that it is a validator, although the guard had not given it the key.',
        },
      };
    } catch (error) {
      return {
        synced: false,
        height: null,
        distress: isHolder ? validatorDown(this.#options.chain.rpc, error) : this.#checkKeyFile(),
      };
    }
  }

  /**
   * Schedules neard to exit at the start of this epoch's longest window without blocks or chunks to
   * produce. The guard then starts it again.
   * @throws Error if no window is long enough, config.json is invalid, or neard could not be
   * signalled.
   */
  async restartQuietly(signal: AbortSignal): Promise<string> {
    const { chain } = this.#options;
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
    return `neard will shut down at height ${best.start} (head ${head}), where it has no duty for ${length} blocks. The guard will start it again.`;
  }

  /** @throws Error if config.json is invalid, or neard could not be signalled. */
  async cancelRestart(): Promise<string> {
    await this.#expectShutdown(null);
    return 'The planned restart of neard is cancelled.';
  }

  async #expectShutdown(height: number | null): Promise<void> {
    this.#writeShutdown(height);
    if (!(await this.#options.hangUp()))
      throw new Error('the guard could not send SIGHUP to neard');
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

  /** Call only while the unit is down. */
  async #start(): Promise<boolean> {
    this.#clearShutdown();
    const { units, unit, paths } = this.#options;
    this.#startedWithoutKey = !existsSync(join(paths.keyDir, keyFileName));
    return units.start(unit);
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
