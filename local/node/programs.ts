import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { BatonError } from '../../core/errors.ts';
import { formatList } from '../../core/format.ts';

/** The guard and the SSM documents run these, and macOS has neither. */
const programs = ['flock', 'timeout'];

/** @throws BatonError DrillFailed if this machine cannot run a sandbox node. */
export const requireSandboxPrograms = (path = process.env['PATH'] ?? ''): void => {
  const folders = path.split(delimiter);
  const missing = programs.filter(
    (program) => !folders.some((folder) => existsSync(join(folder, program))),
  );
  if (missing.length === 0) return;
  const message = `the simulated nodes need ${formatList(missing)}, which this machine lacks`;
  throw new BatonError('DrillFailed', message, {
    fix: 'Run this on Linux, with util-linux and coreutils. The commands for a real stack need neither.',
  });
};
