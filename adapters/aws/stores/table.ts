import { DescribeTableCommand } from '@aws-sdk/client-dynamodb';
import * as z from 'zod';
import { logFailure } from '../../os/failure-log.ts';
import {
  adoptCommand,
  getAdoption,
  adoption,
  tableId,
  type Adoption,
  type TableFacts,
} from '../../../core/safety/table-identity.ts';
import {
  durationMs,
  elapsedMs,
  formatUtc,
  epochMs,
  type Clock,
  type MonotonicMs,
} from '../../../core/safety/time.ts';
import { absent, itemKeys, putItem, readParsed, type Table } from './items.ts';
import { withSignal } from '../signal.ts';

/** Whether the table can serve as a lock. `unknown` means that it could not be described. */
export interface TableSafety {
  readonly state: 'safe' | 'unsafe' | 'unknown';
  readonly sentence: string;
  /** The command to run, unless the fix is to use another table. */
  readonly next?: string;
}

const describeTableResponse = z.object({
  Table: z.object({
    TableName: z.string(),
    TableId: tableId.optional(),
    TableArn: z.string().optional(),
    CreationDateTime: z.date().optional(),
    RestoreSummary: z
      .object({ SourceTableArn: z.string().optional(), RestoreDateTime: z.date().optional() })
      .optional(),
    Replicas: z
      .array(z.object({ RegionName: z.string().prefault('an unnamed Region') }))
      .prefault([]),
    MultiRegionConsistency: z.string().optional(),
    GlobalTableVersion: z.string().optional(),
  }),
});
type DescribedTable = z.output<typeof describeTableResponse>['Table'];

/** Global tables of this version list no replicas, and are never strongly consistent. */
const legacyVersion = '2017.11.29';

/**
 * How long a response is cached, and how long a stale one is used if DynamoDB does not respond. A
 * restore takes longer than either.
 */
const cacheTtlMs = durationMs(30_000);
const maxStaleMs = durationMs(120_000);

const checkConsistency = (description: DescribedTable): TableSafety => {
  // A table that CloudFormation created as a global table may list its own Region.
  const ownRegion = description.TableArn?.split(':')[3];
  const regions = description.Replicas.map(({ RegionName }) => RegionName).filter(
    (region) => region !== ownRegion,
  );
  if (description.MultiRegionConsistency === 'STRONG') {
    return { state: 'safe', sentence: 'The table is strongly consistent across its Regions.' };
  }
  if (regions.length === 0 && description.GlobalTableVersion !== legacyVersion) {
    return { state: 'safe', sentence: 'The table is in one Region.' };
  }
  const regionList = regions.length === 0 ? 'other Regions' : regions.join(', ');
  return {
    state: 'unsafe',
    sentence: `The table has eventually consistent replicas in ${regionList}, so it cannot serve as a lock.`,
  };
};

const toTableFacts = ({
  TableId: id,
  RestoreSummary: restore,
  CreationDateTime: created,
}: DescribedTable): TableFacts | null =>
  id === undefined
    ? null
    : {
        id,
        restored: restore
          ? { from: restore.SourceTableArn ?? null, atMs: restore.RestoreDateTime?.getTime() ?? 0 }
          : null,
        ...(created && { createdMs: created.getTime() }),
      };

/** Describes the source of a restored table for operators. */
export const describeRestore = ({ from, atMs }: NonNullable<TableFacts['restored']>): string =>
  `restored from ${from?.split('/').at(-1) ?? 'a copy'} as it was at ${formatUtc(epochMs(atMs))}`;

/**
 * Determines the table's identity and consistency. In one Region, or with strong consistency across
 * several, a conditional write is evaluated once. A last-writer-wins table evaluates it in each
 * Region separately, so two executions could both win a term.
 */
export class TableCheck {
  readonly #table: Table;
  readonly #clock: Pick<Clock, 'monotonicMs'> | undefined;
  #cached: { readonly facts: TableFacts; readonly queriedMs: MonotonicMs } | undefined;

  /** @param clock if given, responses are cached briefly. */
  constructor(table: Table, clock?: Pick<Clock, 'monotonicMs'>) {
    this.#table = table;
    this.#clock = clock;
  }

  async #describe(signal?: AbortSignal): Promise<DescribedTable> {
    const { client, table } = this.#table;
    return describeTableResponse.parse(
      await client.send(new DescribeTableCommand({ TableName: table }), withSignal(signal)),
    ).Table;
  }

  /**
   * Never throws: a failed query is `unknown`. Enrolment must treat that as unsafe. Monitoring of a
   * table that was safe at enrolment reports it without raising the alarm, which would otherwise
   * fire forever for a role that lacks the permission.
   */
  async safety(signal?: AbortSignal): Promise<TableSafety> {
    try {
      const description = await this.#describe(signal);
      const consistency = checkConsistency(description);
      const facts = toTableFacts(description);
      if (consistency.state === 'unsafe' || !facts?.restored) return consistency;
      if (getAdoption(facts, await this.adoption(signal))) return consistency;
      const sentence = `The table was ${describeRestore(facts.restored)}. Baton releases no key until an operator adopts the table.`;
      return { state: 'unsafe', sentence, next: adoptCommand };
    } catch (cause) {
      logFailure('Describing the table', cause);
      return {
        state: 'unknown',
        sentence: `Baton cannot check whether the table is safe to use as a lock: DescribeTable failed with ${(cause as Error).name}.`,
      };
    }
  }

  /**
   * The table's identity, or null if it cannot be determined now, in which case no key is released.
   * Never throws.
   */
  async identity(signal?: AbortSignal): Promise<TableFacts | null> {
    const queriedMs = this.#clock?.monotonicMs();
    const ageMs =
      queriedMs === undefined || !this.#cached
        ? Infinity
        : elapsedMs(this.#cached.queriedMs, queriedMs);
    if (this.#cached && ageMs < cacheTtlMs) return this.#cached.facts;
    const facts = await this.#describe(signal).then(toTableFacts, (error: unknown) => {
      logFailure('Describing the table', error);
      return null;
    });
    if (facts === null) return this.#cached && ageMs < maxStaleMs ? this.#cached.facts : null;
    if (queriedMs !== undefined) this.#cached = { facts, queriedMs };
    return facts;
  }

  /**
   * The operators' adoption of a restored table.
   * @throws BatonError LeaseUnreachable or LeaseInvalid.
   */
  adoption(signal?: AbortSignal): Promise<Adoption | undefined> {
    return readParsed(this.#table, itemKeys.table(), adoption, signal);
  }

  /** Writes only if the stored adoption is still `expected`. Returns false otherwise. */
  async adopt(next: Adoption, expected: Adoption | undefined): Promise<boolean> {
    const condition =
      expected === undefined
        ? absent
        : {
            text: '#atMs = :before AND #by = :by',
            values: { ':before': expected.atMs, ':by': expected.by },
          };
    return (await putItem(this.#table, itemKeys.table(), next, condition)).outcome === 'done';
  }
}
