import {
  ConditionalCheckFailedException,
  DeleteItemCommand,
  type AttributeValue,
} from '@aws-sdk/client-dynamodb';
import { throwawayNodes } from '../../../core/config/throwaway.ts';
import { validatorId, type ValidatorId } from '../../../core/safety/ids.ts';
import { getThrowawayApprovalId } from '../../../core/self-test/approval.ts';
import { isThrowaway } from '../../../core/self-test/ids.ts';
import { deleteItem, itemKeys, readItem, unreachable, updateItem, type Table } from './items.ts';
import { withSignal } from '../signal.ts';

/**
 * Deletes the items of throwaway validators. The table has no TTL and the self-test may not scan
 * it, so one item lists the validators that may still have items.
 */

const listKey = 'self-test';

/** More terms than the self-test's executions can take, even if each is undone. */
const terms = [2, 3, 4, 5, 6];

const listItemKeys = (validator: ValidatorId): string[] => [
  itemKeys.lease(validator),
  itemKeys.config(validator),
  itemKeys.vault(validator),
  itemKeys.signed(validator),
  itemKeys.history(validator),
  itemKeys.attempts(validator),
  itemKeys.approvals(validator),
  itemKeys.approval(getThrowawayApprovalId(validator)),
  itemKeys.approvedTerm(validator),
  ...terms.map((term) => itemKeys.fenceProgress(validator, term)),
  ...Object.values(throwawayNodes).flatMap((node) => [
    itemKeys.node(validator, node),
    itemKeys.rest(validator, node),
    itemKeys.quarantine(validator, node),
    `${itemKeys.quarantine(validator, node)}#notes`,
  ]),
];

/** Every method throws BatonError LeaseUnreachable. */
export class ThrowawayItems {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  async list(signal?: AbortSignal): Promise<ValidatorId[]> {
    const ids = (await readItem(this.#table, listKey, signal))?.['validators']?.SS ?? [];
    return ids.filter(isThrowaway).flatMap((id) => validatorId.safeParse(id).data ?? []);
  }

  /** Call this before writing any item of the validator. */
  register(validator: ValidatorId, signal?: AbortSignal): Promise<void> {
    return this.#updateList('ADD', validator, signal);
  }

  async unregister(validator: ValidatorId, signal?: AbortSignal): Promise<void> {
    await this.#updateList('DELETE', validator, signal);
    const deleteIfEmpty = new DeleteItemCommand({
      TableName: this.#table.table,
      Key: { pk: { S: listKey } },
      ConditionExpression: 'attribute_not_exists(#validators)',
      ExpressionAttributeNames: { '#validators': 'validators' },
    });
    try {
      await this.#table.client.send(deleteIfEmpty, withSignal(signal));
    } catch (cause) {
      if (cause instanceof ConditionalCheckFailedException) return;
      throw unreachable(`delete ${listKey}`, cause);
    }
  }

  /** Without its lease, an execution of the validator ends at its next step. */
  deleteLease(validator: ValidatorId, signal?: AbortSignal): Promise<void> {
    return deleteItem(this.#table, itemKeys.lease(validator), signal);
  }

  async deleteAll(validator: ValidatorId, signal?: AbortSignal): Promise<void> {
    await Promise.all(listItemKeys(validator).map((pk) => deleteItem(this.#table, pk, signal)));
  }

  async #updateList(
    action: 'ADD' | 'DELETE',
    validator: ValidatorId,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const ids: AttributeValue = { SS: [validator] };
    const update = {
      UpdateExpression: `${action} #validators :ids`,
      ExpressionAttributeNames: { '#validators': 'validators' },
      ExpressionAttributeValues: { ':ids': ids },
    };
    await updateItem(this.#table, listKey, update, { what: 'update', signal });
  }
}
