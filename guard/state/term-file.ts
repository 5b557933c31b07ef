import { join } from 'node:path';
import { realDisk, type Disk } from '../../chains/shared/signer/watermark-file.ts';
import { BatonError } from '../../core/errors.ts';
import type { Term } from '../../core/safety/ids.ts';
import { replaceDurably } from '../../adapters/os/durable.ts';

/**
 * The highest term seen on this node. The SSM documents `fence` and `rejoin` share this file, and
 * use it to refuse a delayed command from an older term.
 */

const linePattern = /^([1-9]\d{0,15}) (?:fenced|rejoined|held)$/m;

const getTermFile = (stateDir: string): string => join(stateDir, 'term');

const readTermFile = (file: string, disk: Disk): number => {
  try {
    return Number(linePattern.exec(disk.readFileSync(file, 'utf8'))?.[1] ?? 0);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return 0;
    throw cause;
  }
};

/**
 * The highest term that this disk has seen, in any table. Returns 0 if the file cannot be read, in
 * which case `persistTerm` throws.
 */
export const readHighestTerm = (stateDir: string, disk: Disk = realDisk): number => {
  try {
    return readTermFile(getTermFile(stateDir), disk);
  } catch {
    return 0;
  }
};

/**
 * Durably records that this node holds the term. If it throws, nothing may be signed.
 * @throws BatonError GuardRefused if a command has seen a newer term on this node, or the file
 * system's error.
 */
export const persistTerm = (stateDir: string, term: Term, disk: Disk = realDisk): void => {
  const file = getTermFile(stateDir);
  const highestTermSeen = readTermFile(file, disk);
  if (highestTermSeen > term) {
    throw new BatonError(
      'GuardRefused',
      `a command has seen term ${highestTermSeen} on this node, and the lease names term ${term}`,
      {
        fix: 'Was the table, or this lease, restored from a backup? Follow docs/runbooks/TableUnsafe.md.',
      },
    );
  }
  replaceDurably(
    { file, temporary: `${file}.guard`, text: `${term} held\n`, description: 'the term' },
    disk,
  );
};
