import type { Program, RunOffline } from '../program/action.ts';

export const registerEject = (program: Program, runOffline: RunOffline): void => {
  program
    .command('eject [folder]')
    .description(
      'write the stack for `sam deploy`, and the guard, into a folder (default: baton-stack)',
    )
    .option('--force', 'update a folder that eject wrote before; your samconfig.toml stays')
    .action(
      runOffline(async (_output, folder, options) => {
        const { eject } = await import('./eject.ts');
        return eject(folder ?? 'baton-stack', options);
      }),
    );
};
