import type { Program, Run } from '../operations/action.ts';

export const registerFailover = (program: Program, run: Run): void => {
  program
    .command('failover <validator>')
    .description('move the right to sign away from a failed node')
    .option('--to <node>', 'the node that takes over')
    .option('--reason <text>', 'the reason to record', 'failover by hand')
    .option('--no-wait', 'do not wait for the result')
    .action(
      run(async (context, validator, options) => {
        const { failover } = await import('../operations/move/failover.ts');
        return failover(context, validator, { ...options, kind: 'failover' });
      }),
    );
};
