import { KeyClaims, type KeyClaim } from '../../adapters/aws/key-claims.ts';
import { BatonError } from '../../core/errors.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { randomHex } from '../../adapters/os/clock.ts';
import { mapAll } from '../../adapters/os/map-concurrently.ts';
import type { Context } from '../context.ts';
import { describeKeys } from './keys.ts';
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
    const takeOne = async (key: ClaimedKey): Promise<void> => {
      // Noted first: a write without a response may have happened.
      this.#held.push(key);
      if (await this.#store.replace(key.name, this.#claim, key.claim)) return;
      throw new BatonError(
        'KeyInUse',
        `${this.#claim.validator}: another command claimed ${describeKeys([key])} at the same time`,
        { fix: 'Run the same command again to see who has it.' },
      );
    };
    // The lowest name goes first and alone, so that one of two equal sets gets all of its keys.
    const [first, ...rest] = keys.toSorted((a, b) => (a.name < b.name ? -1 : 1));
    if (first) await takeOne(first);
    await mapAll(rest, maxConcurrentRequests, takeOne);
  }

  /** Restores the earlier claims. Call it only if the validator has certainly not got the keys. */
  async rollBack(): Promise<void> {
    const free = { validator: null, attempt: randomHex(16) };
    await this.#replace(this.#held, ({ claim }) => claim ?? free);
  }

  async markDropped(keys: readonly ClaimedKey[]): Promise<void> {
    await this.#replace(keys, () => ({ ...this.#claim, attempt: randomHex(16), dropped: true }));
  }

  /** A claim that another command has taken since stays as it is. */
  async #replace(keys: readonly ClaimedKey[], next: (key: ClaimedKey) => KeyClaim): Promise<void> {
    await mapAll(keys, maxConcurrentRequests, (key) =>
      this.#store.replace(key.name, next(key), this.#claim),
    );
  }
}
