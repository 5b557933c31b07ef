import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import type { Machine } from './machine.ts';

/** A second signer for the controls: the former standby runs a copy of the holder's client. */

export const findOther = (holder: Machine, machines: readonly Machine[]): Machine =>
  machines.find((machine) => machine !== holder) ?? assert.fail('the row has only one machine');

/** @param paths what the client reads its keys and settings from. */
export const copyFiles = (from: Machine, to: Machine, paths: readonly string[]): void => {
  const sources = paths.map((path) => `.${path}`);
  execFileSync('cp', ['-a', '--parents', ...sources, to.root], { cwd: from.root });
};

/** The unit has a name of its own, because Baton has masked the standby's. */
export const startTwin = (machine: Machine, unit: string): Promise<string> => {
  machine.write('/etc/systemd/system/twin.service', unit);
  return machine.type('systemctl start --no-block twin');
};
