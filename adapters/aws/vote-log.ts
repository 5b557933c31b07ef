import * as z from 'zod';
import { BatonError } from '../../core/errors.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import {
  appendVotes,
  recordedVote,
  votesAt,
  type RecordedVote,
} from '../../core/safety/recorded-votes.ts';
import { watermark } from '../../core/safety/watermark.ts';
import { absent, fromItem, keyOf, putItem, readItem, readParsed, type Table } from './items.ts';

const logItem = z.object({ version: z.number().int().min(1), votes: z.array(recordedVote) });
const importedState = z.object({ watermark: watermark.optional() });
const maxTries = 8;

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
    return (await readParsed(this.#table, keyOf.signed(validator), logItem, signal))?.votes ?? [];
  }

  /** The last vote in the sign state that was sealed with the key. Does not read the key. */
  async readImported(validator: ValidatorId, signal?: AbortSignal): Promise<RecordedVote[]> {
    const pk = keyOf.vault(validator);
    const item = await readItem(this.#table, pk, signal, { only: ['pk', 'watermark'] });
    return votesAt(null, item && fromItem(item, importedState, pk).watermark);
  }

  /** Idempotent. @throws BatonError LeaseUnreachable or LeaseInvalid. */
  async append(
    validator: ValidatorId,
    votes: readonly RecordedVote[],
    signal?: AbortSignal,
  ): Promise<void> {
    if (votes.length === 0) return;
    const pk = keyOf.signed(validator);
    for (let tries = 0; tries < maxTries; tries += 1) {
      const found = await readParsed(this.#table, pk, logItem, signal);
      const appended = appendVotes(found?.votes ?? [], votes);
      if (appended === null) return;
      const next = { ...found, version: (found?.version ?? 0) + 1, votes: appended };
      const unchanged = found
        ? { text: '#version = :seen', values: { ':seen': found.version } }
        : absent;
      if ((await putItem(this.#table, pk, next, unchanged, signal)).outcome === 'done') return;
    }
    throw new BatonError('LeaseUnreachable', `${maxTries} other writes to ${pk} came in between`, {
      fix: 'Run it again.',
    });
  }
}
