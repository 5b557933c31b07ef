import * as z from 'zod';
import { nextTerm, nodeId, validatorId, type NodeId, type Term, type ValidatorId } from './ids.ts';
import type { NodeReport } from './report.ts';
import { toOneLine } from './text.ts';

/**
 * Checks that every node reads the same table.
 *
 * A restore creates a new table, even under the same name. A guard that still reads the old table
 * signs under a lease that no failover can change. Baton therefore releases no key until every node
 * of the validator is known to use this table. Stored items and messages call this "resting on" a
 * table.
 */

/** DynamoDB's `TableId`, which is unique to each table ever created. */
export const tableId = z.string().regex(/^[A-Za-z0-9-]{1,64}$/, 'expected the TableId of DynamoDB');

/**
 * The table that a guard has read since it started, and the highest term that its disk has seen in
 * any table. It is a separate item, because the first release rejects reports with unknown fields.
 */
export const tableClaim = z.object({ table: tableId, term: z.number().int().min(0) });
export type TableClaim = z.infer<typeof tableClaim>;

/** A report together with its guard's table claim (`rest`), which was read before the report. */
export type ReportWithTable = NodeReport & { readonly rest?: TableClaim };

export interface TableFacts {
  readonly id: string;
  /** The source and time of the backup, or null if the table was not restored. */
  readonly restored: { readonly from: string | null; readonly atMs: number } | null;
  /** When the table was created. It gives the stack's age, and is no part of the identity. */
  readonly createdMs?: number;
}

const excludedNode = z.object({
  validator: validatorId,
  node: nodeId,
  statement: z.string().overwrite(toOneLine).max(1_000),
  by: z.string().overwrite(toOneLine).max(2_048),
  atMs: z.number(),
});

/**
 * Records that operators adopted a restored table. It names that table, so a copy of this item in
 * another table is void.
 */
export const adoption = z.object({
  table: tableId,
  /** The validators whose nodes were checked against validators.yaml. */
  validators: z.array(validatorId).max(10_000),
  /** Nodes that, according to an operator's statement, can never sign again. */
  without: z.array(excludedNode).max(500),
  by: z.string().overwrite(toOneLine).max(2_048),
  atMs: z.number(),
});
export type Adoption = z.infer<typeof adoption>;

/** Returns the stored adoption, unless it is for another table. */
export const getAdoption = (
  { id }: TableFacts,
  stored: Adoption | undefined,
): Adoption | undefined => (stored?.table === id ? stored : undefined);

export type GuardLocation = 'here' | 'elsewhere' | 'unknown';

/**
 * Which table the report's guard uses. If the table was never restored, a guard that names no table
 * is assumed to use it.
 */
export const locateGuard = (
  report: Pick<ReportWithTable, 'rest'> | undefined,
  { id, restored }: TableFacts,
): GuardLocation => {
  if (report?.rest) return report.rest.table === id ? 'here' : 'elsewhere';
  return restored ? 'unknown' : 'here';
};

export interface TableStatus {
  readonly validator: ValidatorId;
  readonly nodes: readonly { readonly id: NodeId; readonly name: string }[];
  readonly table: TableFacts;
  readonly adoption: Adoption | undefined;
  readonly reports: Readonly<Record<string, ReportWithTable | undefined>>;
  /** Undefined for active-active validators, which have no lease. */
  readonly lease: { readonly holder: NodeId; readonly releasedTerm: Term } | undefined;
  /**
   * True if the holder has relinquished this term or still may, which shows that it reads this
   * table. No other proof shows that: a stopped guard could restart on the old table.
   */
  readonly relinquishes: boolean;
}

export interface TableProblem {
  readonly sentence: string;
  readonly next: string;
}

export interface TableCheck {
  /** Why no key may be released, or null. */
  readonly problem: TableProblem | null;
  /** The reports of the nodes that `listCountedNodes` returns. */
  readonly reports: readonly (ReportWithTable | undefined)[];
}

export const adoptCommand = 'baton adopt-table validators.yaml';

/**
 * Finds a term that a node held and has not relinquished, but that this lease does not know. That
 * means that the lease was restored from a backup.
 */
const findUnknownTerm = (
  { holder, releasedTerm }: NonNullable<TableStatus['lease']>,
  report: NodeReport | undefined,
): Term | null => {
  if (report?.armedTerm === undefined || report.node === holder) return null;
  return report.armedTerm > Math.max(report.relinquished?.term ?? 0, releasedTerm)
    ? report.armedTerm
    : null;
};

/**
 * Returns why evidence `lapsed` cannot apply to this guard, or null. A guard that reads the lease
 * from another table never sees the new term, so waiting proves nothing.
 * @param table null if its identity is unknown.
 */
export const checkLapseAllowed = (
  report: Pick<ReportWithTable, 'rest'> | undefined,
  table: TableFacts | null,
): string | null => {
  if (table === null) {
    return 'the identity of the table cannot be read from DynamoDB, so the guard may be reading another table';
  }
  return locateGuard(report, table) === 'here'
    ? null
    : 'its guard is not known to read this table, which was restored or replaced';
};

/** All nodes except those that, according to an operator's statement, can never sign again. */
export const listCountedNodes = ({
  validator,
  nodes,
  table,
  adoption: stored,
}: Pick<TableStatus, 'validator' | 'nodes' | 'table' | 'adoption'>): TableStatus['nodes'] => {
  const excluded = getAdoption(table, stored)?.without;
  return nodes.filter(
    ({ id }) =>
      excluded?.some((entry) => entry.validator === validator && entry.node === id) !== true,
  );
};

const formatLocation = (report: NodeReport | undefined, location: GuardLocation): string => {
  if (location === 'elsewhere') {
    return 'its guard uses another table, and may sign under a lease there';
  }
  return report
    ? 'its guard does not report which table it uses'
    : 'its guard has never reported into it';
};

/** Returns why no key may be released from this table now, or null. */
export const checkTableIdentity = (status: TableStatus): TableProblem | null => {
  const { validator, table, adoption: stored, reports, lease, relinquishes } = status;
  if (table.restored && getAdoption(table, stored)?.validators.includes(validator) !== true) {
    return {
      sentence: `The table was restored from a copy, and nobody has adopted it for ${validator}.`,
      next: adoptCommand,
    };
  }
  for (const { id, name } of listCountedNodes(status)) {
    const report = reports[id];
    const location = locateGuard(report, table);
    const mayProveByRelinquish =
      relinquishes && id === lease?.holder && report !== undefined && location === 'unknown';
    if (location !== 'here' && !mayProveByRelinquish) {
      return {
        sentence: `${name} (${id}) is not known to use this table: ${formatLocation(report, location)}.`,
        next: adoptCommand,
      };
    }
    const unknownTerm = lease ? findUnknownTerm(lease, report) : null;
    if (unknownTerm !== null) {
      return {
        sentence: `${name} (${id}) held term ${unknownTerm}, which this lease does not record: the lease was restored from a copy.`,
        next: `sudo systemctl restart baton-guard@${validator}   (on ${name}: its guard then gives that term up)`,
      };
    }
  }
  return null;
};

/** Without this limit, a node that reports a false term could exhaust all terms. */
const maxTermJump = 1_000_000;

/** The next term: above the lease's, and above every term that a node has seen in any table. */
export const computeNextTerm = (
  { term }: { readonly term: Term },
  reports: readonly (ReportWithTable | undefined)[],
): Term => {
  const reportedTerms = reports
    .filter((report) => report !== undefined)
    .flatMap(({ floor, armedTerm = 0, relinquished, rest: claim }) => [
      floor,
      armedTerm,
      relinquished?.term ?? 0,
      claim?.term ?? 0,
    ]);
  return nextTerm(
    Math.max(term, ...reportedTerms.filter((reported) => reported <= term + maxTermJump)) as Term,
  );
};

/**
 * The term up to which a starting guard gives up its right to sign, or 0 if it continues as before.
 * A right recorded in a restored table may have ended since the backup, so the guard trusts only a
 * term that begins after it has started on this table.
 * @param options `moved` is true if this disk has not used this table before.
 */
export const findAbandonedTerm = (options: {
  readonly node: NodeId;
  readonly moved: boolean;
  readonly highestTermSeen: number;
  readonly report: Pick<NodeReport, 'armedTerm'> | undefined;
  readonly lease: { readonly term: Term; readonly holder: NodeId } | undefined;
}): number => {
  const { node, moved, highestTermSeen, report, lease } = options;
  if (!moved && (lease === undefined || lease.term >= highestTermSeen)) return 0;
  return Math.max(report?.armedTerm ?? 0, lease?.holder === node ? lease.term : 0);
};
