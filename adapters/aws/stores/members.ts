import { member, type Member, type ExpectedMemberVersion } from '../../../core/guard/member.ts';
import { parseWith } from '../../../core/parse.ts';
import type { NodeId, ValidatorId } from '../../../core/safety/ids.ts';
import { memberAdmission, type MemberAdmission } from '../../../core/safety/member-table.ts';
import { absent, itemKeys, putItem, readParsed, type Table } from './items.ts';

const admissionKey = (validator: ValidatorId, node: NodeId): string =>
  `${itemKeys.member(validator, node)}#table`;

/** The signers of an active-active validator (`custody: gate`), one item per node. */
export class MemberStore {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  /** A consistent read. @throws BatonError LeaseUnreachable or LeaseInvalid. */
  read(validator: ValidatorId, node: NodeId, signal?: AbortSignal): Promise<Member | undefined> {
    return readParsed(this.#table, itemKeys.member(validator, node), member, signal, {
      validator,
      node,
    });
  }

  /** A consistent read. @throws as `read`. */
  readAdmission(
    validator: ValidatorId,
    node: NodeId,
    signal?: AbortSignal,
  ): Promise<MemberAdmission | undefined> {
    return readParsed(this.#table, admissionKey(validator, node), memberAdmission, signal);
  }

  /** @throws BatonError LeaseUnreachable. */
  async writeAdmission(
    validator: ValidatorId,
    node: NodeId,
    admission: MemberAdmission,
  ): Promise<void> {
    await putItem(this.#table, admissionKey(validator, node), admission, null);
  }

  /**
   * @param expectedVersion the version to replace, or null if there must be no item.
   * @returns false if a different item is stored.
   * @throws BatonError LeaseUnreachable if the table does not respond, or LeaseInvalid if the
   * stored item cannot be read.
   */
  async write(
    record: Member,
    expectedVersion: ExpectedMemberVersion,
    signal?: AbortSignal,
  ): Promise<boolean> {
    parseWith(member, record, {
      what: 'member',
      code: 'LeaseInvalid',
      reason: 'OutputInvalid',
      fix: 'This is a bug in Baton. Please report it.',
    });
    const condition =
      expectedVersion === null
        ? absent
        : { text: '#version = :version', values: { ':version': expectedVersion } };
    const outcome = await putItem(
      this.#table,
      itemKeys.member(record.validator, record.node),
      record,
      condition,
      signal,
    );
    return outcome.outcome === 'done';
  }
}
