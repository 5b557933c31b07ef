import { readFileSync, statSync } from 'node:fs';
import type { UnitLaunch } from '../../chains/hand-over.ts';
import { listFolder } from '../../guard/hand-over/launch.ts';

/** A unit that runs this command, and reads real files. */
export const makeUnitLaunch = (command: string, fields: Partial<UnitLaunch> = {}): UnitLaunch => ({
  args: command.split(' '),
  configuredArgs: command.split(' '),
  environment: {},
  workingDirectory: '/',
  userHome: null,
  read: (file) =>
    statSync(file, { throwIfNoEntry: false })?.isFile() ? readFileSync(file, 'utf8') : null,
  list: listFolder,
  ...fields,
});
