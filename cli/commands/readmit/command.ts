import type { Program, Run } from '../../operations/action.ts';

export const registerReadmit = (program: Program, run: Run): void => {
  program
    .command('readmit <validator> <node>')
    .description('make a fenced node a standby again, if Baton could not do so automatically')
    .option('--reason <text>', 'what you fixed', 'readmitted by hand')
    .action(
      run(async (context, validator, node, options) => {
        const { readmit } = await import('./readmit.ts');
        return readmit(context, validator, node, options);
      }),
    );
};
