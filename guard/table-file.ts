import { join } from 'node:path';
import { realDisk, type Disk } from '../chains/watermark-file.ts';
import type { TableFacts } from '../core/safety/table-identity.ts';
import { replaceDurably } from '../adapters/os/durable.ts';

/**
 * Which table this node rests on: asked of DynamoDB once for each guard that starts, and kept on
 * the disk for the next one.
 */

export interface HomeTable {
  /** This disk last used another table, so what this one says of the node may be out of date. */
  readonly moved: boolean;
  /**
   * After a report was acknowledged: says in the table that this guard rests there, and the next
   * guard of this disk goes on there. Once.
   */
  settle(): Promise<void>;
}

const nowhere: HomeTable = { moved: false, settle: async () => undefined };

/** Beside `writer.json`, which earlier guards read strictly. */
const fileOf = (stateDir: string): string => join(stateDir, 'table');

/** The table that the previous guard on this disk used, if it recorded one. */
export const readLastTable = (stateDir: string, disk: Disk): string | null => {
  try {
    return disk.readFileSync(fileOf(stateDir), 'utf8').trim();
  } catch {
    return null;
  }
};

/**
 * @param of.identity DynamoDB's answer, or null.
 * @param of.say told when it is another table than in the life before.
 */
export const homeOf = async (of: {
  readonly stateDir: string;
  readonly identity: () => Promise<TableFacts | null>;
  /** Writes the table's id into the item that ReleaseKey reads. */
  readonly tell: (id: string) => Promise<void>;
  readonly say: (sentence: string) => void;
  readonly disk?: Disk;
}): Promise<HomeTable> => {
  const { stateDir, say, tell, disk = realDisk } = of;
  const facts = await of.identity();
  if (facts === null) {
    say(
      'DynamoDB did not report the id of the table. The guard keeps working, but cannot report which table it uses.',
    );
    return nowhere;
  }
  const file = fileOf(stateDir);
  const { id, restored } = facts;
  let kept = readLastTable(stateDir, disk);
  // A new disk, or one of an earlier build, names no table. In a restored table it counts as moved.
  const moved = kept === null ? restored !== null : kept !== id;
  if (moved) {
    say(
      `This guard uses table ${id}; the previous guard on this disk used ${kept ?? 'a table that it did not record'}.`,
    );
  }
  const keep = (): void => {
    if (kept === id) return;
    try {
      replaceDurably({ file, temporary: `${file}.tmp`, text: `${id}\n`, what: 'the table' }, disk);
      kept = id;
    } catch {
      // If the disk refuses the write, the next guard gives up its term again, which is safe.
    }
  };
  let told = false;
  return {
    moved,
    settle: async () => {
      keep();
      if (told) return;
      told = true;
      try {
        await tell(id);
      } catch {
        // A restored table releases nobody until this write succeeds. The next report tries again.
        told = false;
      }
    },
  };
};
