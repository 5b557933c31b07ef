import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../../adapters/os/installation.ts';

const composeVersion = '5.5.1';

/** Debian 12 has only Compose 1, which eth-docker does not support. */
export const installCompose = (): string => {
  const folder = join(root, '.cache', 'clients', `compose-${composeVersion}`);
  const program = join(folder, 'bin', 'docker-compose');
  const args = ['-y', '-p', folder, '-c', 'conda-forge', `docker-compose=${composeVersion}`];
  if (!existsSync(program)) execFileSync('micromamba', ['create', ...args]);
  return program;
};
