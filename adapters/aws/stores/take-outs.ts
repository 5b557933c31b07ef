import * as z from 'zod';
import { nodeId, type ValidatorId } from '../../../core/safety/ids.ts';
import { itemKeys, putItem, readParsed, type Table } from './items.ts';

const takeOut = z.object({
  node: nodeId,
  /** The version of the membership that takes the node out. A later removal is an operator's. */
  version: z.number().int().min(1),
  /** The chain has shown a signature that only the other members can have made. */
  hasPassed: z.boolean(),
});
export type TakeOut = z.infer<typeof takeOut>;

/** No node has this id, and custodians of every release may write under `member#`. */
const takeOutKey = (validator: ValidatorId): string => itemKeys.member(validator, 'take-out');

/** The last test in which `baton protect` took a member out of an active-active validator. */
export class TakeOuts {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  /** A consistent read. @throws BatonError LeaseUnreachable or LeaseInvalid. */
  read(validator: ValidatorId): Promise<TakeOut | undefined> {
    return readParsed(this.#table, takeOutKey(validator), takeOut, undefined);
  }

  /** @throws BatonError LeaseUnreachable. */
  async write(validator: ValidatorId, record: TakeOut): Promise<void> {
    await putItem(this.#table, takeOutKey(validator), record, null);
  }
}
