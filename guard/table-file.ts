import { join } from 'node:path';
import { realDisk, type Disk } from '../chains/watermark-file.ts';
import type { TableFacts } from '../core/safety/table-identity.ts';
import { replaceDurably } from '../runtime/durable.ts';

/**
 * Which table this node rests on: asked of DynamoDB once for each guard that starts, and kept on
 * the disk for the next one.
 */

export interface HomeTable {
  /**
   * What stands in this table of this node may be over since: its disk has not rested here before.
   */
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

const keptIn = (file: string, disk: Disk): string | null => {
  try {
    return disk.readFileSync(file, 'utf8').trim();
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
  /** Writes it where those who release look. */
  readonly tell: (id: string) => Promise<void>;
  readonly say: (sentence: string) => void;
  readonly disk?: Disk;
}): Promise<HomeTable> => {
  const { stateDir, say, tell, disk = realDisk } = of;
  const facts = await of.identity();
  if (facts === null) {
    say(
      'DynamoDB does not tell which table this is: the guard works on, and does not say where it rests.',
    );
    return nowhere;
  }
  const file = fileOf(stateDir);
  const { id, restored } = facts;
  let kept = keptIn(file, disk);
  // A disk that names none is that of an earlier build, or a new one: what it was given in a
  // restored table may have been given before the copy.
  const moved = kept === null ? restored !== null : kept !== id;
  if (moved) {
    say(
      `This guard rests on table ${id}; the one before it on this disk rested on ${kept ?? 'a table that it did not keep'}.`,
    );
  }
  const keep = (): void => {
    if (kept === id) return;
    try {
      replaceDurably({ file, temporary: `${file}.tmp`, text: `${id}\n`, what: 'the table' }, disk);
      kept = id;
    } catch {
      // A disk that takes nothing: the next guard gives up its term once more.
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
        // Until it is said nobody is released in a restored table: the next report says it again.
        told = false;
      }
    },
  };
};
