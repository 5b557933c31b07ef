import type { Endpoint } from '../../shared/rpc/round-cache.ts';

/**
 * Merges the queries that the validators of a chain make at the same moment. They all wait for the
 * same shared responses, so they reach each query in the same turn of the microtask queue. One that
 * comes later starts another batch.
 */

interface Batch<Id, Row> {
  readonly ids: Set<Id>;
  readonly rows: Promise<Row[]>;
}

const maxIdsPerRequest = 1_000;

/** Runs `load` on one slice after the other. */
export const loadInChunks = async <Id, Row>(
  ids: readonly Id[],
  size: number,
  load: (chunk: readonly Id[]) => Promise<readonly Row[]>,
): Promise<Row[]> => {
  const rows: Row[] = [];
  for (let start = 0; start < ids.length; start += size) {
    rows.push(...(await load(ids.slice(start, start + size))));
  }
  return rows;
};

/**
 * @param query.load never receives an empty list, for which a node would return every validator.
 * @returns only the rows of the caller's ids.
 */
export const loadBatched = async <Id, Row>(
  endpoint: Endpoint,
  query: {
    readonly name: string;
    readonly ids: readonly Id[];
    readonly load: (ids: readonly Id[]) => Promise<readonly Row[]>;
    readonly getId: (row: Row) => Id;
  },
): Promise<Row[]> => {
  const queue = await endpoint.cache.once<{ open?: Batch<Id, Row> }>(
    `batch ${query.name}`,
    async () => ({}),
  );
  if (queue.open === undefined) {
    const ids = new Set<Id>();
    const rows = Promise.resolve().then(() => {
      delete queue.open;
      return loadInChunks([...ids], maxIdsPerRequest, query.load);
    });
    queue.open = { ids, rows };
  }
  const { ids, rows } = queue.open;
  for (const id of query.ids) ids.add(id);
  const own = new Set(query.ids);
  return (await rows).filter((row) => own.has(query.getId(row)));
};
