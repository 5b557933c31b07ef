import type { Program, Run } from '../../operations/action.ts';

export const registerBreaker = (program: Program, run: Run): void => {
  program
    .command('breaker')
    .description('show what blocks failovers: a fleet freeze, a manual stop or an hourly limit')
    .option('--trip', 'stop all failovers, including running ones, until --clear')
    .option(
      '--clear <number>',
      'close the breaker; give the number of the newest suspicion or stop, after investigating all of them',
    )
    .option('--lift <validator>', 'lift the hourly limit of this validator’s chain for one hour')
    .option('--lift-fleet', 'lift the hourly limit of the whole fleet for one hour')
    .option(
      '--reason <text>',
      'the reason to record; required with --clear, --lift and --lift-fleet',
    )
    .action(
      run(async (context, options) => {
        const { breaker } = await import('./breaker.ts');
        return breaker(context, options);
      }),
    );
};
