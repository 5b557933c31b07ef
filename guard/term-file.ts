import { join } from 'node:path';
import { realDisk, type Disk } from '../chains/watermark-file.ts';
import { BatonError } from '../core/errors.ts';
import type { Term } from '../core/safety/ids.ts';
import { replaceDurably } from '../adapters/os/durable.ts';

/**
 * The highest term seen on this node, as the documents `fence` and `rejoin` keep it: what comes
 * late from an older term is refused by it.
 */

const known = /^([1-9]\d{0,15}) (?:fenced|rejoined|held)$/m;

const fileOf = (stateDir: string): string => join(stateDir, 'term');

const seenIn = (file: string, disk: Disk): number => {
  try {
    return Number(known.exec(disk.readFileSync(file, 'utf8'))?.[1] ?? 0);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return 0;
    throw cause;
  }
};

/**
 * The highest term that this disk has seen, in whatever table; 0 when it cannot be read, which
 * `keepTerm` refuses.
 */
export const termSeen = (stateDir: string, disk: Disk = realDisk): number => {
  try {
    return seenIn(fileOf(stateDir), disk);
  } catch {
    return 0;
  }
};

/**
 * Durable when it returns.
 * @throws BatonError GuardRefused when a command has seen a newer term here, or what the disk says:
 * then nothing may be signed.
 */
export const keepTerm = (stateDir: string, term: Term, disk: Disk = realDisk): void => {
  const file = fileOf(stateDir);
  const seen = seenIn(file, disk);
  if (seen > term) {
    throw new BatonError(
      'GuardRefused',
      `a command has seen term ${seen} on this node, and the lease names term ${term}`,
      {
        fix: 'Was the table, or this lease, restored from a backup? Follow docs/runbooks/TableUnsafe.md.',
      },
    );
  }
  replaceDurably(
    { file, temporary: `${file}.guard`, text: `${term} held\n`, what: 'the term' },
    disk,
  );
};
