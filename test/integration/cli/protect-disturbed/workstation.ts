import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { sha256Hex } from '../../../../adapters/aws/deployment/install-bucket.ts';
import { root, version } from '../../../../adapters/os/installation.ts';
import { tempDirForTest } from '../../../support/temp-dir.ts';

/** The operator's folder. */

const vantages = [
  { name: 'east', url: 'https://east.example' },
  { name: 'west', url: 'https://west.example' },
];

export const writeWatched = (file: string, id: string, publicKey: string): void => {
  const chain = { kind: 'cometbft', chainId: 'hub', publicKey };
  writeFileSync(file, stringify({ version: 1, validators: [{ id, chain, vantages }] }));
};

/** As `baton eject` leaves it, but without the bundles, which no modelled machine runs. */
export const createEjectedFolder = (): string => {
  const folder = tempDirForTest('protect-');
  const copied = {
    templates: 'templates',
    documents: 'documents',
    'node-sums.txt': 'build/node-sums.txt',
    'discover.sh': 'scripts/discover.sh',
  };
  for (const [name, source] of Object.entries(copied)) {
    cpSync(join(root, 'infra', source), join(folder, name), { recursive: true });
  }
  mkdirSync(join(folder, 'guard'));
  writeFileSync(join(folder, 'guard/VERSION'), `version=${version()}\n`);
  writeFileSync(join(folder, 'guard/guard.mjs'), '');
  writeFileSync(join(folder, 'guard/SHA256SUMS'), `${sha256Hex('')}  guard.mjs\n`);
  return folder;
};
