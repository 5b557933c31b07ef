import { mkdirSync } from 'node:fs';
import { logAndReturn, logFailure } from '../../../adapters/os/failure-log.ts';
import { pluralize } from '../../../core/format.ts';
import {
  NotReadyError,
  starting,
  verifyingStop,
  type Distress,
} from '../../../core/guard/distress.ts';
import { durationMs, elapsedMs, type MonotonicMs } from '../../../core/safety/time.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { getSetAsideFolder } from '../../../adapters/os/set-aside.ts';
import {
  untilAborted,
  type Activation,
  type Driver,
  type DriverOptions,
  type Health,
  type InheritedClient,
} from '../../interface/node/driver.ts';
import { ensureStopped, pollUntil, throwIfClosing } from '../../shared/node/node.ts';
import { UnitMonitor } from '../../shared/node/unit-monitor.ts';
import { raiseToCarried } from './carried-state.ts';
import type { EthereumNode } from '../config.ts';
import type { Client } from './clients/client.ts';
import { findOnlyClient } from './clients/find-client.ts';
import { beaconDown, checkBeaconHealth } from './health.ts';
import {
  clearImportRecord,
  hasImportedKeys,
  readImportWatermark,
  recordImport,
} from './import-record.ts';
import { KeystoreFolders } from './keymanager-folders.ts';
import { Keymanager, type DeleteResult } from './keymanager.ts';
import { KeyImport, keysElsewhereError } from './key-import.ts';
import { toEthereumWatermark } from '../protocol/watermark.ts';
import { ResumeWatermark } from './resume-watermark.ts';
import { findClockDistress } from './slot-clock.ts';
import { loadBls } from '../keys/bls.ts';
import { parseSealedKeys } from './signer/sealed-keys.ts';

/**
 * The client signs. Keys are imported with their starting watermark, and deleted with an export of
 * what was signed. The client counts as demoted when it confirms the deletion of each key and lists
 * none of them, or when it is stopped and no file in `keystoreDirs` can hold one.
 */

export type KeymanagerDriverOptions = Pick<
  DriverOptions<EthereumNode>,
  'config' | 'state' | 'clock' | 'run' | 'readLaunch'
> & {
  readonly systemctl: Pick<
    DriverOptions['systemctl'],
    'start' | 'stop' | 'kill' | 'isDown' | 'properties'
  >;
};

const pollMs = durationMs(100);
/** How long one action waits for a client to respond. */
const maxStartMs = 45_000;
/** Fits within the timeout of a health check. */
const maxKillMs = 1_000;
/** A wiped client is a sound standby, so the wipe is shown only until Survey has seen it. */
const wipeShownMs = 120_000;

export class KeymanagerDriver implements Driver {
  readonly keyMode = 'cold';
  keyRun: string | null = null;
  usedRun: Driver['usedRun'];
  readonly #options: KeymanagerDriverOptions;
  readonly #keymanager: Keymanager;
  readonly #settings: NonNullable<EthereumNode['keymanager']>;
  readonly #folders: KeystoreFolders;
  readonly #monitor: UnitMonitor;
  #closing = false;
  #activating = false;
  #isExiting = false;
  /** The guard has started the client without keys, and it has not responded yet. */
  #isStarting = false;
  #keyImport: KeyImport;
  /** The client that has the keys, if it is recognized. */
  #client: Client | null = null;
  /** True from the import until the keys are verified to be gone. */
  #open = false;
  readonly #resume: ResumeWatermark;
  /** The guard is restarting the client, to verify that the deleted keys stay away. */
  #isVerifying = false;
  /** Why the client was stopped and wiped, or null. */
  #wipe: { readonly reason: string; readonly atMs: MonotonicMs } | null = null;

  constructor(options: KeymanagerDriverOptions) {
    this.#options = options;
    const { chain, paths, timing } = options.config;
    if (chain.keymanager === undefined) throw new Error('keymanager is not set');
    this.#settings = chain.keymanager;
    this.#monitor = new UnitMonitor(options.systemctl, options.config.unit, options.clock);
    this.#resume = new ResumeWatermark(options);
    this.#folders = new KeystoreFolders({
      folders: chain.keymanager.keystoreDirs,
      publicKeys: chain.publicKeys,
      stateDir: paths.stateDir,
    });
    this.#keymanager = new Keymanager({
      ...chain.keymanager,
      clock: options.clock,
      timeoutMs: timing.stopMs / 2,
    });
    mkdirSync(paths.stateDir, { recursive: true, mode: 0o700 });
    this.#keyImport = this.#createImport();
  }

  #createImport(): KeyImport {
    return new KeyImport({
      ...this.#options,
      settings: this.#settings,
      keymanager: this.#keymanager,
    });
  }

  get busyUntilMs(): MonotonicMs | null {
    return this.#keyImport.busyUntilMs;
  }

  async #identifyClient(): Promise<void> {
    const found = this.#options.readLaunch?.().then(findOnlyClient);
    this.#client = (await found?.catch(logAndReturn('Identifying the client', null))) ?? null;
  }

  inherit(client: InheritedClient): void {
    if (client.kind === 'keyless') {
      this.usedRun = client.usedRun;
      return;
    }
    this.#open = true;
    this.keyRun = client.run;
    void this.#identifyClient();
    void this.#keyImport.setProposers();
  }

  async run(signal: AbortSignal): Promise<void> {
    await untilAborted(signal);
    this.#isExiting = true;
    this.#keyImport.abort();
  }

  /**
   * While the client signs, only its own record is accurate. A stored watermark would be mistaken
   * for exact.
   */
  prepare(_floor: Watermark): void {
    const stored = this.#options.state.load();
    if (stored !== null) this.#resume.onExport(toEthereumWatermark(stored.watermark));
    this.#options.state.remove();
  }

  async activate(activation: Activation, signal: AbortSignal): Promise<void> {
    this.#closing = false;
    this.#activating = true;
    this.#open = true;
    this.#wipe = null;
    this.#keyImport = this.#createImport();
    try {
      await this.#import(activation, signal);
    } catch (error) {
      if (error instanceof NotReadyError) this.#open = false;
      throw error;
    } finally {
      this.#activating = false;
    }
    await this.#keyImport.setProposers();
  }

  async #import({ key, floor, isResumed }: Activation, signal: AbortSignal): Promise<void> {
    const { config, clock } = this.#options;
    const clockDistress = findClockDistress(clock);
    if (clockDistress) throw new NotReadyError(clockDistress.code, clockDistress.message);
    const keys = parseSealedKeys(key, config.chain.publicKeys, await loadBls());
    try {
      this.#requireNoForeignKey(await this.#startWithoutKeys(signal));
      await this.#folders.removeLeftovers();
      await this.#identifyClient();
      const client = this.#client?.name;
      const histories = await this.#keyImport.readHistories(client);
      const lowest = raiseToCarried(floor, config.paths.stateDir);
      const startingWatermark =
        isResumed === true ? await this.#resume.resolve(lowest, histories, signal) : lowest;
      this.keyRun = (await this.#monitor.read()).run;
      throwIfClosing(this.#closing);
      const filesBefore = this.#folders.list();
      this.#resume.forget();
      this.usedRun = undefined;
      recordImport(config.paths.stateDir, startingWatermark);
      await this.#keyImport.importKeys({ keys, floor: startingWatermark, histories, client });
      if (!this.#folders.recordImport(filesBefore)) throw keysElsewhereError();
    } finally {
      for (const { secret } of keys) secret.fill(0);
    }
  }

  /**
   * @returns which of the keys the client lists.
   * @throws NotReadyError if it is still starting. It is left to do so.
   */
  async #startWithoutKeys(signal: AbortSignal): Promise<string[]> {
    const { config, systemctl } = this.#options;
    if ((await this.#mayHaveHadKeys()) && !(await systemctl.isDown(config.unit))) {
      const listed = this.#keymanager.listLoaded(config.chain.publicKeys);
      this.#requireNoForeignKey(await listed.catch(logAndReturn('Listing the keys', [])));
      await this.#stopUnit();
    }
    if (await systemctl.isDown(config.unit)) {
      this.usedRun = null;
      // The client would sign at once with a key that has been put there since it stopped.
      await this.#folders.removeKeysAsync();
      this.#isStarting = await systemctl.start(config.unit);
    }
    const hasEnded = async (): Promise<boolean> =>
      this.#closing || signal.aborted || (await this.#monitor.check()).hasCrashed;
    try {
      const loadedKeys = await this.#waitForKeyList(hasEnded);
      this.#isStarting = false;
      return loadedKeys;
    } catch (error) {
      const isStarting = this.#isStarting || (await this.#monitor.read()).isStarting;
      if (!isStarting || (await hasEnded())) throw error;
      const { code, message } = starting(config.unit, (error as Error).message.slice(0, 300));
      throw new NotReadyError(code, message);
    }
  }

  /**
   * Teku reads a key's record once in the life of its process, and would sign below the watermark of
   * a second import.
   */
  async #mayHaveHadKeys(): Promise<boolean> {
    if (this.usedRun === null) return false;
    const { invocation } = await this.#monitor.read();
    return this.usedRun === undefined || invocation === null || invocation === this.usedRun;
  }

  /** Comes before each DELETE, which makes the client erase a key whoever put it there. */
  #requireNoForeignKey([loadedKey]: readonly string[]): void {
    if (loadedKey !== undefined) {
      throw new Error(`the client already has key ${loadedKey}, which the guard did not import`);
    }
    const foreign = this.#folders.listKeySources().find(({ isOwn }) => !isOwn);
    if (foreign) throw new Error(`${foreign.path} has a key that the guard did not import`);
  }

  /**
   * Waits for the client to respond, and returns which of the keys it has.
   * @throws on timeout, or if `shouldGiveUp` returns true.
   */
  async #waitForKeyList(shouldGiveUp: () => Promise<boolean>): Promise<string[]> {
    const { clock, config } = this.#options;
    const startedMs = clock.monotonicMs();
    for (;;) {
      try {
        return await this.#keymanager.listLoaded(config.chain.publicKeys);
      } catch (error) {
        const isLate = elapsedMs(startedMs, clock.monotonicMs()) > maxStartMs;
        if (isLate || (await shouldGiveUp())) throw error;
        await clock.sleep(pollMs);
      }
    }
  }

  #isOpen(): boolean {
    return this.#open;
  }

  // A client has no gate that closes immediately. `demote` follows, and an import in progress must
  // not outlive it.
  closeGate(): void {
    this.#closing = true;
    this.#keyImport.abort();
    if (this.#activating) void this.#options.systemctl.kill(this.#options.config.unit);
  }

  async demote(): Promise<void> {
    const { paths, unit } = this.#options.config;
    // A standby's client need not run.
    const wasIdle =
      !this.#open &&
      (await this.#options.systemctl
        .isDown(unit)
        .catch(logAndReturn('Checking the validator client', false)));
    let result: DeleteResult;
    try {
      result = await this.#deleteImportedKeys();
    } catch (cause) {
      await this.#stopAndRemoveKeys();
      const reason = (cause as Error).message.slice(0, 300);
      if (!wasIdle) this.#wipe = { reason, atMs: this.#options.clock.monotonicMs() };
      this.#open = false;
      return;
    } finally {
      this.#isVerifying = false;
    }
    this.#open = false;
    if (result.watermark !== null)
      this.#options.state.save({ watermark: result.watermark, detail: null });
    clearImportRecord(paths.stateDir);
    if (this.usedRun === undefined) {
      this.usedRun = (await this.#monitor.read()).invocation ?? undefined;
    }
  }

  /** @throws unless the running client is verified to have none of the keys. */
  async #deleteImportedKeys(): Promise<DeleteResult> {
    const { chain, paths } = this.#options.config;
    const floor = readImportWatermark(paths.stateDir);
    if (floor === null) {
      this.#requireNoForeignKey(await this.#keymanager.listLoaded(chain.publicKeys));
      return { watermark: null };
    }
    this.#requireNoForeignKey([]);
    if (this.#keyImport.isUnfinished) {
      // This also reaches keys outside `keystoreDirs`. It proves nothing, because the client may
      // still be working on the last import.
      await this.#keymanager.deleteKeys({ ...chain, floor: null, restart: null });
      throw new Error('the import did not finish');
    }
    const result = await this.#keymanager.deleteKeys({
      publicKeys: chain.publicKeys,
      floor,
      genesisValidatorsRoot: chain.genesisValidatorsRoot,
      restart: this.#settings.restartProves ? () => this.#restart() : null,
    });
    const [left] = this.#folders.listKeySources();
    if (left) throw new Error(`${left.path} still has a deleted key`);
    await this.#folders.removeLeftovers();
    return result;
  }

  /** @throws if the client does not respond after the restart. */
  async #restart(): Promise<void> {
    const { systemctl, config } = this.#options;
    this.#isVerifying = true;
    await this.#stopUnit();
    // A start would cancel the stop of the guard, which the client's unit wants.
    if (this.#isExiting || !(await systemctl.start(config.unit))) {
      throw new Error(`${config.unit} does not start again`);
    }
    await this.#waitForKeyList(
      async () => this.#isExiting || (await this.#monitor.read()).hasCrashed,
    );
  }

  /** @throws if the unit does not stop. */
  async #stopUnit(): Promise<void> {
    const { systemctl: units, config, clock } = this.#options;
    await ensureStopped({ unit: config.unit, units, stopMs: config.timing.stopMs, clock });
    this.usedRun = null;
  }

  /**
   * If the client does not confirm the deletion, stops it and removes the keys. What it signed
   * is then unknown.
   * @throws if either step fails.
   */
  async #stopAndRemoveKeys(): Promise<void> {
    await this.#stopUnit();
    await this.#folders.removeKeysAsync();
    const { state, config } = this.#options;
    // The history of a key that was not imported may lack the starting watermark.
    const hadKeys = hasImportedKeys(config.paths.stateDir) && !this.#keyImport.isUnfinished;
    this.#keyImport.isUnfinished = false;
    state.remove();
    this.#resume.onExport(null);
    clearImportRecord(config.paths.stateDir);
    if (!hadKeys || !this.#open) return;
    if ((await this.#monitor.read()).hasExitedCleanly) await this.#resume.onCleanExit(this.#client);
    else logFailure('Recording a clean stop', new Error(`${config.unit} did not exit cleanly`));
  }

  async watermark(): Promise<Watermark | null> {
    return this.#options.state.load()?.watermark ?? null;
  }

  lostWatermark(): boolean {
    return false;
  }

  /** A stopped client is no obstacle, because `activate` starts it. One that runs must respond. */
  async #findStandbyDistress(listError: string | null): Promise<Distress | null> {
    const { config, systemctl } = this.#options;
    if (listError === null) return null;
    if (await systemctl.isDown(config.unit)) {
      return this.#monitor.findStandbyDistress({ mustRun: false });
    }
    const { phase, distress } = await this.#monitor.check();
    if (phase === 'starting') return distress;
    return {
      code: 'ClientUnreachable',
      message: `${config.unit} runs, but does not list its keys. Check chain.keymanager: ${listError.slice(0, 300)}`,
    };
  }

  async health(isHolder: boolean, signal: AbortSignal): Promise<Health> {
    const { config, systemctl } = this.#options;
    const { synced, height, isReachable } = await checkBeaconHealth(config.chain.beacon, signal);
    if (synced && height !== null) this.#resume.onHead(height);
    if (this.#isVerifying) return { synced, height, distress: verifyingStop };
    const clockDistress = findClockDistress(this.#options.clock);
    // The guard cannot refuse a duty of this client, so it takes the keys away.
    if (clockDistress && this.#open) {
      return { synced, height, distress: clockDistress, stalled: true };
    }
    const { progress, proposerError } = this.#keyImport;
    if (this.#open && !isHolder && progress) return { synced, height, distress: progress };
    let listError: string | null = null;
    if (!this.#open) {
      const loadedKeys = await this.#keymanager
        .listLoaded(config.chain.publicKeys)
        .catch((error: Error) => {
          listError = error.message;
          return logAndReturn('Listing the keys of the client', [])(error);
        });
      // The guard did not import these keys, and nothing may sign here.
      if (loadedKeys.length > 0 && !this.#isOpen()) {
        await systemctl.kill(config.unit);
        const isDown = await pollUntil(
          { clock: this.#options.clock, timeoutMs: maxKillMs, signal },
          () => systemctl.isDown(config.unit),
        );
        const outcome = isDown
          ? 'it was stopped'
          : `${config.unit} does not stop, so it can sign: stop it, or power this machine off`;
        return {
          synced,
          height,
          distress: {
            code: 'KeysPresent',
            message: `the client has ${pluralize(loadedKeys.length, 'key')} that the guard did not import; ${outcome}.`,
          },
        };
      }
    }
    if (clockDistress) return { synced, height, distress: clockDistress };
    if (this.#wipe && elapsedMs(this.#wipe.atMs, this.#options.clock.monotonicMs()) < wipeShownMs) {
      return {
        synced,
        height,
        distress: {
          code: 'ClientWiped',
          message: `the guard stopped the client, erased the keys that it had imported, and moved any other copy to ${getSetAsideFolder(config.paths.stateDir)}: ${this.#wipe.reason}`,
        },
      };
    }
    const unitCheck = isHolder ? await this.#monitor.check(this.keyRun) : null;
    this.keyRun ??= unitCheck?.run ?? null;
    if (unitCheck?.phase) {
      const client = { phase: unitCheck.phase, mayHaveKey: true, mayStart: false };
      return { synced, height, distress: unitCheck.distress, client };
    }
    const unitFault = unitCheck ? unitCheck.distress : await this.#findStandbyDistress(listError);
    if (unitFault !== null) return { synced, height, distress: unitFault };
    if (isHolder && isReachable && proposerError !== null) {
      const next = 'Fix the client or chain.keymanager.proposers, then restart the guard.';
      return {
        synced,
        height,
        distress: {
          code: 'ProposerNotSet',
          message: `${proposerError.slice(0, 350)}. ${next}`,
        },
      };
    }
    return {
      synced,
      height,
      distress: isReachable ? null : beaconDown(config.chain.beacon),
    };
  }
}
