import * as z from 'zod';
import { canonicalJson } from '../../core/canonical.ts';
import { BatonError } from '../../core/errors.ts';
import { parseWith } from '../../core/parse.ts';
import { countDecision } from '../../core/approvals/count-answer.ts';
import {
  approvalRecord,
  displayRecord,
  waitingRecord,
  type ApprovalRecord,
  type Decision,
  type ShownRecord,
  type WaitingRecord,
} from '../../core/safety/approval.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { baselines, type Baselines } from '../../core/watch/still-signing.ts';
import {
  absent,
  fromItem,
  keyOf,
  putItem,
  readItem,
  readParsed,
  putIf,
  type Table,
} from './items.ts';
import { readModifyWrite, sameVersion, type ConditionalPut } from './read-modify-write.ts';

const pointer = z.strictObject({ open: z.string().regex(/^[a-f0-9]{32}$/) });
/** All but the token: people have no use for it, and IAM can hold them to exactly these fields. */
const shownFields = Object.keys(waitingRecord.shape);
const messageFields = Object.keys(displayRecord.shape);
const looksOf = (id: string): string => `looks#${id}`;
/**
 * Each lost race is an answer of somebody else that was counted, and a quorum is at most 10: one
 * more try always ends.
 */
const maxTries = 11;

/**
 * A record that cannot be read would stop the execution that waits for it: what no read would take
 * is not written.
 */
const readable = (record: ApprovalRecord): ApprovalRecord => {
  parseWith(approvalRecord, record, {
    what: `approval of ${record.validator}`,
    code: 'InputInvalid',
    fix: 'Shorten what is stated.',
  });
  return record;
};

/** Approvals and attestations in the table. The task token stays in the record. */
export class Approvals {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  read(id: string, signal?: AbortSignal): Promise<ApprovalRecord | undefined> {
    return readParsed(this.#table, keyOf.approval(id), approvalRecord, signal, { id });
  }

  /** Stores a record once. False when it is stored already and waits no more. */
  async store(record: ApprovalRecord, signal?: AbortSignal): Promise<boolean> {
    const made = await putItem(
      this.#table,
      keyOf.approval(record.id),
      readable(record),
      absent,
      signal,
    );
    return made.outcome === 'done' || made.found?.state === 'pending';
  }

  /**
   * Makes a stored record the validator's question, in place of exactly the one that was seen.
   * @returns false when another question came in between.
   */
  point(
    { validator, id }: ApprovalRecord,
    seen: string | undefined,
    signal?: AbortSignal,
  ): Promise<boolean> {
    const unchanged =
      seen === undefined ? absent : { text: '#open = :seen', values: { ':seen': seen } };
    return putIf(this.#table, keyOf.approvals(validator), { open: id }, unchanged, signal);
  }

  /** The id of the validator's newest question. */
  async newest(validator: ValidatorId, signal?: AbortSignal): Promise<string | undefined> {
    return (await readParsed(this.#table, keyOf.approvals(validator), pointer, signal))?.open;
  }

  /** Ends a question before its time. False when an answer came in between. */
  close(record: ApprovalRecord, signal?: AbortSignal): Promise<boolean> {
    const closed = { ...record, state: 'expired', version: record.version + 1 };
    return putIf(this.#table, keyOf.approval(record.id), closed, sameVersion(record), signal);
  }

  /** A record without its task token, which does not leave the table. */
  async shown(id: string, signal?: AbortSignal): Promise<ShownRecord | undefined> {
    const pk = keyOf.approval(id);
    const item = await readItem(this.#table, pk, signal, { only: messageFields });
    return item && fromItem(item, displayRecord, pk, { id });
  }

  /** The newest record of this validator, whatever its state. */
  async findOpen(
    validator: ValidatorId,
    signal?: AbortSignal,
  ): Promise<ApprovalRecord | undefined> {
    const id = await this.newest(validator, signal);
    return id === undefined ? undefined : this.read(id, signal);
  }

  /** The same for people: the task token does not leave the table. */
  async waiting(validator: ValidatorId, signal?: AbortSignal): Promise<WaitingRecord | undefined> {
    const id = await this.newest(validator, signal);
    return id === undefined ? undefined : this.forPeople(id, signal);
  }

  /** One record by its id, as people may see it. */
  async forPeople(id: string, signal?: AbortSignal): Promise<WaitingRecord | undefined> {
    const pk = keyOf.approval(id);
    const item = await readItem(this.#table, pk, signal, { only: shownFields });
    return item && fromItem(item, waitingRecord, pk, { id });
  }

  /**
   * What the chain showed before of the validator that an attestation is about. It lies beside the
   * record: readers of earlier versions know no field for it. Undefined when there is nothing that
   * could be used.
   */
  async looks(id: string, signal?: AbortSignal): Promise<Baselines | undefined> {
    const found = await readParsed(
      this.#table,
      looksOf(id),
      z.object({ looks: baselines }),
      signal,
    ).catch(() => undefined);
    return found?.looks;
  }

  async keepLooks(id: string, looks: Baselines, signal?: AbortSignal): Promise<void> {
    await putItem(this.#table, looksOf(id), { looks }, null, signal);
  }

  /**
   * Counts one answer by one conditional write on the record's state and version; when another
   * answer came in between, it is judged anew. An answer that is there already because its reply
   * was lost is counted once.
   * @throws BatonError ApprovalUnknown, or the refusal of core `decide`.
   */
  async decide(id: string, given: Decision, signal?: AbortSignal): Promise<ApprovalRecord> {
    let result!: ApprovalRecord;
    const prepare = async (isRetry: boolean): Promise<ConditionalPut | null> => {
      const record = await this.read(id, signal);
      if (!record) {
        throw new BatonError('ApprovalUnknown', 'there is no such approval', {
          fix: 'baton status',
        });
      }
      const isCounted = record.decisions.some(
        (decision) => canonicalJson(decision) === canonicalJson(given),
      );
      if (isRetry && isCounted) {
        result = record;
        return null;
      }
      const decided = countDecision(record, given);
      if (decided.outcome === 'refused') {
        throw new BatonError(decided.code, decided.reason, {
          fix: `baton status ${record.validator}`,
        });
      }
      result = decided.record;
      const condition = {
        text: '#version = :seen AND #state = :pending',
        values: { ':seen': record.version, ':pending': 'pending' },
      };
      return { item: readable(result), condition };
    };
    await readModifyWrite(this.#table, keyOf.approval(id), prepare, {
      signal,
      maxTries,
      formatContention: (tries) => `${tries} other answers came in between`,
      fix: 'Answer again.',
    });
    return result;
  }
}
