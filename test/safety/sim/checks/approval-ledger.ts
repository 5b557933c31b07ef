import { unmarshall } from '@aws-sdk/util-dynamodb';
import { hashJson } from '../../../../core/canonical.ts';
import type { Batch } from '../../../../core/failover/requests/batch.ts';
import { getPrincipalName, type ApprovalRecord } from '../../../../core/safety/approval.ts';
import type { Lease } from '../../../../core/safety/lease.ts';
import type { TableWrite } from '../cloud/table.ts';

/** What approvers have really answered, and for which moves, from the writes to the table. */
export class ApprovalLedger {
  /** By id, oldest first. */
  readonly records = new Map<string, ApprovalRecord>();
  /** The lists of moves, by hash. A list that was changed would have another. */
  readonly batches = new Map<string, Batch>();
  /** The operators who approved each record. */
  readonly #approvers = new Map<string, Set<string>>();
  readonly #violate: (description: string) => void;

  constructor(violate: (description: string) => void) {
    this.#violate = violate;
  }

  onWrite({ pk, before, after }: TableWrite): void {
    if (!after) return;
    if (/^batch#\w+$/.test(pk)) {
      const { pk: _pk, ...batch } = unmarshall(after);
      this.batches.set(hashJson(batch), batch as Batch);
    }
    if (!pk.startsWith('approval#')) return;
    const old = before && (unmarshall(before) as ApprovalRecord);
    const now = unmarshall(after) as ApprovalRecord;
    this.records.set(now.id, now);
    if (old && old.state !== 'pending' && JSON.stringify(old) !== JSON.stringify(now)) {
      this.#violate(`an answered ${now.purpose} was changed`);
    }
    for (const { by, answer } of now.decisions) {
      if (answer !== 'approve') continue;
      const name = getPrincipalName(by);
      if (name === getPrincipalName(now.requester)) {
        this.#violate(`${by} approved what they asked for`);
      }
      this.#approvers.set(now.id, (this.#approvers.get(now.id) ?? new Set()).add(name));
    }
  }

  countApprovers({ id }: ApprovalRecord): number {
    return this.#approvers.get(id)?.size ?? 0;
  }

  /**
   * The latest approval of the move from one lease to the next. An approval for a list counts only
   * for exactly a listed move, even for the execution that requested it.
   */
  findApproval(previous: Lease, after: Lease, configHash: string): ApprovalRecord | undefined {
    const isListed = (hash: string): boolean =>
      this.batches
        .get(hash)
        ?.moves.some(
          ({ validator, term, from, to, config }) =>
            validator === after.validator &&
            term === previous.term &&
            from === previous.holder &&
            to === after.candidate &&
            config === configHash,
        ) === true;
    return [...this.records.values()].findLast(
      ({ purpose, state, execution, batch }) =>
        purpose === 'approval' &&
        state === 'approved' &&
        (batch ? isListed(batch.hash) : execution === after.claim),
    );
  }

  findAttestation(lease: Lease): ApprovalRecord | undefined {
    return [...this.records.values()].find(
      ({ purpose, validator, term, node, state }) =>
        purpose === 'attestation' &&
        validator === lease.validator &&
        term === lease.term &&
        node === lease.holder &&
        state === 'approved',
    );
  }
}
