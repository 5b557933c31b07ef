import * as z from 'zod';
import type { NodeId } from './ids.ts';
import {
  adoptCommand,
  getAdoption,
  locateGuard,
  tableId,
  checkTableIdentity,
  type TableProblem,
  type TableFacts,
  type TableStatus,
} from './table-identity.ts';

/**
 * Active-active signing (`custody: gate`) after a table restore. The restored table holds a copy of
 * every membership, and a second arbiter that lacks the duties since the backup. Three rules keep
 * the two arbiters from deciding the same duty:
 *
 * 1. A membership is void if it was copied, or if a guard finds it on moving from another table.
 * 2. A table is adopted only when every node uses it, and its arbiter is then raised above the
 * head.
 * 3. No member is added before that.
 */

/**
 * `baton gate add` writes this in a restored table. It names that table, so a copy in another table
 * is void. It is a separate item, because guards of the first release reject a membership with an
 * unknown field.
 */
export const memberAdmission = z.object({ table: tableId });
export type MemberAdmission = z.infer<typeof memberAdmission>;

/**
 * Stored on a member's disk: the table that it uses, and the membership version that it found when
 * it moved there.
 */
export const memberBinding = z.strictObject({
  table: tableId,
  voidVersion: z.number().int().min(0),
});
export type MemberBinding = z.infer<typeof memberBinding>;

/**
 * Returns the binding that the guard must store before it signs, or reports that it uses this
 * table.
 * @param previous null if this disk has never used a table.
 */
export const bindToTable = (
  table: TableFacts,
  previous: MemberBinding | null,
  version: number,
): MemberBinding => {
  if (previous?.table === table.id) return previous;
  return { table: table.id, voidVersion: previous === null ? 0 : version };
};

/** Deleting a table and restoring it under the same name takes longer than this. */
const minRestoreMs = 60_000;

/** How long a guard signs on one read of its membership. */
export const getMembershipTrustMs = ({ pollMs }: { readonly pollMs: number }): number =>
  minRestoreMs + pollMs;

export const isAdmitted = (table: TableFacts, admission: MemberAdmission | undefined): boolean =>
  table.restored === null || admission?.table === table.id;

/**
 * Rule 1. Returns why this membership gives no right to sign in this table, or null if it is valid.
 */
export const checkMembership = (membership: {
  readonly table: TableFacts;
  readonly binding: MemberBinding;
  readonly version: number;
  readonly admission: MemberAdmission | undefined;
}): string | null => {
  const { table, binding, version, admission } = membership;
  if (!isAdmitted(table, admission)) return 'its membership was restored from a backup';
  return version <= binding.voidVersion ? 'it has used another table since it was added' : null;
};

export interface MemberTableStatus extends Omit<TableStatus, 'lease' | 'relinquishes'> {
  /** The nodes whose guards report that their membership is void. */
  readonly voidNodes: readonly NodeId[];
}

/**
 * True if this arbiter may have missed duties. DynamoDB does not mark a table that was copied item
 * by item as restored, so the guards' reports count too.
 */
export const needsAdoption = (status: MemberTableStatus): boolean => {
  const { validator, nodes, table, adoption, reports, voidNodes } = status;
  if (getAdoption(table, adoption)?.validators.includes(validator) === true) return false;
  return (
    table.restored !== null ||
    nodes.some(({ id }) => locateGuard(reports[id], table) !== 'here' || voidNodes.includes(id))
  );
};

/** Rule 3. Returns why another arbiter may still be deciding duties, or null. */
export const checkSoleArbiter = (status: MemberTableStatus): TableProblem | null =>
  needsAdoption(status)
    ? {
        sentence: `The table was restored or replaced, and is not adopted for ${status.validator}: a member may still sign through the previous one.`,
        next: adoptCommand,
      }
    : checkTableIdentity({
        ...status,
        lease: undefined,
        // Stryker disable next-line BooleanLiteral: equivalent because only a lease has a holder that could relinquish
        relinquishes: false,
      });
