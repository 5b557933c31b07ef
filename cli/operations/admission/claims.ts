import { describeKeys } from '../../../core/admission/keys.ts';
import { KeyClaims, type KeyClaim } from '../../../adapters/aws/stores/key-claims.ts';
import { BatonError } from '../../../core/errors.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { randomHex } from '../../../adapters/os/clock.ts';
import { mapAll } from '../../../adapters/os/map-concurrently.ts';
import type { Context } from '../context.ts';
import { maxConcurrentRequests, type ClaimedKey } from './owners.ts';

/** The claims that one command holds. Of two commands that read the same claim, only one gets it. */
export class HeldClaims {
  readonly #store: KeyClaims;
  readonly #claim: KeyClaim;
  readonly #held: ClaimedKey[] = [];

  constructor({ table }: Pick<Context, 'table'>, validator: ValidatorId) {
    this.#store = new KeyClaims(table);
    this.#claim = { validator, attempt: randomHex(16) };
  }

  /** @throws BatonError KeyInUse if a claim has changed since it was read. */
  async take(keys: readonly ClaimedKey[]): Promise<void> {
    const takeKey = async (key: ClaimedKey): Promise<void> => {
      // Recorded before the write, because a write that gets no response may still have happened.
      this.#held.push(key);
      if (await this.#store.replace(key.name, this.#claim, key.claim)) return;
      throw new BatonError(
        'KeyInUse',
        `${this.#claim.validator}: another command claimed ${describeKeys([key])} at the same time`,
        { fix: 'Run the same command again to see who has it.' },
      );
    };
    // The lowest name is claimed first and alone, so that of two commands with the same keys, one
    // gets all of them.
    const [first, ...rest] = keys.toSorted((a, b) => (a.name < b.name ? -1 : 1));
    if (first) await takeKey(first);
    await mapAll(rest, maxConcurrentRequests, takeKey);
  }

  /**
   * Restores the earlier claims. Call it only if the validator has certainly not received the keys.
   */
  async rollBack(): Promise<void> {
    const free = { validator: null, attempt: randomHex(16) };
    await this.#replace(this.#held, ({ claim }) => claim ?? free);
  }

  async markDropped(keys: readonly ClaimedKey[]): Promise<void> {
    await this.#replace(keys, () => ({ ...this.#claim, attempt: randomHex(16), dropped: true }));
  }

  /** Leaves a claim unchanged if another command has taken it since. */
  async #replace(keys: readonly ClaimedKey[], next: (key: ClaimedKey) => KeyClaim): Promise<void> {
    await mapAll(keys, maxConcurrentRequests, (key) =>
      this.#store.replace(key.name, next(key), this.#claim),
    );
  }
}
