import { createKey, type ConsensusKey, type KeyType } from './keys.ts';

/**
 * The state of a Cosmos SDK chain as a function of time. It applies the staking and slashing rules
 * block by block, with a real sliding window. Validators are numbered by their initial stake, from 0.
 */

export type ChainEvent = { readonly atMs: number; readonly validator: number } & (
  | { readonly type: 'jail' | 'unjail' | 'double-sign' }
  | { readonly type: 'stake'; readonly tokens: number }
);

export interface LedgerOptions {
  readonly chainId?: string;
  /** `consumer` has no staking module, and `plain` no module at all. */
  readonly kind?: 'sdk' | 'consumer' | 'plain';
  readonly blockMs?: number;
  readonly seats?: number;
  /** All validators, in the set or not. */
  readonly candidates?: number;
  readonly window?: number;
  readonly minSigned?: number;
  /** The consensus keys of the first validators, in base64. */
  readonly keys?: readonly string[];
  readonly keyType?: KeyType;
  /** Without the evidence module, signing twice leads to no tombstone. */
  readonly hasEvidenceModule?: boolean;
  /** SDK 0.45 keeps the first `start_height`, and counts a jailed validator's last blocks. */
  readonly isLegacySdk?: boolean;
  /** The probability of missing a block at this time, which is negative before the start. */
  readonly missRate?: (validator: number, atMs: number) => number;
  readonly events?: readonly ChainEvent[];
  /** The chain stands still for this long. With `plan`, that is an upgrade. */
  readonly halts?: readonly {
    readonly atMs: number;
    readonly lengthMs: number;
    readonly plan?: { readonly name: string; readonly fromMs: number };
  }[];
}

export interface ValidatorState {
  readonly tokens: number;
  readonly isJailed: boolean;
  readonly isTombstoned: boolean;
  /** Null if it has never been in the set, and so has no signing info. */
  readonly startHeight: number | null;
  readonly jailedUntilMs: number | null;
  readonly missed: number;
  readonly unbondingHeight?: number;
}

export interface BlockState {
  readonly validators: readonly ValidatorState[];
  /** Each validator's `index_offset`. */
  readonly counted: Int32Array;
  /** The bonded validators, by stake. They vote two blocks later. */
  readonly bonded: readonly number[];
}

/** The height at time 0. */
export const firstHeight = 20_000_000;
const keptStates = 1_200;
const jailMs = 600_000;

export const getInitialTokens = (validator: number): number =>
  Math.round(2e13 / (validator + 1) ** 1.1);

/** From 0 to 1, and the same on every call. */
const roll = (validator: number, height: number): number => {
  let bits = Math.imul(height, 0x9e3779b1) ^ Math.imul(validator + 1, 0x85ebca6b);
  bits = Math.imul(bits ^ (bits >>> 16), 0x7feb352d);
  bits = Math.imul(bits ^ (bits >>> 15), 0x846ca68b);
  return ((bits ^ (bits >>> 16)) >>> 0) / 2 ** 32;
};

const hubDefaults = {
  ...{ chainId: 'cosmoshub-4', kind: 'sdk', blockMs: 6_000, seats: 180, candidates: 600 },
  ...{ window: 10_000, minSigned: 0.05, keys: [], missRate: () => 0.003, events: [], halts: [] },
  keyType: 'ed25519',
  hasEvidenceModule: true,
  isLegacySdk: false,
} satisfies LedgerOptions;

export class Ledger {
  readonly options: Required<LedgerOptions>;
  readonly keys: readonly ConsensusKey[];
  /** The heights at which each validator was jailed for downtime. */
  readonly jailings: { readonly validator: number; readonly height: number }[] = [];
  readonly #states = new Map<number, BlockState>();
  readonly #events: ReadonlyMap<number, readonly ChainEvent[]>;
  /** For each validator, the window's slots that hold a miss. */
  readonly #bitmaps: Set<number>[];
  #height: number;
  #oldest: BlockState;

  constructor(options: LedgerOptions) {
    this.options = { ...hubDefaults, ...options };
    const { chainId, candidates, seats, window, keys, keyType, events } = this.options;
    this.keys = Array.from({ length: Math.max(candidates, seats) }, (_, index) =>
      createKey(keyType, `${chainId} ${index}`, keys[index]),
    );
    this.#events = Map.groupBy(events, ({ atMs }) => this.getHeight(atMs) + 1);
    this.#bitmaps = this.keys.map(() => new Set());
    this.#height = firstHeight - window;
    // Two thirds of those outside the set were jailed long ago.
    const validators = this.keys.map((_, index) => {
      const isJailed = index >= seats + (candidates - seats) / 3;
      return {
        ...{ tokens: getInitialTokens(index), isJailed, isTombstoned: false, missed: 0 },
        startHeight: index < seats || isJailed ? 5_000_000 : null,
        jailedUntilMs: isJailed ? -3e10 : null,
      };
    });
    const counted = Int32Array.from(validators, (_, index) => (index < seats ? 1_000_000 : 0));
    this.#oldest = { validators, counted, bonded: this.#elect(validators) };
  }

  getHeight(atMs: number): number {
    const { blockMs, halts } = this.options;
    const lostMs = halts.reduce(
      (sum, halt) => sum + Math.min(halt.lengthMs, Math.max(0, atMs - halt.atMs)),
      0,
    );
    return firstHeight + Math.floor((atMs - lostMs) / blockMs);
  }

  getTimeMs(height: number): number {
    let atMs = (height - firstHeight) * this.options.blockMs;
    for (const halt of this.options.halts) if (atMs > halt.atMs) atMs += halt.lengthMs;
    return atMs;
  }

  isAbsent(validator: number, height: number): boolean {
    return roll(validator, height) < this.options.missRate(validator, this.getTimeMs(height));
  }

  /** The validators that the block's evidence accuses. */
  listOffenders(height: number): number[] {
    const events = this.#events.get(height) ?? [];
    return events.filter(({ type }) => type === 'double-sign').map(({ validator }) => validator);
  }

  getVoters(height: number): readonly number[] {
    return this.getState(height - 2).bonded;
  }

  getPower(validator: number, height: number): number {
    return Math.floor(Number(this.getState(height - 2).validators[validator]?.tokens) / 1e6);
  }

  /** Heights that have been pruned show the oldest state. */
  getState(height: number): BlockState {
    while (this.#height < height) {
      const next = this.#applyBlock(this.#height + 1);
      this.#height += 1;
      this.#states.set(this.#height, next);
      this.#oldest = this.#states.get(this.#height - keptStates) ?? this.#oldest;
      this.#states.delete(this.#height - keptStates);
    }
    return this.#states.get(height) ?? this.#oldest;
  }

  #elect(validators: readonly ValidatorState[]): number[] {
    return [...validators.entries()]
      .filter(([, { isJailed }]) => !isJailed)
      .sort(([, a], [, b]) => b.tokens - a.tokens)
      .slice(0, this.options.seats)
      .map(([index]) => index);
  }

  #applyBlock(height: number): BlockState {
    const { window, minSigned, kind, hasEvidenceModule, isLegacySdk } = this.options;
    const before = this.getState(height - 1);
    const counted = before.counted.slice();
    let { validators, bonded } = before;
    const change = (index: number, fields: Partial<ValidatorState>): void => {
      validators = validators.with(index, { ...(validators[index] as ValidatorState), ...fields });
    };
    const jailings = this.jailings.length;
    for (const index of this.getVoters(height - 1)) {
      const state = validators[index];
      const bitmap = this.#bitmaps[index];
      if (!state || !bitmap || (state.isJailed && !isLegacySdk) || kind === 'plain') continue;
      const slot = (counted[index] ?? 0) % window;
      counted[index] = (counted[index] ?? 0) + 1;
      if (this.isAbsent(index, height - 1)) bitmap.add(slot);
      else bitmap.delete(slot);
      const isPastGrace = height > (state.startHeight ?? 0) + window;
      if (isPastGrace && bitmap.size > window - Math.round(window * minSigned)) {
        bitmap.clear();
        counted[index] = 0;
        change(index, { isJailed: true, jailedUntilMs: this.getTimeMs(height) + jailMs });
        this.jailings.push({ validator: index, height });
      }
      if (bitmap.size !== state.missed) change(index, { missed: bitmap.size });
    }
    const events = this.#events.get(height) ?? [];
    for (const event of events) {
      if (event.type === 'stake') change(event.validator, { tokens: event.tokens });
      if (event.type === 'jail') change(event.validator, { isJailed: true });
      if (event.type === 'unjail') change(event.validator, { isJailed: false });
      if (event.type === 'double-sign' && kind === 'sdk' && hasEvidenceModule) {
        change(event.validator, { isJailed: true, isTombstoned: true });
      }
    }
    if (events.length > 0 || this.jailings.length > jailings) {
      bonded = this.#elect(validators);
      const left = before.bonded.filter((index) => !bonded.includes(index));
      for (const index of left) change(index, { unbondingHeight: height });
      const joined = bonded.filter((index) => !before.bonded.includes(index));
      for (const index of joined) {
        const first = isLegacySdk ? validators[index]?.startHeight : null;
        change(index, { startHeight: first ?? height });
      }
    }
    return { validators, counted, bonded };
  }
}
