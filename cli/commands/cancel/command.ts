import type { Program, Run } from '../../operations/action.ts';

export const registerCancel = (program: Program, run: Run): void => {
  program
    .command('cancel <execution>')
    .description(
      'cancel a planned move that has not started, or the rest of a drain or of switchover --preferred (give its id)',
    )
    .action(
      run(async (context, execution) => {
        const { cancel } = await import('./cancel.ts');
        return cancel(context, execution);
      }),
    );
};
