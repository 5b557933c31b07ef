import * as z from 'zod';
import { hashJson } from '../../../core/canonical.ts';
import { BatonError } from '../../../core/errors.ts';
import { validatorId, type ValidatorId } from '../../../core/safety/ids.ts';
import { isThrowaway } from '../../../core/self-test/ids.ts';
import { listItemNames } from './item-names.ts';
import { absent, itemKeys, readParsed, unreachable, putIf, type Table } from './items.ts';

/** One item for each key on each network. It names the only validator that may receive the key. */
const keyClaim = z.strictObject({
  /** Null after a rollback: a custodian may put items, but not delete them. */
  validator: validatorId.nullable(),
  /** Random for each command. Every write is conditional on the one that it read. */
  attempt: z.string().max(64),
  /** The validator's configuration and sealed key no longer contain the key. */
  dropped: z.literal(true).optional(),
});
export type KeyClaim = z.infer<typeof keyClaim>;

const configPrefix = itemKeys.config('');

export class KeyClaims {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  read(key: string): Promise<KeyClaim | undefined> {
    return readParsed(this.#table, itemKeys.keyClaim(hashJson(key)), keyClaim);
  }

  /** @returns false if the stored claim is no longer `expected`. */
  replace(key: string, claim: KeyClaim, expected: KeyClaim | undefined): Promise<boolean> {
    const condition = expected
      ? { text: '#attempt = :attempt', values: { ':attempt': expected.attempt } }
      : absent;
    return putIf(this.#table, itemKeys.keyClaim(hashJson(key)), claim, condition);
  }

  /**
   * Every stored validator. The fleet list omits retired ones, and earlier releases wrote no claims,
   * so only a scan finds them all.
   */
  async listValidators(): Promise<ValidatorId[]> {
    try {
      const names = await listItemNames(this.#table, { prefix: configPrefix });
      return names
        .flatMap((name) => validatorId.safeParse(name.slice(configPrefix.length)).data ?? [])
        .filter((id) => !isThrowaway(id));
    } catch (cause) {
      if ((cause as Error).name !== 'AccessDeniedException') {
        throw unreachable('list the validators', cause);
      }
      throw new BatonError(
        'LeaseUnreachable',
        'you may not list the validators (dynamodb:Scan), so Baton cannot check whether another one has this key',
        {
          reason: 'AccessDenied',
          cause,
          fix: 'Use the custodian role. If the stack is older than this program, deploy the new template first: docs/operations/maintenance.md#upgrade.',
        },
      );
    }
  }
}
