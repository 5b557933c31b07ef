import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { rowNames, type RowName } from './rows.ts';

/** The rows whose last recorded run on the rig has passed. The manual calls only those tested. */

const file = join(import.meta.dirname, 'passed.txt');

export const hasPassed = (row: RowName): boolean =>
  readFileSync(file, 'utf8').split('\n').includes(row);

export const recordResult = (row: RowName, isPassed: boolean): void => {
  const passed = rowNames.filter((name) => (name === row ? isPassed : hasPassed(name)));
  writeFileSync(file, passed.map((name) => `${name}\n`).join(''));
};
