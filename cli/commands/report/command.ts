import type { Program, Run } from '../../operations/action.ts';

export const registerReport = (program: Program, run: Run): void => {
  program
    .command('report [validator]')
    .description(
      'compare the recovery times of failovers and drills with an objective and with the previous period',
    )
    .option(
      '--days <number>',
      'the period, at most 365; Step Functions keeps details for 90 days',
      '30',
    )
    .option('--objective <seconds>', 'the target time until a new holder signs', '45')
    .action(
      run(async (context, validator, options) => {
        const { report } = await import('./report.ts');
        return report(context, validator, options);
      }),
    );
};
