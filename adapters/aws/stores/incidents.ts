import * as z from 'zod';
import { incident, type Incident } from '../../../core/failover/fencing/incident.ts';
import { nodeId, type NodeId } from '../../../core/safety/ids.ts';
import { absent, putIf, readParsed, type Table } from './items.ts';
import { readModifyWrite, sameVersion, type ConditionalPut } from './read-modify-write.ts';

/** The first two have the form of the home watcher's items, which every function may read. */
const incidentKeys = {
  incident: (machine: string) => `watch##machine#${machine}#home`,
  index: () => 'watch##machines#home',
  request: (id: string) => `approvals##incident#${id}`,
} as const;

const indexEntry = z.object({ machine: nodeId, id: incident.shape.id, openedMs: z.number() });
export type IndexEntry = z.infer<typeof indexEntry>;
const index = z.object({ version: z.number(), open: z.array(indexEntry) });
const requestPointer = z.object({ open: z.string().regex(/^[a-f0-9]{32}$/) });

/** A lost site opens many incidents at once. */
const maxIndexTries = 30;

/** The incidents of lost machines. No key release depends on them. */
export class Incidents {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  /** The machine's latest incident, which may be closed. */
  read(machine: NodeId, signal?: AbortSignal): Promise<Incident | undefined> {
    return readParsed(this.#table, incidentKeys.incident(machine), incident, signal, { machine });
  }

  /** Returns false unless the record directly follows the stored version. */
  write(record: Incident, signal?: AbortSignal): Promise<boolean> {
    const condition = record.version === 1 ? absent : sameVersion({ version: record.version - 1 });
    return putIf(this.#table, incidentKeys.incident(record.machine), record, condition, signal);
  }

  /** Lists the incident first, so that none is ever open without a watcher that will close it. */
  async open(record: Incident, signal?: AbortSignal): Promise<boolean> {
    const { machine, id, openedMs } = record;
    await this.#changeIndex(
      (open) =>
        open.some((entry) => entry.id === id) ? open : [...open, { machine, id, openedMs }],
      signal,
    );
    return this.write(record, signal);
  }

  /** The incidents whose pages are not resolved yet. An entry may outlast its incident. */
  async list(signal?: AbortSignal): Promise<IndexEntry[]> {
    return (await readParsed(this.#table, incidentKeys.index(), index, signal))?.open ?? [];
  }

  unlist(id: string, signal?: AbortSignal): Promise<void> {
    return this.#changeIndex((open) => open.filter((entry) => entry.id !== id), signal);
  }

  /** The id of the latest request that approvers were sent for the whole machine. */
  async readRequestId(id: string, signal?: AbortSignal): Promise<string | undefined> {
    return (await readParsed(this.#table, incidentKeys.request(id), requestPointer, signal))?.open;
  }

  /** Elects the request that is announced. Returns false if another one came first. */
  setRequestId(
    id: string,
    change: { readonly from: string | undefined; readonly to: string },
    signal?: AbortSignal,
  ): Promise<boolean> {
    const unchanged =
      change.from === undefined
        ? absent
        : { text: '#open = :seen', values: { ':seen': change.from } };
    return putIf(this.#table, incidentKeys.request(id), { open: change.to }, unchanged, signal);
  }

  async #changeIndex(
    change: (open: IndexEntry[]) => IndexEntry[],
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const pk = incidentKeys.index();
    const prepare = async (): Promise<ConditionalPut | null> => {
      const stored = await readParsed(this.#table, pk, index, signal);
      const open = change(stored?.open ?? []);
      if (open.length === (stored?.open.length ?? 0)) return null;
      return {
        item: { version: (stored?.version ?? 0) + 1, open },
        condition: sameVersion(stored),
      };
    };
    await readModifyWrite(this.#table, pk, prepare, { signal, maxTries: maxIndexTries });
  }
}
