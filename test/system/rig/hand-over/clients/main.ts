import { basename } from 'node:path';
import { agave } from './agave.ts';
import { cosmovisor } from './cosmovisor.ts';
import { neard } from './neard.ts';
import { polkadot } from './polkadot.ts';
import { teku } from './teku.ts';

/**
 * All fake clients in one executable, which acts by the name that it is installed under. Its
 * process therefore has the real program's command line, without an interpreter in front.
 */

const programs: Readonly<Record<string, (args: string[]) => Promise<void>>> = {
  'agave-validator': agave,
  cosmovisor,
  java: (args) => teku(args.slice(args.indexOf('tech.pegasys.teku.Teku') + 1)),
  neard,
  polkadot,
};

programs[basename(process.execPath)]?.(process.argv.slice(2)).catch((error: unknown) => {
  console.error(String(error));
  process.exit(1);
});
