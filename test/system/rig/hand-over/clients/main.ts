import { basename } from 'node:path';

/**
 * All fake clients in one executable, which acts by the name that it is installed under. Its
 * process therefore has the real program's command line, without an interpreter in front.
 */

// Each is loaded on demand, because the guard's admin commands have short timeouts.
const programs: Readonly<Record<string, (args: string[]) => Promise<void>>> = {
  'agave-validator': async (args) => (await import('./agave.ts')).agave(args),
  cosmovisor: async (args) => (await import('./cosmovisor.ts')).cosmovisor(args),
  java: async (args) =>
    (await import('./teku.ts')).teku(args.slice(args.indexOf('tech.pegasys.teku.Teku') + 1)),
  neard: async (args) => (await import('./neard.ts')).neard(args),
  polkadot: async (args) => (await import('./polkadot.ts')).polkadot(args),
};

programs[basename(process.execPath)]?.(process.argv.slice(2)).catch((error: unknown) => {
  console.error(String(error));
  process.exit(1);
});
