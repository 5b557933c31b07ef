import * as z from 'zod';
import { logFailure } from '../../../adapters/os/failure-log.ts';
import { durationMs, type Clock } from '../../../core/safety/time.ts';
import { noHistory, type KeyHistory } from '../protocol/eip3076.ts';
import { messagesUpTo, nextWatermark, type BackfillRange } from '../protocol/backfill.ts';
import { getExportWatermark, readInterchange, writeMessages } from '../keys/interchange.ts';
import { callKeymanager, type KeymanagerEndpoint } from './keymanager-api.ts';
import { normalizeKey } from './keymanager-files.ts';
import type { EthereumWatermark } from '../protocol/watermark.ts';

/**
 * A validator client's keymanager API (ethereum/keymanager-APIs). Keys are imported with their
 * starting watermark, and deleted with an export of what was signed. Anything that the client does
 * not clearly confirm counts as failed.
 */

const listed = z.object({
  data: z.array(z.object({ validating_pubkey: z.string().max(100) })).max(100_000),
});
const status = z.object({ status: z.string().max(50), message: z.string().max(10_000).nullish() });
const imported = z.object({ data: z.array(status).max(100_000) });
const deleted = z.object({ data: z.array(status).max(100_000), slashing_protection: z.unknown() });

export interface KeymanagerOptions extends KeymanagerEndpoint {
  readonly clock: Clock;
  readonly timeoutMs: number;
  /** The fuzzer replaces this to act as the client. */
  readonly call?: typeof callKeymanager;
}

export interface DeleteResult {
  /**
   * The watermark over all deleted keys; null if the client had none of them and so exported
   * nothing.
   */
  readonly watermark: EthereumWatermark | null;
}

export class Keymanager {
  readonly #options: KeymanagerOptions;

  constructor(options: KeymanagerOptions) {
    this.#options = options;
  }

  async #request(
    method: 'GET' | 'POST' | 'DELETE',
    body?: unknown,
    signal = this.#options.clock.timeout(durationMs(this.#options.timeoutMs)),
  ): Promise<unknown> {
    const { call = callKeymanager } = this.#options;
    const { status: code, text } = await call(
      this.#options,
      { method, path: '/eth/v1/keystores', body },
      signal,
    );
    if (code !== 200) throw new Error(`the keymanager API returned HTTP ${code} for ${method}`);
    return JSON.parse(text);
  }

  /** Which of these keys the client has. @throws if it does not respond. */
  async listLoaded(publicKeys: readonly string[], signal?: AbortSignal): Promise<string[]> {
    const loaded = new Set(
      listed
        .parse(await this.#request('GET', undefined, signal))
        .data.map(({ validating_pubkey: key }) => normalizeKey(key)),
    );
    return publicKeys.filter((key) => loaded.has(key));
  }

  /**
   * The client's own history of keys that it does not have loaded; null if it has a history but
   * does not export it.
   * @throws if one of the keys was loaded after all.
   */
  async readHistories(options: {
    readonly publicKeys: readonly string[];
    readonly genesisValidatorsRoot: string;
    readonly signal: AbortSignal;
  }): Promise<ReadonlyMap<string, KeyHistory> | null> {
    // DELETE is the only call that exports. It also erases a keystore that is not loaded, so the
    // caller must know that there is none.
    const { data, slashing_protection: text } = await this.#delete(
      options.publicKeys,
      options.signal,
    );
    if (data.some(({ status: keyStatus }) => keyStatus === 'deleted')) {
      throw new Error('the client had a key that it did not list');
    }
    const remembered = options.publicKeys.filter((_, index) => data[index]?.status !== 'not_found');
    if (remembered.length === 0) return new Map();
    try {
      const histories = readInterchange(String(text), options.genesisValidatorsRoot);
      return remembered.every((key) => histories.has(key)) ? histories : null;
    } catch (error) {
      logFailure('Reading the history of the client', error);
      return null;
    }
  }

  /**
   * Imports keys, each raised to `floor`.
   * @param options.signal must allow for decrypting every key.
   * @param options.histories the result of `readHistories`.
   * @throws unless every key is newly imported. A key that was already loaded has a different
   * history.
   */
  async importKeys(options: {
    readonly publicKeys: readonly string[];
    readonly keystores: readonly { readonly keystore: string; readonly password: string }[];
    readonly floor: EthereumWatermark;
    readonly histories: ReadonlyMap<string, KeyHistory> | null;
    readonly range: BackfillRange;
    readonly genesisValidatorsRoot: string;
    readonly signal: AbortSignal;
  }): Promise<void> {
    const floor = options.histories === null ? nextWatermark(options.floor) : options.floor;
    const messages = options.publicKeys.map(
      (key) =>
        [
          key,
          messagesUpTo(options.histories?.get(key) ?? noHistory, floor, options.range),
        ] as const,
    );
    const body = {
      keystores: options.keystores.map(({ keystore }) => keystore),
      passwords: options.keystores.map(({ password }) => password),
      slashing_protection: writeMessages(new Map(messages), options.genesisValidatorsRoot),
    };
    const { data } = imported.parse(await this.#request('POST', body, options.signal));
    const failed = data.find((result) => result.status !== 'imported');
    if (data.length !== options.keystores.length || failed !== undefined) {
      throw new Error(`the client did not import every key: ${failed?.status ?? 'too few'}`);
    }
  }

  async #delete(
    publicKeys: readonly string[],
    signal?: AbortSignal,
  ): Promise<z.infer<typeof deleted>> {
    const reply = deleted.parse(await this.#request('DELETE', { pubkeys: publicKeys }, signal));
    if (reply.data.length !== publicKeys.length) {
      throw new Error(
        `the client returned a status for ${reply.data.length} of ${publicKeys.length} keys`,
      );
    }
    const failed = reply.data.find(
      (result) => !['deleted', 'not_active', 'not_found'].includes(result.status),
    );
    if (failed !== undefined) throw new Error(`the client did not delete a key: ${failed.status}`);
    return reply;
  }

  /**
   * Deletes keys. Resolves only if the client confirms each deletion and lists none of them.
   * @param options.floor the watermark that each key was imported with. If null, no watermark is
   * taken from the export.
   * @param options.restart restarts the client, and resolves once it responds; null to trust its
   * confirmation. A client may report "deleted" and keep using the key in memory, or delete it only
   * in memory (prysm#12281). So the export is requested again after the restart, when no key can
   * have signed since.
   * @throws on any other response, or if the export of the active keys is incomplete.
   */
  async deleteKeys(options: {
    readonly publicKeys: readonly string[];
    readonly floor: EthereumWatermark | null;
    readonly genesisValidatorsRoot: string;
    readonly restart: (() => Promise<void>) | null;
  }): Promise<DeleteResult> {
    const { publicKeys, floor } = options;
    let reply = await this.#delete(publicKeys);
    const knewAnyKey = reply.data.some((result) => result.status !== 'not_found');
    if (options.restart !== null && (floor !== null || knewAnyKey)) {
      await options.restart();
      reply = await this.#delete(publicKeys);
      if (reply.data.some((result) => result.status === 'deleted')) {
        throw new Error('a deleted key reappeared after the client restarted');
      }
    }
    const remaining = await this.listLoaded(publicKeys);
    if (remaining.length > 0) throw new Error(`the client still lists ${remaining[0]}`);
    const knownKeys = publicKeys.filter((_, index) => reply.data[index]?.status !== 'not_found');
    // Without keys or a starting watermark, what was signed is unknown.
    if (knownKeys.length === 0 || floor === null) return { watermark: null };
    if (knownKeys.length !== publicKeys.length) {
      throw new Error(
        `the client has no record of ${publicKeys.length - knownKeys.length} of the imported keys`,
      );
    }
    const text =
      typeof reply.slashing_protection === 'string'
        ? reply.slashing_protection
        : JSON.stringify(reply.slashing_protection ?? null);
    return {
      watermark: getExportWatermark({
        text,
        publicKeys,
        genesisValidatorsRoot: options.genesisValidatorsRoot,
        floor,
      }),
    };
  }
}
