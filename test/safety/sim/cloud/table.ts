import { ConditionalCheckFailedException, type AttributeValue } from '@aws-sdk/client-dynamodb';
import { createRequire } from 'node:module';
import { ServiceError } from '../../../../local/aws/server.ts';
import { parseExpressions, validateExpressions, type Data as Expressions } from './expressions.ts';

/**
 * DynamoDB on a map: dynalite's own parsers and actions, called synchronously in this process. It
 * enforces which items a caller may write, as IAM would.
 */

const require = createRequire(import.meta.url);

export type StoredItem = Record<string, AttributeValue>;
type Data = Expressions & { Key?: StoredItem; Item?: StoredItem };
interface DynaliteError extends Error {
  body?: { __type?: string; message?: string };
}
type Callback = (error: DynaliteError | null, result?: Record<string, unknown>) => void;
type Action = (store: unknown, data: Data, callback: Callback) => void;

const actions: Record<string, Action> = {
  PutItem: require('dynalite/actions/putItem') as Action,
  UpdateItem: require('dynalite/actions/updateItem') as Action,
  DeleteItem: require('dynalite/actions/deleteItem') as Action,
};

const { matchesExprFilter } = require('dynalite/db') as {
  matchesExprFilter: (item: StoredItem, expression: unknown) => boolean;
};

/** Small, so that a scan takes several requests and writes can fall between them. */
const scanPageItems = 16;

const definition = {
  TableName: 'baton',
  KeySchema: [{ AttributeName: 'pk', KeyType: 'HASH' }],
  AttributeDefinitions: [{ AttributeName: 'pk', AttributeType: 'S' }],
};

export interface TableWrite {
  readonly pk: string;
  readonly before: StoredItem | undefined;
  readonly after: StoredItem | undefined;
  readonly by: string;
}

const project = (item: StoredItem, input: Data): StoredItem => {
  const names = Object.values((input['ExpressionAttributeNames'] ?? {}) as Record<string, string>);
  return Object.fromEntries(Object.entries(item).filter(([name]) => names.includes(name)));
};

const matchesKey = (pattern: string, pk: string): boolean =>
  pattern.endsWith('*') ? pk.startsWith(pattern.slice(0, -1)) : pk === pattern;

export class Table {
  readonly items = new Map<string, StoredItem>();
  #id = 'table-1';
  #restored: { readonly RestoreSummary?: Record<string, unknown> } = {};
  readonly #onWrite: (write: TableWrite) => void;
  readonly #before = new Map<string, StoredItem | undefined>();
  /** The callers whose last eventually consistent read was stale. */
  readonly #behind = new Set<string>();
  #pk = '';
  #by = '';

  readonly #store = {
    options: { maxItemSize: 409_600 },
    getTable: (_name: string, callback: (error: null, table: unknown) => void) => {
      callback(null, definition);
    },
    getItemDb: () => ({
      lock: (_key: string, locked: (release: (callback: Callback) => Callback) => void) => {
        locked((callback) => callback);
      },
      get: (_key: string, callback: (error: Error | null, item?: StoredItem) => void) => {
        const found = this.items.get(this.#pk);
        if (found) callback(null, found);
        else callback(Object.assign(new Error('none'), { name: 'NotFoundError' }));
      },
      put: (_key: string, item: StoredItem, callback: (error: null) => void) => {
        this.set(item, this.#by);
        callback(null);
      },
      del: (_key: string, callback: (error: null) => void) => {
        const before = this.items.get(this.#pk);
        this.items.delete(this.#pk);
        this.#onWrite({ pk: this.#pk, before, after: undefined, by: this.#by });
        callback(null);
      },
    }),
  };

  constructor(onWrite: (write: TableWrite) => void) {
    this.#onWrite = onWrite;
  }

  get restored(): boolean {
    return this.#restored.RestoreSummary !== undefined;
  }

  /** A backup of all items. */
  copy(): ReadonlyMap<string, StoredItem> {
    return new Map(this.items);
  }

  /** Replaces the table with a new one of the same name, restored from a backup. */
  restore(copy: ReadonlyMap<string, StoredItem>, atMs: number): void {
    this.#id = `table-${Number(this.#id.slice('table-'.length)) + 1}`;
    const RestoreSummary = {
      SourceTableArn: `arn:aws:dynamodb:us-east-1:123456789012:table/${definition.TableName}`,
      RestoreDateTime: new Date(atMs),
    };
    this.#restored = { RestoreSummary: { ...RestoreSummary, RestoreInProgress: false } };
    this.items.clear();
    this.#before.clear();
    for (const [pk, item] of copy) this.items.set(pk, item);
  }

  set(item: StoredItem, by: string): void {
    const pk = item['pk']?.S ?? '';
    const before = this.items.get(pk);
    const after = { ...item };
    this.#before.set(pk, before);
    this.items.set(pk, after);
    this.#onWrite({ pk, before, after, by });
  }

  /** Every replica has caught up, so that no read misses a write from before now. */
  converge(): void {
    this.#before.clear();
  }

  #batchGet(input: Data, by: string, own: readonly string[] | null): StoredItem[] {
    const request = (
      input['RequestItems'] as Record<string, { Keys: StoredItem[]; ConsistentRead?: boolean }>
    )[definition.TableName];
    return (request?.Keys ?? []).flatMap((Key) => {
      const { Item: found } = this.handle('GetItem', { ...request, Key }, by, own) as {
        Item?: StoredItem;
      };
      return found ? [found] : [];
    });
  }

  /** One page. As in DynamoDB, the filter is applied afterwards and may leave it empty. */
  #scan(input: Data): Record<string, unknown> {
    const data = { ...input };
    const error = validateExpressions(data);
    if (error) throw new ServiceError('ValidationException', error);
    const filter = data['_filter'] as { expression: unknown } | undefined;
    const start = (input['ExclusiveStartKey'] as StoredItem | undefined)?.['pk']?.S ?? '';
    const remaining = [...this.items].filter(([pk]) => pk > start);
    const page = remaining.toSorted(([a], [b]) => (a < b ? -1 : 1)).slice(0, scanPageItems);
    const items = page
      .map(([, item]) => item)
      .filter((item) => !filter || matchesExprFilter(item, filter.expression));
    const last = page[scanPageItems - 1];
    return {
      Items:
        input['ProjectionExpression'] === undefined
          ? items
          : items.map((item) => project(item, input)),
      ...(last ? { LastEvaluatedKey: { pk: { S: last[0] } } } : {}),
    };
  }

  /**
   * @param own the only keys that this caller may write, or null for a function or an operator, who
   * may write any. As in IAM, a key may end in `*`.
   */
  handle(
    action: string,
    input: Data,
    by: string,
    own: readonly string[] | null,
  ): Record<string, unknown> {
    const pk = (input.Key ?? input.Item)?.['pk']?.S ?? '';
    if (action === 'DescribeTable') {
      return { Table: { TableName: definition.TableName, TableId: this.#id, ...this.#restored } };
    }
    if (own !== null && action !== 'GetItem' && !own.some((key) => matchesKey(key, pk))) {
      throw new ServiceError('AccessDeniedException', `${by} may not write ${pk}`);
    }
    if (action === 'Scan') return this.#scan(input);
    if (action === 'BatchGetItem') {
      return { Responses: { [definition.TableName]: this.#batchGet(input, by, own) } };
    }
    if (action === 'GetItem') {
      // Every other eventually consistent read of a caller is one write behind.
      const behind = input['ConsistentRead'] !== true && !this.#behind.delete(by);
      if (behind) this.#behind.add(by);
      const item = behind && this.#before.has(pk) ? this.#before.get(pk) : this.items.get(pk);
      if (item && input['ProjectionExpression'] !== undefined) {
        return { Item: project(item, input) };
      }
      return item ? { Item: item } : {};
    }
    const dynaliteAction = actions[action];
    if (!dynaliteAction) {
      throw new ServiceError('UnknownOperationException', `dynamodb:${action} is not served here`);
    }
    // Dynalite's actions mutate their input.
    const data = { ...input };
    const problem = parseExpressions(data);
    if (problem !== null) throw new ServiceError('ValidationException', problem);
    [this.#pk, this.#by] = [pk, by];
    const existing = this.items.get(pk);
    let response: Record<string, unknown> | undefined;
    let failure: DynaliteError | null = null;
    dynaliteAction(this.#store, data, (error, result) => {
      failure = error;
      response = result;
    });
    const found = failure as DynaliteError | null;
    if (found === null && response !== undefined) return response;
    if (found?.body?.__type?.endsWith('ConditionalCheckFailedException') === true) {
      const oldItem =
        input['ReturnValuesOnConditionCheckFailure'] === 'ALL_OLD' && existing
          ? { Item: existing }
          : {};
      throw new ConditionalCheckFailedException({
        message: 'The conditional request failed',
        $metadata: {},
        ...oldItem,
      });
    }
    throw found ?? new Error(`${action} gave no answer at once`);
  }
}
