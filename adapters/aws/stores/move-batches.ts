import * as z from 'zod';
import {
  batch,
  batchEnd,
  type Batch,
  type BatchEnd,
} from '../../../core/failover/requests/batch.ts';
import { approvalRecord } from '../../../core/safety/approval.ts';
import type { BatchId } from '../../../core/safety/ids.ts';
import { absent, itemKeys, putIf, putItem, readParsed, type Table } from './items.ts';

const approvalPointer = z.strictObject({ approval: approvalRecord.shape.id });

const maxCached = 8;

/**
 * Lists of moves. A list never changes, so its end and the id of its approval request are separate,
 * small items.
 */
export class MoveBatches {
  readonly #table: Table;
  /** Every move reads its list twice, and the reads of one item share one partition's capacity. */
  readonly #cache = new Map<BatchId, Batch>();

  constructor(table: Table) {
    this.#table = table;
  }

  async read(id: BatchId, signal?: AbortSignal): Promise<Batch | undefined> {
    const cached = this.#cache.get(id);
    if (cached) return cached;
    const stored = await readParsed(this.#table, itemKeys.batch(id), batch, signal, { id });
    if (this.#cache.size >= maxCached) this.#cache.clear();
    if (stored) this.#cache.set(id, stored);
    return stored;
  }

  /** Returns false if a different list has this id. That list stays. */
  store(created: Batch, signal?: AbortSignal): Promise<boolean> {
    return putIf(this.#table, itemKeys.batch(created.id), created, absent, signal);
  }

  readEnd(id: BatchId, signal?: AbortSignal): Promise<BatchEnd | undefined> {
    return readParsed(this.#table, itemKeys.batchEnd(id), batchEnd, signal);
  }

  /** Returns false if the list has already ended. The first end stays. */
  end(id: BatchId, end: BatchEnd, signal?: AbortSignal): Promise<boolean> {
    return putIf(this.#table, itemKeys.batchEnd(id), batchEnd.parse(end), absent, signal);
  }

  /** The id of the lead's request. Only the record itself shows what was approved. */
  async readApprovalId(id: BatchId, signal?: AbortSignal): Promise<string | undefined> {
    const pointer = await readParsed(
      this.#table,
      itemKeys.batchApproval(id),
      approvalPointer,
      signal,
    );
    return pointer?.approval;
  }

  async setApprovalId(id: BatchId, approval: string, signal?: AbortSignal): Promise<void> {
    await putItem(this.#table, itemKeys.batchApproval(id), { approval }, null, signal);
  }
}
