import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { replaceDurably } from '../../adapters/os/durable.ts';
import { readHighestTerm } from './term-file.ts';

/**
 * The file `was-member`: this node has had the key of an active-active validator. Like the term of
 * a lease, it shows that there was an enrolment, even if the table has lost it.
 */

const toFile = (stateDir: string): string => join(stateDir, 'was-member');

export const wasMember = (stateDir: string): boolean => existsSync(toFile(stateDir));

/** Whether this disk shows that the validator is protected, with either custody. */
export const hasSeenEnrolment = (stateDir: string): boolean =>
  readHighestTerm(stateDir) > 0 || wasMember(stateDir);

/** Call it before the key is opened. */
export const recordMembership = (stateDir: string): void => {
  if (wasMember(stateDir)) return;
  const file = toFile(stateDir);
  replaceDurably({ file, temporary: `${file}.tmp`, text: '', description: 'the membership' });
};
