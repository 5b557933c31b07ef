import { nextKeys } from '../../../../../chains/polkadot/protocol/storage.ts';
import {
  noCache,
  type Endpoint,
  type VantageCache,
} from '../../../../../chains/shared/rpc/round-cache.ts';
import { replyTo, RpcError } from '../rpc-server.ts';
import {
  babeSlot,
  digest,
  RelayRpc,
  shuffle,
  type RelayHistory,
  type RelayOptions,
  type RelaySession,
} from './relay-rpc.ts';

export const getStash = (index: number): string => `0x${digest(`stash ${index}`)}`;
/** Five keys of 32 bytes, and BEEFY's of 33. */
export const getKeys = (stash: string): string =>
  `0x${['gran', 'babe', 'para', 'asgn', 'audi'].map((type) => digest(`${type} ${stash}`)).join('')}02${digest(`beef ${stash}`)}`;

const stashes = Array.from({ length: 600 }, (_, index) => getStash(index));

/** A relay chain of 600 validators without nodes. Tests replace its rules. */
export class ScriptedRelay implements RelayHistory {
  sessionBlocks = 2_400;
  finalized = 24_100;
  lag = 2;
  /** Methods that the endpoint refuses. */
  readonly refused = new Set<string>();
  /** Every request so far, by method. */
  readonly requests: string[] = [];
  listValidators: (session: number) => readonly string[] = () => stashes;
  /** By default all, in a new order for each session. */
  listParaIndices: (session: number, size: number) => readonly number[] | null = (session, size) =>
    shuffle(size, session);
  getAuthor: (height: number) => string = () => getStash(599);
  hasBitfield: (height: number, stash: string) => boolean = () => true;
  getCodeBytes: (height: number) => number = () => 0;
  getStorage: (key: string, height: number) => string | null = (key) => {
    if (key === babeSlot) return '0x0100000000000000';
    return key === nextKeys(getStash(600)) ? getKeys(getStash(600)) : null;
  };
  readonly rpc: RelayRpc;
  readonly #sessions = new Map<number, RelaySession>();

  constructor(options?: RelayOptions) {
    this.rpc = new RelayRpc(this, options);
  }

  getSession(height: number): RelaySession {
    const index = Math.floor(height / this.sessionBlocks);
    const session = this.#sessions.get(index) ?? this.#buildSession(index);
    this.#sessions.set(index, session);
    return session;
  }

  #buildSession(index: number): RelaySession {
    const validators = this.listValidators(index);
    const queued = this.listValidators(index + 1).map((stash) => ({ stash, keys: getKeys(stash) }));
    return {
      index,
      validators,
      paraIndices: this.listParaIndices(index, validators.length),
      queued,
    };
  }

  answer(method: string, params: unknown): unknown {
    this.requests.push(method);
    if (this.refused.has(method)) throw new RpcError(-32601, 'Method not found');
    const { finalized, lag } = this;
    return this.rpc.answer(method, params as unknown[], { finalized, best: finalized + lag });
  }

  /** An endpoint without a socket. */
  open(cache: VantageCache = noCache): Endpoint {
    return {
      url: 'http://relay.invalid',
      signal: new AbortController().signal,
      cache,
      request: async (_url, { body }) => {
        const reply = replyTo(JSON.stringify(body), (method, params) =>
          this.answer(method, params),
        );
        return { status: 200, text: JSON.stringify(reply) };
      },
    };
  }
}
