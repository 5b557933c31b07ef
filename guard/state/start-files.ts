import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { replaceDurably } from '../../adapters/os/durable.ts';
import { logFailure } from '../../adapters/os/failure-log.ts';
import type { LinkFiles } from '../../chains/interface/node/layout.ts';

/** What the guard tells guard/systemd/before-start.sh. */

/** Exists from the time when a CometBFT node first named its guard until its hand-back. */
const toLinkFile = (stateDir: string): string => join(stateDir, 'signer-link');

export const isLinkRecorded = (stateDir: string): boolean => existsSync(toLinkFile(stateDir));

export const recordLink = (stateDir: string, files: LinkFiles): void => {
  const file = toLinkFile(stateDir);
  const text = `${files.publicKey}\n${files.configFile}\n${files.keyFile}\n`;
  if (existsSync(file) && readFileSync(file, 'utf8') === text) return;
  replaceDurably({ file, temporary: `${file}.tmp`, text, description: file });
};

export const forgetLink = (stateDir: string): void => rmSync(toLinkFile(stateDir), { force: true });

/** Exempts one start in the next few seconds from the script's check. */
export const recordCheckedStart = (successionFolder: string): void => {
  try {
    writeFileSync(join(successionFolder, 'start-checked'), '');
  } catch (error) {
    logFailure('Recording a checked start', error);
  }
};
