import type { Program, Run } from '../../operations/action.ts';

export const registerPlan = (program: Program, run: Run): void => {
  program
    .command('plan <file>')
    .description('show what apply would change, and the consequences')
    .option('--prepare', 'show what apply --prepare would change')
    .option('--detailed-exitcode', 'exit with 9 if anything would change')
    .action(
      run(async (context, file, options) => {
        const { plan } = await import('./plan.ts');
        return plan(context, file, options);
      }),
    );
};
