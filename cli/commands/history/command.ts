import type { Program, Run } from '../../operations/action.ts';

export const registerHistory = (program: Program, run: Run): void => {
  program
    .command('history <validator>')
    .description('list recent failovers with their requester, approvers, result and downtime')
    .option('--last <number>', 'how many failovers to list, at most 50', '5')
    .action(
      run(async (context, validator, options) => {
        const { history } = await import('./history.ts');
        return history(context, validator, options);
      }),
    );
};
