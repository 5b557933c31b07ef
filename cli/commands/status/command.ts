import type { Program, Run } from '../../operations/action.ts';

export const registerStatus = (program: Program, run: Run): void => {
  program
    .command('status [validator]')
    .description('show who may sign, what is broken, and what to do next')
    .option('--all', 'in a large fleet, list healthy validators too')
    .option(
      '--watch',
      'refresh every two seconds; with --json or without a terminal, print only changes',
    )
    .action(
      run(async (context, validator, { watch = false, all = false }) => {
        const { watchStatus } = await import('./watch.ts');
        const { status } = await import('./status.ts');
        return (watch ? watchStatus : status)(context, validator, all);
      }),
    );
};
