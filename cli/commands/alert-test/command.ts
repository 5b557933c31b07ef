import type { Program, Run } from '../../operations/action.ts';

export const registerAlertTest = (program: Program, run: Run): void => {
  program
    .command('alert-test')
    .description('send a test alert, or acknowledge one')
    .option('--ack <code>', 'acknowledge the test with the code from its message')
    .option('--wait', 'wait for the result of each relay destination')
    .option('--status', 'show the result of the latest test without sending one')
    .action(
      run(async (context, options) => {
        const { alertTest } = await import('./alert-test.ts');
        return alertTest(context, options);
      }),
    );
};
