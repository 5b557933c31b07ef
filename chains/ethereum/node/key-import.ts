import { existsSync, readdirSync } from 'node:fs';
import { starting, type Distress } from '../../../core/guard/distress.ts';
import {
  addMs,
  durationMs,
  elapsedMs,
  type Clock,
  type MonotonicMs,
} from '../../../core/safety/time.ts';
import type { DriverConfig } from '../../interface/node/driver.ts';
import type { EthereumNode } from '../config.ts';
import { sealKeystore } from '../keys/keystore.ts';
import { getBackfillRange } from '../protocol/backfill.ts';
import type { KeyHistory } from '../protocol/eip3076.ts';
import type { EthereumWatermark } from '../protocol/watermark.ts';
import type { ClientName } from './clients/client.ts';
import type { Keymanager } from './keymanager.ts';
import { setProposers } from './proposers.ts';

/** Lighthouse needs over two seconds for each key. */
const batchSize = 10;
/** A larger request gets `importMs` once for every so many keys. */
const keysPerTimeout = 100;
/** A shorter import is not worth a report. */
const reportAfterMs = 5_000;

type Histories = ReadonlyMap<string, KeyHistory> | null;

interface KeyImportOptions {
  readonly config: DriverConfig<EthereumNode>;
  readonly settings: NonNullable<EthereumNode['keymanager']>;
  readonly keymanager: Keymanager;
  readonly clock: Clock;
}

interface ImportRequest {
  readonly keys: readonly { readonly publicKey: string; readonly secret: Buffer }[];
  readonly floor: EthereumWatermark;
  readonly histories: Histories;
  readonly client: ClientName | undefined;
}

const toBatches = <T>(items: readonly T[], size: number): T[][] =>
  Array.from({ length: Math.ceil(items.length / size) }, (_, index) =>
    items.slice(index * size, (index + 1) * size),
  );

const isUsed = (folder: string): boolean => existsSync(folder) && readdirSync(folder).length > 0;

/** An emergency stop can remove only the keys that it finds. */
export const keysElsewhereError = (): Error =>
  new Error(
    'a folder in chain.keymanager.keystoreDirs lacks the imported keys, so the client stores its keys elsewhere',
  );

/** The requests of one activation. Each has a time limit, and the whole takes as long as it needs. */
export class KeyImport {
  /** See `Driver.busyUntilMs`. */
  busyUntilMs: MonotonicMs | null = null;
  /** The first `proposers` setting that the client has rejected. */
  proposerError: string | null = null;
  /** The client may have only some of the keys, or still be loading one. */
  isUnfinished = false;
  readonly #options: KeyImportOptions;
  readonly #abort = new AbortController();
  #startedMs: MonotonicMs | null = null;
  #importedCount = 0;
  #withoutProposers: readonly string[];

  constructor(options: KeyImportOptions) {
    this.#options = options;
    this.#withoutProposers = options.config.chain.publicKeys;
  }

  /** Ends the current request and prevents any other, because a demotion must not wait for them. */
  abort(): void {
    this.#abort.abort();
  }

  get progress(): Distress | null {
    const { config, clock } = this.#options;
    if (this.#startedMs === null || this.#abort.signal.aborted) return null;
    if (elapsedMs(this.#startedMs, clock.monotonicMs()) < reportAfterMs) return null;
    const total = config.chain.publicKeys.length;
    return starting(config.unit, `it has imported ${this.#importedCount} of ${total} keys.`);
  }

  async #withLimit<T>(keyCount: number, request: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { settings, clock } = this.#options;
    const limitMs = durationMs(settings.importMs * Math.ceil(keyCount / keysPerTimeout));
    this.busyUntilMs = addMs(clock.monotonicMs(), limitMs);
    try {
      return await request(AbortSignal.any([this.#abort.signal, clock.timeout(limitMs)]));
    } finally {
      this.busyUntilMs = clock.monotonicMs();
    }
  }

  /** See `Keymanager.readHistories`. */
  async readHistories(client: ClientName | undefined): Promise<Histories> {
    const { config, keymanager, clock } = this.#options;
    const { publicKeys: allKeys, genesisValidatorsRoot } = config.chain;
    this.#startedMs = clock.monotonicMs();
    // Lodestar never prunes, and exports every vote that a key has signed.
    const size = client === 'Lodestar' ? batchSize : allKeys.length;
    const parts: Histories[] = [];
    for (const publicKeys of toBatches(allKeys, size)) {
      parts.push(
        await this.#withLimit(size, (signal) =>
          keymanager.readHistories({ publicKeys, genesisValidatorsRoot, signal }),
        ),
      );
    }
    return parts.includes(null) ? null : new Map(parts.flatMap((part) => [...(part ?? [])]));
  }

  /** Call `setProposers` next, for the last batch. @throws unless the client lists every key. */
  async importKeys(request: ImportRequest): Promise<void> {
    const { config, settings, keymanager } = this.#options;
    const { publicKeys } = config.chain;
    // Prysm reloads its wallet a second after each import, which can drop the keys of the next one.
    const isPrysm =
      request.client === 'Prysm' ||
      settings.keystoreDirs.some((folder) => /\/direct\/accounts\/?$/.test(folder));
    this.isUnfinished = true;
    for (const keys of toBatches(request.keys, isPrysm ? publicKeys.length : batchSize)) {
      // The keys of the batch before may already propose.
      if (this.#importedCount > 0) await this.setProposers();
      await this.#importBatch({ ...request, keys });
      if (!settings.keystoreDirs.every(isUsed)) throw keysElsewhereError();
    }
    const loaded = await this.#withLimit(1, (signal) => keymanager.listLoaded(publicKeys, signal));
    if (loaded.length !== publicKeys.length) {
      throw new Error(`the client lists ${loaded.length} of ${publicKeys.length} keys it imported`);
    }
    this.isUnfinished = false;
  }

  async #importBatch({ keys, floor, histories, client }: ImportRequest): Promise<void> {
    const { config, keymanager } = this.#options;
    const { publicKeys: allKeys, genesisValidatorsRoot, slotsPerEpoch } = config.chain;
    const publicKeys = keys.map(({ publicKey }) => publicKey);
    const keystores = await Promise.all(keys.map(sealKeystore));
    const range = getBackfillRange(allKeys.length, slotsPerEpoch, client);
    const batch = { publicKeys, keystores, floor, histories, range, genesisValidatorsRoot };
    await this.#withLimit(keys.length, async (signal) => {
      try {
        signal.throwIfAborted();
        await keymanager.importKeys({ ...batch, signal });
      } catch (cause) {
        if (!signal.aborted) throw cause;
        const reason = this.#abort.signal.aborted
          ? 'the gate closed'
          : 'the client needs more time than chain.keymanager.importMs allows';
        throw new Error(
          `the import ended after ${this.#importedCount} of ${allKeys.length} keys: ${reason}`,
          { cause },
        );
      }
    });
    this.#importedCount += keys.length;
    this.#withoutProposers = publicKeys;
  }

  /** Votes do not depend on these settings, so a failure only alerts an operator. */
  async setProposers(): Promise<void> {
    const { settings } = this.#options;
    const error = await setProposers(
      settings,
      { publicKeys: this.#withoutProposers, proposers: settings.proposers ?? {} },
      (request) => this.#withLimit(1, request),
    );
    this.proposerError ??= error;
  }
}
