import { BatonError } from '../../../core/errors.ts';
import { absent, putIf, type Condition, type Table } from './items.ts';

export interface ConditionalPut {
  readonly item: Record<string, unknown>;
  /** Must fail if another writer has changed the item since it was read. */
  readonly condition: Condition;
}

interface RetryOptions {
  readonly signal: AbortSignal | undefined;
  readonly maxTries?: number;
  /** The error message for when every try has lost the race. */
  readonly formatContention?: (tries: number) => string;
  readonly fix?: string;
}

/** The item is still at the version that was read, or still absent. */
export const sameVersion = (stored: { readonly version: number } | undefined): Condition =>
  stored ? { text: '#version = :seen', values: { ':seen': stored.version } } : absent;

/**
 * Updates one item with optimistic locking, and starts again when another writer wins the race.
 * @param prepare reads the item and returns its replacement, or null to leave it as it is.
 * @returns whether it wrote.
 * @throws BatonError LeaseUnreachable, with the reason WriteContention when no try is left.
 */
export const readModifyWrite = async (
  table: Table,
  pk: string,
  prepare: (isRetry: boolean) => Promise<ConditionalPut | null>,
  { signal, maxTries = 8, formatContention, fix = 'Run it again.' }: RetryOptions,
): Promise<boolean> => {
  for (let tries = 0; tries < maxTries; tries += 1) {
    const put = await prepare(tries > 0);
    if (put === null) return false;
    if (await putIf(table, pk, put.item, put.condition, signal)) return true;
  }
  const message =
    formatContention?.(maxTries) ??
    `the write to ${pk} conflicted with other writes ${maxTries} times`;
  throw new BatonError('LeaseUnreachable', message, { reason: 'WriteContention', fix });
};
