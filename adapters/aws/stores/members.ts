import { member, type Member, type ExpectedMemberVersion } from '../../../core/guard/member.ts';
import { BatonError } from '../../../core/errors.ts';
import { parseWith } from '../../../core/parse.ts';
import { nodeId, type NodeId, type ValidatorId } from '../../../core/safety/ids.ts';
import { memberAdmission, type MemberAdmission } from '../../../core/safety/member-table.ts';
import { listItemNames } from './item-names.ts';
import { absent, itemKeys, putItem, readParsed, unreachable, type Table } from './items.ts';

/** For each validator, the nodes that have a membership, also one that has ended. */
export type MemberIndex = ReadonlyMap<string, readonly NodeId[]>;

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

  /** Scans the table. @throws BatonError LeaseUnreachable, with the reason AccessDenied for a role that may not. */
  async readIndex(signal?: AbortSignal): Promise<MemberIndex> {
    const names = await listItemNames(this.#table, { prefix: 'member#', signal }).catch(
      (cause: unknown) => {
        if ((cause as Error).name !== 'AccessDeniedException') {
          throw unreachable('list the members', cause);
        }
        throw new BatonError(
          'LeaseUnreachable',
          'you may not list the members (dynamodb:Scan), so Baton cannot check all of them',
          { reason: 'AccessDenied', cause, fix: 'Use the custodian role.' },
        );
      },
    );
    const index = new Map<string, NodeId[]>();
    for (const name of names) {
      const [, validator = '', node, suffix] = name.split('#');
      const id = nodeId.safeParse(node).data;
      if (id && suffix === undefined) index.set(validator, [...(index.get(validator) ?? []), id]);
    }
    return index;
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
