import * as z from 'zod';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import {
  appendVotes,
  recordedVote,
  toRecordedVotes,
  type RecordedVote,
} from '../../../core/safety/recorded-votes.ts';
import { watermark } from '../../../core/safety/watermark.ts';
import { fromItem, itemKeys, readItem, readParsed, type Table } from './items.ts';
import { readModifyWrite, sameVersion, type ConditionalPut } from './read-modify-write.ts';

const logItem = z.object({ version: z.number().int().min(1), votes: z.array(recordedVote) });
const importedState = z.object({ watermark: watermark.optional() });

/**
 * The votes that earlier terms recorded. They have an item of their own, because guards of the
 * first release refuse a lease with an unknown field.
 */
export class VoteLog {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  /** Oldest first. @throws BatonError LeaseUnreachable or LeaseInvalid. */
  async read(validator: ValidatorId, signal?: AbortSignal): Promise<RecordedVote[]> {
    return (
      (await readParsed(this.#table, itemKeys.signed(validator), logItem, signal))?.votes ?? []
    );
  }

  /** The last vote in the sign state that was sealed with the key. Does not read the key. */
  async readImported(validator: ValidatorId, signal?: AbortSignal): Promise<RecordedVote[]> {
    const pk = itemKeys.vault(validator);
    const item = await readItem(this.#table, pk, signal, { only: ['pk', 'watermark'] });
    return toRecordedVotes(null, item && fromItem(item, importedState, pk).watermark);
  }

  /** Idempotent. @throws BatonError LeaseUnreachable or LeaseInvalid. */
  async append(
    validator: ValidatorId,
    votes: readonly RecordedVote[],
    signal?: AbortSignal,
  ): Promise<void> {
    if (votes.length === 0) return;
    const pk = itemKeys.signed(validator);
    const prepare = async (): Promise<ConditionalPut | null> => {
      const stored = await readParsed(this.#table, pk, logItem, signal);
      const appended = appendVotes(stored?.votes ?? [], votes);
      if (appended === null) return null;
      const item = { ...stored, version: (stored?.version ?? 0) + 1, votes: appended };
      return { item, condition: sameVersion(stored) };
    };
    await readModifyWrite(this.#table, pk, prepare, { signal });
  }
}
