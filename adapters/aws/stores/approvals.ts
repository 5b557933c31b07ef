import { ConditionalCheckFailedException } from '@aws-sdk/client-dynamodb';
import * as z from 'zod';
import { logAndReturn } from '../../os/failure-log.ts';
import { canonicalJson } from '../../../core/canonical.ts';
import { BatonError } from '../../../core/errors.ts';
import { parseWith } from '../../../core/parse.ts';
import { countDecision } from '../../../core/approvals/count-decision.ts';
import { withdrawnDeadlineMs } from '../../../core/approvals/decision.ts';
import {
  approvalRecord,
  displayRecord,
  waitingRecord,
  type ApprovalRecord,
  type Decision,
  type DisplayRecord,
  type WaitingRecord,
} from '../../../core/safety/approval.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import {
  baselines,
  seenHeads,
  type Baselines,
  type SeenHeads,
} from '../../../core/watch/still-signing.ts';
import {
  absent,
  fromItem,
  itemKeys,
  putItem,
  readItem,
  readParsed,
  putIf,
  toItem,
  updateItem,
  type Table,
} from './items.ts';
import { readModifyWrite, sameVersion, type ConditionalPut } from './read-modify-write.ts';

const pointer = z.strictObject({ open: z.string().regex(/^[a-f0-9]{32}$/) });
/**
 * Every field except the task token. Operators do not need it, and IAM can restrict them to exactly
 * these fields.
 */
const operatorFields = Object.keys(waitingRecord.shape);
const messageFields = Object.keys(displayRecord.shape);
const baselinesKey = (id: string): string => `looks#${id}`;
const headsKey = (validator: ValidatorId): string => `looks#${validator}#heads`;
/**
 * Each lost race means that another decision was recorded. A quorum is at most 10, so the eleventh
 * try always finishes.
 */
const maxTries = 11;

/**
 * Validates a record before it is written, because an unreadable one would block the execution that
 * waits for it.
 */
const validateRecord = (record: ApprovalRecord): ApprovalRecord => {
  parseWith(approvalRecord, record, {
    what: `approval of ${record.validator}`,
    code: 'InputInvalid',
    fix: 'Shorten the statement.',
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
    return readParsed(this.#table, itemKeys.approval(id), approvalRecord, signal, { id });
  }

  /** Stores a record once. Returns false if it already exists and is no longer pending. */
  async store(record: ApprovalRecord, signal?: AbortSignal): Promise<boolean> {
    const result = await putItem(
      this.#table,
      itemKeys.approval(record.id),
      validateRecord(record),
      absent,
      signal,
    );
    return result.outcome === 'done' || result.found?.state === 'pending';
  }

  /**
   * Makes a stored record the validator's latest request, replacing exactly the expected one.
   * @returns false if another request came first.
   */
  setLatest(
    { validator, id }: ApprovalRecord,
    expectedId: string | undefined,
    signal?: AbortSignal,
  ): Promise<boolean> {
    const unchanged =
      expectedId === undefined
        ? absent
        : { text: '#open = :seen', values: { ':seen': expectedId } };
    return putIf(this.#table, itemKeys.approvals(validator), { open: id }, unchanged, signal);
  }

  /** The id of the validator's latest request. */
  async readLatestId(validator: ValidatorId, signal?: AbortSignal): Promise<string | undefined> {
    return (await readParsed(this.#table, itemKeys.approvals(validator), pointer, signal))?.open;
  }

  /** Closes a request early. Returns false if a decision came first. */
  close(record: ApprovalRecord, signal?: AbortSignal): Promise<boolean> {
    const closed = { ...record, state: 'expired', version: record.version + 1 };
    return putIf(this.#table, itemKeys.approval(record.id), closed, sameVersion(record), signal);
  }

  /** Has no effect if the request that joins has changed since it was read. */
  async copyDecisions(
    from: ApprovalRecord,
    to: ApprovalRecord,
    signal?: AbortSignal,
  ): Promise<void> {
    const { state, decisions, quorum } = from;
    const copy = { ...to, state, decisions, quorum, version: to.version + 1 };
    await putIf(this.#table, itemKeys.approval(to.id), copy, sameVersion(to), signal);
  }

  /** Marks a pending request as withdrawn. A decision that came first stays recorded. */
  async withdraw(id: string, signal?: AbortSignal): Promise<void> {
    const update = {
      UpdateExpression: 'SET #expiresAtMs = :never ADD #version :one',
      ConditionExpression: '#state = :pending',
      ExpressionAttributeNames: {
        '#expiresAtMs': 'expiresAtMs',
        '#version': 'version',
        '#state': 'state',
      },
      ExpressionAttributeValues: toItem({
        ':never': withdrawnDeadlineMs,
        ':one': 1,
        ':pending': 'pending',
      }),
    };
    try {
      await updateItem(this.#table, itemKeys.approval(id), update, { what: 'withdraw', signal });
    } catch (cause) {
      if (!(cause instanceof ConditionalCheckFailedException)) throw cause;
    }
  }

  /** A record for a Slack message. The task token is not read. */
  async readForDisplay(id: string, signal?: AbortSignal): Promise<DisplayRecord | undefined> {
    const pk = itemKeys.approval(id);
    const item = await readItem(this.#table, pk, signal, { only: messageFields });
    return item && fromItem(item, displayRecord, pk, { id });
  }

  /** The validator's latest record, whatever its state. */
  async findOpen(
    validator: ValidatorId,
    signal?: AbortSignal,
  ): Promise<ApprovalRecord | undefined> {
    const id = await this.readLatestId(validator, signal);
    return id === undefined ? undefined : this.read(id, signal);
  }

  /** The latest record as operators may see it, without the task token. */
  async waiting(validator: ValidatorId, signal?: AbortSignal): Promise<WaitingRecord | undefined> {
    const id = await this.readLatestId(validator, signal);
    return id === undefined ? undefined : this.readForOperators(id, signal);
  }

  /** A record by id, as operators may see it. */
  async readForOperators(id: string, signal?: AbortSignal): Promise<WaitingRecord | undefined> {
    const pk = itemKeys.approval(id);
    const item = await readItem(this.#table, pk, signal, { only: operatorFields });
    return item && fromItem(item, waitingRecord, pk, { id });
  }

  /**
   * The list of moves that a request is for. It is a separate read, because the roles of a stack
   * from before lists may not name this attribute.
   */
  async readBatchRef(id: string, signal?: AbortSignal): Promise<ApprovalRecord['batch']> {
    const pk = itemKeys.approval(id);
    try {
      const item = await readItem(this.#table, pk, signal, { only: ['batch'] });
      return item && fromItem(item, approvalRecord.pick({ batch: true }), pk).batch;
    } catch (error) {
      if (((error as Error).cause as Error | undefined)?.name !== 'AccessDeniedException')
        throw error;
      return logAndReturn("Reading the request's list of moves", undefined)(error);
    }
  }

  /**
   * The baseline probes for an attestation. They are in a separate item, because earlier versions
   * reject unknown fields in the record. Undefined if they are missing or unreadable.
   */
  async readBaselines(id: string, signal?: AbortSignal): Promise<Baselines | undefined> {
    const found = await readParsed(
      this.#table,
      baselinesKey(id),
      z.object({ looks: baselines }),
      signal,
    ).catch(logAndReturn('Reading the baseline probes', undefined));
    return found?.looks;
  }

  async saveBaselines(id: string, baselines: Baselines, signal?: AbortSignal): Promise<void> {
    await putItem(this.#table, baselinesKey(id), { looks: baselines }, null, signal);
  }

  /** All of a validator's attestations share these. Undefined if they are missing or unreadable. */
  async readHeads(validator: ValidatorId, signal?: AbortSignal): Promise<SeenHeads | undefined> {
    const found = await readParsed(
      this.#table,
      headsKey(validator),
      z.object({ heads: seenHeads }),
      signal,
    ).catch(logAndReturn('Reading the last heads', undefined));
    return found?.heads;
  }

  async saveHeads(validator: ValidatorId, heads: SeenHeads, signal?: AbortSignal): Promise<void> {
    await putItem(this.#table, headsKey(validator), { heads }, null, signal);
  }

  /**
   * Records one decision with a write that is conditional on the record's state and version. If
   * another decision came first, it is evaluated again. A decision that is already stored, because
   * its response was lost, counts once.
   * @throws BatonError ApprovalUnknown, or the code of core's refusal.
   */
  async decide(
    id: string,
    given: Decision,
    signal?: AbortSignal,
    singleOperator = false,
  ): Promise<ApprovalRecord> {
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
      const decided = countDecision(record, given, singleOperator);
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
      return { item: validateRecord(result), condition };
    };
    await readModifyWrite(this.#table, itemKeys.approval(id), prepare, {
      signal,
      maxTries,
      formatContention: (tries) => `the write conflicted with other decisions ${tries} times`,
      fix: 'Submit your decision again.',
    });
    return result;
  }
}
