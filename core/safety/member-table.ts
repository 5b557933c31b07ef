import * as z from 'zod';
import type { NodeReport } from './report.ts';
import {
  adoptCommand,
  adoptedHere,
  placeOf,
  tableId,
  whyNotHere,
  type NotHere,
  type TableFacts,
  type TableStanding,
} from './table-identity.ts';

/**
 * Custody `gate` in a restored table. A copy of the table holds a second arbiter, which has
 * forgotten the duties since the backup, and a copy of every membership. Three rules keep the two
 * arbiters from deciding the same duty:
 *
 * 1. A membership that was copied, or that a guard finds on arriving from another table, is void.
 * 2. A table is adopted only when every node uses it, and its arbiter is then raised above the head.
 * 3. No member is added before that.
 */

/**
 * Written by `gate add` in a restored table, so a copy of it in another table is void. It is an item
 * of its own, because guards of the first release refuse a membership with an unknown field.
 */
export const memberAdmission = z.object({ table: tableId });
export type MemberAdmission = z.infer<typeof memberAdmission>;

/** On a member's disk: its table, and the membership version that it found on arriving there. */
export const memberPlace = z.strictObject({ table: tableId, voidVersion: z.number().int().min(0) });
export type MemberPlace = z.infer<typeof memberPlace>;

/**
 * The place to store before the guard signs, or reports that it uses this table.
 * @param previous null for a disk that never used a table.
 */
export const arriveAt = (
  table: TableFacts,
  previous: MemberPlace | null,
  version: number,
): MemberPlace => {
  if (previous?.table === table.id) return previous;
  return { table: table.id, voidVersion: previous === null ? 0 : version };
};

export const isAdmitted = (table: TableFacts, admission: MemberAdmission | undefined): boolean =>
  table.restored === null || admission?.table === table.id;

/** Rule 1: why this membership gives no right to sign here, or null. */
export const whyVoid = (membership: {
  readonly table: TableFacts;
  readonly place: MemberPlace;
  readonly version: number;
  readonly admission: MemberAdmission | undefined;
}): string | null => {
  const { table, place, version, admission } = membership;
  if (!isAdmitted(table, admission)) return 'its membership was restored from a backup';
  return version <= place.voidVersion ? 'it has used another table since it was added' : null;
};

/** A guard whose membership is void reports this code. */
export const reportsVoid = (report: Pick<NodeReport, 'distress'> | undefined): boolean =>
  report?.distress?.startsWith('TableReplaced:') === true;

export type MemberTableStatus = Omit<TableStanding, 'lease' | 'relinquishes'>;

/**
 * True if this arbiter may have missed duties. DynamoDB does not mark a table that was copied item
 * by item as restored, so the guards' reports count too.
 */
export const needsAdoption = (status: MemberTableStatus): boolean => {
  const { validator, nodes, table, adoption, reports } = status;
  if (adoptedHere(table, adoption)?.validators.includes(validator) === true) return false;
  return (
    table.restored !== null ||
    nodes.some(({ id }) => placeOf(reports[id], table) !== 'here' || reportsVoid(reports[id]))
  );
};

/** Rule 3: why this arbiter may not be the only one that decides, or null. */
export const whyNotSoleArbiter = (status: MemberTableStatus): NotHere | null =>
  needsAdoption(status)
    ? {
        sentence: `The table was restored or replaced, and is not adopted for ${status.validator}: a member may still sign through the previous one.`,
        next: adoptCommand,
      }
    : whyNotHere({
        ...status,
        lease: undefined,
        // Stryker disable next-line BooleanLiteral: equivalent because only a lease has a holder that could relinquish
        relinquishes: false,
      });
