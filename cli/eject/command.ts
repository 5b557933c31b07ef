import type { Command } from 'commander';
import { flag, type RunHere } from '../program/action.ts';

export const registerEject = (program: Command, runHere: RunHere): void => {
  const ejecting = program
    .command('eject [folder]')
    .description(
      'write the stack for `sam deploy`, and the guard, into a folder (default: baton-stack)',
    )
    .option('--force', 'update a folder that eject wrote before; your samconfig.toml stays');
  ejecting.action(
    runHere(async (_output, folder = 'baton-stack') => {
      const { eject } = await import('./eject.ts');
      return eject(folder, { force: flag(ejecting, 'force') });
    }),
  );
};
