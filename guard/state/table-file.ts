import { join } from 'node:path';
import { realDisk, type Disk } from '../../chains/shared/signer/watermark-file.ts';
import type { TableFacts } from '../../core/safety/table-identity.ts';
import { replaceDurably } from '../../adapters/os/durable.ts';
import { logFailure } from '../../adapters/os/failure-log.ts';

/**
 * Which table this node uses. Each guard queries DynamoDB once at start, and records the result on
 * disk for the next guard.
 */

export interface HomeTable {
  /**
   * True if this disk last used another table, so this table's view of the node may be out of date.
   */
  readonly moved: boolean;
  /**
   * Call this after a report was acknowledged. It records on disk and in the table that this guard
   * uses this table. Each is written once.
   */
  commit(): Promise<void>;
}

const unidentifiedTable: HomeTable = { moved: false, commit: async () => undefined };

/** Separate from `writer.json`, which earlier guards parse strictly. */
const getTableFile = (stateDir: string): string => join(stateDir, 'table');

/** The table that the previous guard on this disk used, or null if there is no readable record. */
export const readLastTable = (stateDir: string, disk: Disk): string | null => {
  try {
    return disk.readFileSync(getTableFile(stateDir), 'utf8').trim();
  } catch {
    return null;
  }
};

/**
 * @param options `identity` resolves with null if DynamoDB does not respond. `log` is called if the
 * table differs from the previous run's.
 */
export const identifyHomeTable = async (options: {
  readonly stateDir: string;
  readonly identity: () => Promise<TableFacts | null>;
  /** Writes the table's id into the item that ReleaseKey reads. */
  readonly publishClaim: (id: string) => Promise<void>;
  readonly log: (message: string) => void;
  readonly disk?: Disk;
}): Promise<HomeTable> => {
  const { stateDir, log, publishClaim, disk = realDisk } = options;
  const facts = await options.identity();
  if (facts === null) {
    log(
      'DynamoDB did not report the id of the table. The guard keeps working, but cannot report which table it uses.',
    );
    return unidentifiedTable;
  }
  const file = getTableFile(stateDir);
  const { id, restored } = facts;
  let recorded = readLastTable(stateDir, disk);
  // A new disk, or one of an earlier build, names no table. In a restored table it counts as moved.
  const moved = recorded === null ? restored !== null : recorded !== id;
  if (moved) {
    log(
      `This guard uses table ${id}; the previous guard on this disk used ${recorded ?? 'a table that it did not record'}.`,
    );
  }
  const record = (): void => {
    if (recorded === id) return;
    try {
      replaceDurably(
        { file, temporary: `${file}.tmp`, text: `${id}\n`, description: 'the table' },
        disk,
      );
      recorded = id;
    } catch (error) {
      // If the disk refuses the write, the next guard gives up its term again, which is safe.
      logFailure(`Writing ${file}`, error);
    }
  };
  let published = false;
  return {
    moved,
    commit: async () => {
      record();
      if (published) return;
      published = true;
      try {
        await publishClaim(id);
      } catch (error) {
        logFailure('Publishing which table this guard uses', error);
        // A restored table releases no key until this write succeeds. The next report tries again.
        published = false;
      }
    },
  };
};
