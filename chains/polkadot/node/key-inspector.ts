import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import type { Distress } from '../../../core/guard/distress.ts';
import { elapsedMs, type MonotonicMs } from '../../../core/safety/time.ts';
import { callRpc, type RpcCall } from '../../shared/rpc/rpc.ts';
import { slotMs } from './finality-wait.ts';
import { explainKeys, explainUnreadable } from './key-distress.ts';
import { KeyRecord, type Standing } from './key-record.ts';
import { followsChain, type PolkadotOptions } from './node-status.ts';
import {
  fetchOwned,
  listRegistered,
  StashKeysReader,
  type StashKeys,
} from '../protocol/stash-keys.ts';

export interface Inspection {
  readonly standing: Standing;
  readonly distress: Distress | null;
  /** False if `standing` is from the record alone. */
  readonly hasAnswered: boolean;
}

type InspectorOptions = Pick<PolkadotOptions, 'chain' | 'paths' | 'clock' | 'call'>;

/** Compares the stash's keys on the chain with the keystore of a node in mode distinct-keys. */
export class KeyInspector {
  readonly record: KeyRecord;
  readonly #options: InspectorOptions;
  readonly #call: RpcCall;
  readonly #readers: Readonly<Record<'node' | 'witness', StashKeysReader>>;
  #witnessed: { readonly atMs: MonotonicMs; readonly keys: StashKeys | null } | null = null;
  #lastStanding: Standing | null = null;

  constructor(options: InspectorOptions) {
    const { paths, clock, call = callRpc } = options;
    const { stash } = options.chain;
    this.record = new KeyRecord({ stateDir: paths.stateDir, stash, clock });
    this.#options = options;
    this.#call = call;
    this.#readers = {
      node: new StashKeysReader(call, stash),
      witness: new StashKeysReader(call, stash, { isPublic: true }),
    };
  }

  /** Asks the running node. Never rejects. */
  async inspect(isHolder: () => boolean, signal: AbortSignal): Promise<Inspection> {
    const { rpc: url } = this.#options.chain;
    try {
      const own = await this.#read('node', url, signal);
      // What the witness showed must not be older than the record.
      if (own) this.#witnessed = null;
      const chain = own ?? (await this.#readWitness(signal));
      if (chain === null) {
        throw new Error(
          `the node is syncing, has no peers, or is behind the session in ${this.record.file}`,
        );
      }
      const keys = [...new Set([...listRegistered(chain), ...this.record.names])];
      const owned = await fetchOwned(this.#call, { url, keys }, signal);
      this.record.onAnswer(chain, owned, isHolder());
      const distress = explainKeys(chain, owned, isHolder());
      return { standing: this.#getStanding(chain), distress, hasAnswered: true };
    } catch (error) {
      const standing = await this.recall(signal);
      return { standing, distress: explainUnreadable(error), hasAnswered: false };
    }
  }

  /** For a node that cannot be asked. Never rejects. */
  async recall(signal: AbortSignal): Promise<Standing> {
    return this.#getStanding(await this.#readWitness(signal));
  }

  #getStanding(chain: StashKeys | null): Standing {
    this.#lastStanding = this.record.getStanding(chain);
    return this.#lastStanding;
  }

  /** According to the record. False if that cannot tell, because an operator then decides. */
  get hasRegisteredKeys(): boolean {
    return this.record.ownNames.length > 0 && this.#lastStanding !== 'unknown';
  }

  /** Null if the endpoint lags, and so may show retired keys. */
  async #read(
    source: 'node' | 'witness',
    url: string,
    signal: AbortSignal,
  ): Promise<StashKeys | null> {
    if (!(await followsChain(this.#call, url, signal))) return null;
    const keys = await this.#readers[source].read(url, signal);
    // A node that has just started shows its old head, before it learns that it must sync.
    const witnessed = source === 'node' ? (this.#witnessed?.keys?.session ?? 0) : 0;
    return keys.session < Math.max(this.record.session, witnessed) ? null : keys;
  }

  /** At most once a block, because it may be a public endpoint. */
  async #readWitness(signal: AbortSignal): Promise<StashKeys | null> {
    const { chain, clock } = this.#options;
    if (chain.witness === undefined || signal.aborted) return null;
    const atMs = clock.monotonicMs();
    const last = this.#witnessed;
    if (last && elapsedMs(last.atMs, atMs) < slotMs) return last.keys;
    const keys = await this.#read('witness', chain.witness, signal).catch(
      logAndReturn('Querying the witness', null),
    );
    // One that does not know the stash may be on another chain.
    this.#witnessed = { atMs, keys: keys && listRegistered(keys).length > 0 ? keys : null };
    return this.#witnessed.keys;
  }
}
