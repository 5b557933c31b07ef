import * as z from 'zod';
import { nextTerm, nodeId, validatorId, type NodeId, type Term, type ValidatorId } from './ids.ts';
import type { NodeReport } from './report.ts';
import { oneLine } from './text.ts';

/**
 * Which table holds the leases.
 *
 * A restore makes a new table, even under the same name. A guard that still reads the old one signs
 * by a lease that no failover can change. So Baton releases no key until every node of the
 * validator is known to read ("rest on") this table.
 */

/** As DynamoDB gives it: another one for each table that was ever made. */
export const tableId = z.string().regex(/^[A-Za-z0-9-]{1,64}$/, 'expected the TableId of DynamoDB');

/**
 * The table that a guard has read since it started, and the highest term that its disk has seen in
 * any table. It is an item of its own, because the first release refuses reports with unknown
 * fields.
 */
export const rest = z.object({ table: tableId, term: z.number().int().min(0) });
export type TableClaim = z.infer<typeof rest>;

/** A report, and what was said of its guard's table before that report was read. */
export type PlacedReport = NodeReport & { readonly rest?: TableClaim };

export interface TableFacts {
  readonly id: string;
  /** What it was restored from, and the time of that copy; null when it was not. */
  readonly restored: { readonly from: string | null; readonly atMs: number } | null;
}

const stated = z.object({
  validator: validatorId,
  node: nodeId,
  statement: z.string().overwrite(oneLine).max(1_000),
  by: z.string().overwrite(oneLine).max(2_048),
  atMs: z.number(),
});

/**
 * Records that people adopted a restored table. It names that table, so a copy of this item in
 * another table is void.
 */
export const adoption = z.object({
  table: tableId,
  /** Whose nodes were held against validators.yaml. */
  validators: z.array(validatorId).max(10_000),
  /** Nodes that can never sign again, as people have stated. */
  without: z.array(stated).max(500),
  by: z.string().overwrite(oneLine).max(2_048),
  atMs: z.number(),
});
export type Adoption = z.infer<typeof adoption>;

/** What somebody has adopted here; nothing when it was another table that was adopted. */
export const adoptedHere = (
  { id }: TableFacts,
  found: Adoption | undefined,
): Adoption | undefined => (found?.table === id ? found : undefined);

export type GuardPlace = 'here' | 'elsewhere' | 'unknown';

/**
 * Where the guard that wrote this report rests. In a table that was never restored a guard that
 * names none counts as being here.
 */
export const placeOf = (
  report: Pick<PlacedReport, 'rest'> | undefined,
  { id, restored }: TableFacts,
): GuardPlace => {
  if (report?.rest) return report.rest.table === id ? 'here' : 'elsewhere';
  return restored ? 'unknown' : 'here';
};

export interface TableStanding {
  readonly validator: ValidatorId;
  readonly nodes: readonly { readonly id: NodeId; readonly name: string }[];
  readonly table: TableFacts;
  readonly adoption: Adoption | undefined;
  readonly reports: Readonly<Record<string, PlacedReport | undefined>>;
  /** Custody `gate` has none. */
  readonly lease: { readonly holder: NodeId; readonly releasedTerm: Term } | undefined;
  /**
   * The recorded active has relinquished this term, or still may, which shows that it reads this
   * table. No other proof shows that: a stopped guard could start again on the old table.
   */
  readonly relinquishes: boolean;
}

export interface NotHere {
  readonly sentence: string;
  readonly next: string;
}

export interface Here {
  /** Why nobody may be released, or null. */
  readonly why: NotHere | null;
  /** Of the nodes whose word counts. */
  readonly reports: readonly (PlacedReport | undefined)[];
}

export const adoptCommand = 'baton adopt-table validators.yaml';

/**
 * The term that a node held and has not given up, of which this lease knows nothing: the lease was
 * put back from a copy. Null when there is none.
 */
const newerTerm = (
  { holder, releasedTerm }: NonNullable<TableStanding['lease']>,
  report: NodeReport | undefined,
): Term | null => {
  if (report?.armedTerm === undefined || report.node === holder) return null;
  return report.armedTerm > Math.max(report.relinquished?.term ?? 0, releasedTerm)
    ? report.armedTerm
    : null;
};

/**
 * Why time proves nothing of a guard, or null: one that reads the lease of another table never sees
 * this term.
 * @param table null when nobody can tell.
 */
export const whyNoLapse = (
  report: Pick<PlacedReport, 'rest'> | undefined,
  table: TableFacts | null,
): string | null => {
  if (table === null) {
    return 'DynamoDB does not tell which table this is, nor whether the guard reads it';
  }
  return placeOf(report, table) === 'here'
    ? null
    : 'its guard is not known to read this table, which was restored or replaced';
};

/**
 * Whose word counts: all nodes but those of which people have stated that they can never sign
 * again.
 */
export const counted = ({
  validator,
  nodes,
  table,
  adoption: found,
}: Pick<TableStanding, 'validator' | 'nodes' | 'table' | 'adoption'>): TableStanding['nodes'] => {
  const without = adoptedHere(table, found)?.without;
  return nodes.filter(
    ({ id }) => without?.some((one) => one.validator === validator && one.node === id) !== true,
  );
};

const tellPlace = (report: NodeReport | undefined, place: GuardPlace): string => {
  if (place === 'elsewhere') {
    return 'its guard rests on another table, and may sign by the leases there';
  }
  return report
    ? 'its guard does not say which table it rests on'
    : 'its guard has never reported into it';
};

/** Why nobody may be released here now, or null. */
export const whyNotHere = (of: TableStanding): NotHere | null => {
  const { validator, table, adoption: found, reports, lease, relinquishes } = of;
  if (table.restored && adoptedHere(table, found)?.validators.includes(validator) !== true) {
    return {
      sentence: `The table was restored from a copy, and nobody has adopted it for ${validator}.`,
      next: adoptCommand,
    };
  }
  for (const { id, name } of counted(of)) {
    const report = reports[id];
    const place = placeOf(report, table);
    const mayShow =
      relinquishes && id === lease?.holder && report !== undefined && place === 'unknown';
    if (place !== 'here' && !mayShow) {
      return {
        sentence: `${name} (${id}) is not known to rest on this table: ${tellPlace(report, place)}.`,
        next: adoptCommand,
      };
    }
    const newer = lease ? newerTerm(lease, report) : null;
    if (newer !== null) {
      return {
        sentence: `${name} (${id}) held term ${newer}, of which this lease knows nothing: the lease was put back from a copy.`,
        next: `sudo systemctl restart baton-guard@${validator}   (on ${name}: its guard then gives that term up)`,
      };
    }
  }
  return null;
};

/** Without this limit, a node that lies could use up all terms. */
const mostAhead = 1_000_000;

/**
 * The next term: above the lease's, and above each that a node has seen, whatever table that was
 * in.
 */
export const termAfter = (
  { term }: { readonly term: Term },
  reports: readonly (PlacedReport | undefined)[],
): Term => {
  const seen = reports
    .filter((report) => report !== undefined)
    .flatMap(({ floor, armedTerm = 0, relinquished, rest: at }) => [
      floor,
      armedTerm,
      relinquished?.term ?? 0,
      at?.term ?? 0,
    ]);
  return nextTerm(Math.max(term, ...seen.filter((one) => one <= term + mostAhead)) as Term);
};

/**
 * The term up to which a guard that starts gives up whatever this node was given; 0 when it goes on
 * as it was. What a copy says of this node's right to sign may be over since: only a term that
 * begins after this guard has started here is worth anything.
 * @param of.moved this disk has not rested on this table before.
 * @param of.seen the highest term that this node has seen.
 */
export const givenUp = (of: {
  readonly node: NodeId;
  readonly moved: boolean;
  readonly seen: number;
  readonly report: Pick<NodeReport, 'armedTerm'> | undefined;
  readonly lease: { readonly term: Term; readonly holder: NodeId } | undefined;
}): number => {
  const { node, moved, seen, report, lease } = of;
  if (!moved && (lease === undefined || lease.term >= seen)) return 0;
  return Math.max(report?.armedTerm ?? 0, lease?.holder === node ? lease.term : 0);
};
