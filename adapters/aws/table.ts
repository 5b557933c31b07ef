import { DescribeTableCommand } from '@aws-sdk/client-dynamodb';
import * as z from 'zod';
import {
  adoptCommand,
  getAdoption,
  adoption,
  tableId,
  type Adoption,
  type TableFacts,
} from '../../core/safety/table-identity.ts';
import {
  durationMs,
  elapsedMs,
  utcOf,
  epochMs,
  type Clock,
  type SteadyMs,
} from '../../core/safety/time.ts';
import { absent, keyOf, putItem, readParsed, type Table } from './items.ts';
import { withSignal } from './signal.ts';
import type { LogFailure } from '../../core/errors.ts';

/** Whether the table can be a lock. `unknown`: it could not be asked. */
export interface TableSafety {
  readonly state: 'safe' | 'unsafe' | 'unknown';
  readonly sentence: string;
  /** What to type, where it is not another table that is needed. */
  readonly next?: string;
}

const described = z.object({
  Table: z.object({
    TableName: z.string(),
    TableId: tableId.optional(),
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
type DescribedTable = z.output<typeof described>['Table'];

/** Its answer names no replicas, and none of them was ever strongly consistent. */
const legacyVersion = '2017.11.29';

/**
 * How long an answer is taken for that of now, and how long it stands in when DynamoDB gives none:
 * a restore takes longer.
 */
const freshMs = durationMs(30_000);
const standsInMs = durationMs(120_000);

const lockOf = (found: DescribedTable): TableSafety => {
  const regions = found.Replicas.map(({ RegionName }) => RegionName);
  if (found.MultiRegionConsistency === 'STRONG') {
    return { state: 'safe', sentence: 'The table is strongly consistent over its Regions.' };
  }
  if (regions.length === 0 && found.GlobalTableVersion !== legacyVersion) {
    return { state: 'safe', sentence: 'The table lies in one Region.' };
  }
  const where = regions.length === 0 ? 'other Regions' : regions.join(', ');
  return {
    state: 'unsafe',
    sentence: `The table has copies in ${where} and the last writer wins: it is no lock.`,
  };
};

const factsOf = ({ TableId: id, RestoreSummary: restore }: DescribedTable): TableFacts | null =>
  id === undefined
    ? null
    : {
        id,
        restored: restore
          ? { from: restore.SourceTableArn ?? null, atMs: restore.RestoreDateTime?.getTime() ?? 0 }
          : null,
      };

/** What it was restored from, for people. */
export const restoredText = ({ from, atMs }: NonNullable<TableFacts['restored']>): string =>
  `restored from ${from?.split('/').at(-1) ?? 'a copy'} as it was at ${utcOf(epochMs(atMs))}`;

/**
 * Asks DynamoDB what kind of table it is, and which. In one Region, or strongly consistent over
 * several, a conditional write is judged once; a table whose copies go by last-writer-wins judges
 * it in each Region alone, so that two executions can both win a term.
 */
export class TableCheck {
  readonly #table: Table;
  readonly #clock: Pick<Clock, 'steadyMs'> | undefined;
  readonly #logFailure: LogFailure | undefined;
  #known: { readonly facts: TableFacts; readonly askedMs: SteadyMs } | undefined;

  /** @param clock where it is given, an answer is kept for a short time. */
  constructor(table: Table, clock?: Pick<Clock, 'steadyMs'>, logFailure?: LogFailure) {
    this.#table = table;
    this.#clock = clock;
    this.#logFailure = logFailure;
  }

  async #describe(signal?: AbortSignal): Promise<DescribedTable> {
    const { client, table } = this.#table;
    return described.parse(
      await client.send(new DescribeTableCommand({ TableName: table }), withSignal(signal)),
    ).Table;
  }

  /**
   * Never throws: what cannot be asked is `unknown`. Whoever is about to enrol must take that for a
   * no; whoever only watches a table that was safe when it was enrolled into says so and does not
   * ring, for a role that may not ask would else ring for ever.
   */
  async safety(signal?: AbortSignal): Promise<TableSafety> {
    try {
      const found = await this.#describe(signal);
      const lock = lockOf(found);
      const facts = factsOf(found);
      if (lock.state === 'unsafe' || !facts?.restored) return lock;
      if (getAdoption(facts, await this.adoption(signal))) return lock;
      const sentence = `The table was ${restoredText(facts.restored)}, and nobody has adopted it: nobody is released.`;
      return { state: 'unsafe', sentence, next: adoptCommand };
    } catch (cause) {
      return {
        state: 'unknown',
        sentence: `Nobody knows whether the table is a lock: DescribeTable gave ${(cause as Error).name}.`,
      };
    }
  }

  /**
   * Which table this is, or null when nobody can tell now: then nobody is released. Never throws.
   */
  async identity(signal?: AbortSignal): Promise<TableFacts | null> {
    const askedMs = this.#clock?.steadyMs();
    const ageMs =
      askedMs === undefined || !this.#known ? Infinity : elapsedMs(this.#known.askedMs, askedMs);
    if (this.#known && ageMs < freshMs) return this.#known.facts;
    const facts = await this.#describe(signal).then(factsOf, (error: unknown) => {
      this.#logFailure?.('Could not describe the table.', error);
      return null;
    });
    if (facts === null) return this.#known && ageMs < standsInMs ? this.#known.facts : null;
    if (askedMs !== undefined) this.#known = { facts, askedMs };
    return facts;
  }

  /**
   * What people have stated of a restored table.
   * @throws BatonError LeaseUnreachable or LeaseInvalid.
   */
  adoption(signal?: AbortSignal): Promise<Adoption | undefined> {
    return readParsed(this.#table, keyOf.table(), adoption, signal);
  }

  /** Over what was read and nothing else. False when somebody else has written in between. */
  async adopt(next: Adoption, before: Adoption | undefined): Promise<boolean> {
    const condition =
      before === undefined
        ? absent
        : {
            text: '#atMs = :before AND #by = :by',
            values: { ':before': before.atMs, ':by': before.by },
          };
    return (await putItem(this.#table, keyOf.table(), next, condition)).outcome === 'done';
  }
}
