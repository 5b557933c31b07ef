import { readdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { runCommand } from '../../../adapters/os/commands.ts';
import { logAndReturn, logFailure } from '../../../adapters/os/failure-log.ts';
import { NotReadyError } from '../../../core/guard/distress.ts';
import type { EpochMs } from '../../../core/safety/time.ts';
import type { DriverOptions } from '../../interface/node/driver.ts';
import { LastStop } from '../../shared/node/last-stop.ts';
import type { EthereumNode } from '../config.ts';
import {
  getCoveringWatermark,
  joinWatermarks,
  noHistory,
  type KeyHistory,
} from '../protocol/eip3076.ts';
import { readLocalSlot } from '../protocol/current-slot.ts';
import type { Client } from './clients/client.ts';
import { findHiddenOption } from './clients/find-client.ts';
import { toEthereumWatermark, type EthereumWatermark } from '../protocol/watermark.ts';
import { chooseStartingWatermark } from '../../../core/safety/starting-watermark.ts';
import { covers } from '../../../core/safety/watermark.ts';

/** How far the client may have been ahead of the current slot. */
const slotsAhead = 2;
const slotMs = 12_000;

type ResumeOptions = Pick<DriverOptions<EthereumNode>, 'config' | 'clock' | 'run'>;
type Histories = ReadonlyMap<string, KeyHistory> | null;

/** The folder of the client's slashing protection, and its files. Empty if they are unknown. */
const listRecordPaths = (client: Client | null): string[] => {
  const path = client?.slashingProtection.local;
  if (!path || findHiddenOption(client) !== null) return [];
  try {
    // A database may have its journal beside it.
    const folder = statSync(path).isDirectory() ? path : dirname(path);
    const entries = readdirSync(folder).map((name) => join(folder, name));
    return [...entries.filter((entry) => statSync(entry).isFile()), folder];
  } catch (error) {
    logFailure("Listing the client's slashing protection", error);
    return [];
  }
};

/** Mode `keymanager`: where the keys start in a term in which this client has had them before. */
export class ResumeWatermark {
  readonly #options: ResumeOptions;
  /** Recorded only if the client's own history is complete and on its disk. */
  readonly #cleanStop: LastStop;
  /** What was signed up to the last deletion. Null if unknown, and while the keys are loaded. */
  #exported: EthereumWatermark | null = null;

  constructor(options: ResumeOptions) {
    const { clock, config } = options;
    this.#options = options;
    this.#cleanStop = new LastStop({ clock, minBlockMs: slotMs, stateDir: config.paths.stateDir });
  }

  onHead(slot: number): void {
    this.#cleanStop.onHead(slot);
  }

  onExport(watermark: EthereumWatermark | null): void {
    this.#exported = watermark;
  }

  /**
   * The client has closed its database, but the kernel may not have written it yet. Without paths,
   * `sync` flushes the whole machine, which can take too long beside an execution client.
   */
  async onCleanExit(client: Client | null): Promise<void> {
    const { run = runCommand, config } = this.#options;
    const { exitCode } = await run(['sync', ...listRecordPaths(client)], {
      timeoutMs: config.timing.stopMs,
    });
    if (exitCode === 0) this.#cleanStop.record();
    else logFailure('Recording a clean stop', `sync failed or timed out with code ${exitCode}`);
  }

  /** Call it before each import. */
  forget(): void {
    this.#exported = null;
    this.#cleanStop.clear();
  }

  /**
   * A history that lacks a key, or ends before the last export or long before the stop, has been
   * deleted or replaced.
   */
  #isComplete(histories: Histories): boolean {
    const { publicKeys, slotsPerEpoch } = this.#options.config.chain;
    const { head } = this.#cleanStop;
    const last = getCoveringWatermark(publicKeys.map((key) => histories?.get(key) ?? noHistory));
    if (last === null) return false;
    if (this.#exported !== null) return covers(last, this.#exported);
    return head !== null && last.target >= Math.floor(head / slotsPerEpoch) - 1;
  }

  /**
   * With neither an export nor a complete history, the client may have signed up to the head.
   * @param histories the client's own, which it goes on obeying.
   * @throws NotReadyError if the head is needed but unknown.
   */
  async resolve(
    floor: EthereumWatermark,
    histories: Histories,
    signal: AbortSignal,
  ): Promise<EthereumWatermark> {
    if (this.#isComplete(histories)) return floor;
    if (this.#exported !== null) return joinWatermarks(floor, this.#exported);
    const { beacon, slotsPerEpoch } = this.#options.config.chain;
    const { clock } = this.#options;
    const getNowMs = (): EpochMs => clock.awsEpochMs?.() ?? clock.epochMs();
    const head = await readLocalSlot(beacon, getNowMs, signal).catch(
      logAndReturn('Reading the current slot', null),
    );
    const { watermark: upToHead } = chooseStartingWatermark({
      duty: { kind: 'eip3076', slotsPerEpoch },
      head,
      margin: slotsAhead,
    });
    if (upToHead === null) {
      throw new NotReadyError(
        null,
        'the last signature of the client in this term is unknown, and the beacon node reports no head from which to derive a watermark',
      );
    }
    return joinWatermarks(floor, toEthereumWatermark(upToHead));
  }
}
