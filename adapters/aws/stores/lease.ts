import {
  ConditionalCheckFailedException,
  UpdateItemCommand,
  type UpdateItemCommandInput,
} from '@aws-sdk/client-dynamodb';
import { logFailure } from '../../os/failure-log.ts';
import { BatonError } from '../../../core/errors.ts';
import { parseWith } from '../../../core/parse.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import {
  lease,
  type Expectation,
  type Lease,
  type LeaseWrite,
  type WriteOutcome,
} from '../../../core/safety/lease.ts';
import type { Item } from './batch.ts';
import {
  fromItem,
  itemKeys,
  readItem,
  readParsed,
  toItem,
  unreachable,
  type Table,
} from './items.ts';
import { withSignal } from '../signal.ts';

/**
 * The lease in DynamoDB. Every change is one conditional UpdateItem, with the transition's `expect`
 * (core/safety/lease.ts) as its ConditionExpression:
 *
 *     accepted                                  ──▶ done
 *     refused, our attempt id is in the item    ──▶ done earlier, its response was lost
 *     refused otherwise                         ──▶ refused
 *     no response, or an untrusted item         ──▶ unknown
 */

const toCondition = (
  expect: Expectation,
): { text: string; names: Record<string, string>; values: Record<string, unknown> } => {
  if (expect.absent) {
    return { text: 'attribute_not_exists(#pk)', names: { '#pk': 'pk' }, values: {} };
  }
  const { term, phases, claim } = expect;
  const sameTerm = '#term = :seenTerm';
  const inPhase = `#phase IN (${phases.map((_, index) => `:phase${index}`).join(', ')})`;
  const heldByUs =
    claim === undefined
      ? { text: [], names: {}, values: {} }
      : { text: ['#claim = :ours'], names: { '#claim': 'claim' }, values: { ':ours': claim } };
  return {
    text: [sameTerm, inPhase, ...heldByUs.text].join(' AND '),
    names: { '#term': 'term', '#phase': 'phase', ...heldByUs.names },
    values: {
      ':seenTerm': term,
      ...Object.fromEntries(phases.map((phase, index) => [`:phase${index}`, phase])),
      ...heldByUs.values,
    },
  };
};

/** The one UpdateItem of a transition. */
export const compileWrite = (write: LeaseWrite, table: string): UpdateItemCommandInput => {
  const condition = toCondition(write.expect);
  const set = Object.entries({
    ...write.set,
    validator: write.validator,
    attempt: write.attempt,
  }).filter(([, value]) => value !== undefined);
  const names = Object.fromEntries(
    [...set.map(([field]) => field), ...write.remove, 'version'].map((field) => [
      `#${field}`,
      field,
    ]),
  );
  const values = {
    ...Object.fromEntries(set.map(([field, value]) => [`:${field}`, value])),
    ...condition.values,
    ':one': 1,
  };
  return {
    TableName: table,
    Key: { pk: { S: itemKeys.lease(write.validator) } },
    UpdateExpression: [
      `SET ${set.map(([field]) => `#${field} = :${field}`).join(', ')}`,
      ...(write.remove.length === 0
        ? []
        : [`REMOVE ${write.remove.map((field) => `#${field}`).join(', ')}`]),
      'ADD #version :one',
    ].join(' '),
    ConditionExpression: condition.text,
    ExpressionAttributeNames: { ...names, ...condition.names },
    ExpressionAttributeValues: toItem(values),
    ReturnValues: 'ALL_NEW',
    ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
  };
};

const fields = lease.partial();

const logWakeFailure = (validator: ValidatorId, error: unknown): void => {
  logFailure(`Waking the guards of ${validator}`, error);
};

export class LeaseStore {
  readonly #table: Table;
  readonly #onWakeFailure: typeof logWakeFailure;

  /** @param onWakeFailure lets the CLI warn the operator even without `--verbose`. */
  constructor(table: Table, onWakeFailure = logWakeFailure) {
    this.#table = table;
    this.#onWakeFailure = onWakeFailure;
  }

  /** A consistent read. @throws BatonError LeaseUnreachable or LeaseInvalid. */
  read(validator: ValidatorId, signal?: AbortSignal): Promise<Lease | undefined> {
    return readParsed(this.#table, itemKeys.lease(validator), lease, signal, { validator });
  }

  /**
   * An eventually consistent read, at half the price. It can show that something has changed, but
   * proves nothing.
   * @throws as `read`.
   */
  async peek(validator: ValidatorId, signal?: AbortSignal): Promise<Lease | undefined> {
    const pk = itemKeys.lease(validator);
    const item = await readItem(this.#table, pk, signal, { eventual: true });
    return item && fromItem(item, lease, pk, { validator });
  }

  /**
   * Wakes the guards, so that they read the lease and report more often for a while. It changes no
   * field that a transition depends on.
   * @param id 16 hex digits, different each time.
   * @returns whether it was written.
   */
  async sendWakeSignal(validator: ValidatorId, id: string, signal?: AbortSignal): Promise<boolean> {
    const sent = new UpdateItemCommand({
      TableName: this.#table.table,
      Key: { pk: { S: itemKeys.lease(validator) } },
      UpdateExpression: 'SET #call = :call',
      ConditionExpression: 'attribute_exists(#pk)',
      ExpressionAttributeNames: { '#call': 'call', '#pk': 'pk' },
      ExpressionAttributeValues: toItem({ ':call': id }),
    });
    try {
      await this.#table.client.send(sent, withSignal(signal));
      return true;
    } catch (error) {
      // The condition fails for a validator without a lease, which has no guards to wake.
      if (!(error instanceof ConditionalCheckFailedException)) {
        this.#onWakeFailure(validator, error);
      }
      return false;
    }
  }

  /**
   * Attempts one transition. Never throws: a table error or an untrusted item gives the outcome
   * `unknown`, never a refusal.
   */
  async write(write: LeaseWrite, signal?: AbortSignal): Promise<WriteOutcome> {
    try {
      return await this.#send(write, signal);
    } catch (cause) {
      return { outcome: 'unknown', cause };
    }
  }

  async #send(write: LeaseWrite, signal?: AbortSignal): Promise<WriteOutcome> {
    // An unreadable lease would stop every guard, so it is validated before it is written.
    parseWith(fields, write.set, {
      what: write.transition,
      code: 'LeaseInvalid',
      reason: 'OutputInvalid',
      fix: 'This is a bug in Baton. Please report it.',
    });
    const parse = (item: Item): Lease =>
      fromItem(item, lease, itemKeys.lease(write.validator), { validator: write.validator });
    try {
      const { Attributes } = await this.#table.client.send(
        new UpdateItemCommand(compileWrite(write, this.#table.table)),
        withSignal(signal),
      );
      return Attributes
        ? { outcome: 'done', lease: parse(Attributes), earlier: false }
        : { outcome: 'unknown', cause: new Error('DynamoDB returned no item') };
    } catch (cause) {
      if (!(cause instanceof ConditionalCheckFailedException)) throw cause;
      if (!cause.Item) return { outcome: 'refused', found: undefined };
      const found = parse(cause.Item);
      return found.attempt === write.attempt
        ? { outcome: 'done', lease: found, earlier: true }
        : { outcome: 'refused', found };
    }
  }

  /**
   * Returns the lease after the transition.
   * @throws BatonError StaleTerm if it was refused, LeaseInvalid if the item cannot be trusted, or
   * LeaseUnreachable if the outcome is unknown.
   */
  async mustWrite(write: LeaseWrite, signal?: AbortSignal): Promise<Lease> {
    const result = await this.write(write, signal);
    if (result.outcome === 'done') return result.lease;
    if (result.outcome === 'unknown') {
      throw result.cause instanceof BatonError
        ? result.cause
        : unreachable(`${write.transition} of ${write.validator}`, result.cause);
    }
    const { found } = result;
    const now = found
      ? `term ${found.term} is ${found.phase}, driven by ${found.claim}; ${found.holder} is the holder`
      : 'there is no lease';
    throw new BatonError(
      'StaleTerm',
      `${write.transition} of ${write.validator} was refused: ${now}`,
      { fix: `baton status ${write.validator}` },
    );
  }
}
