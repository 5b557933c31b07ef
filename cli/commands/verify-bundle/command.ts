import type { Program, RunOffline } from '../../operations/action.ts';

export const registerVerifyBundle = (program: Program, runOffline: RunOffline): void => {
  program
    .command('verify-bundle <file>')
    .description('check offline that a bundle is complete and consistent')
    .option('--expect <hash>', 'the last hash that baton bundle printed')
    .action(
      runOffline(async (_output, file, options) => {
        const { verifyBundle } = await import('./verify-bundle.ts');
        return verifyBundle(file, options);
      }),
    );
};
