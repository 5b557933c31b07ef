import type { Program, Run } from '../operations/action.ts';

export const registerLowerFloor = (program: Program, run: Run): void => {
  program
    .command('lower-floor <validator>')
    .description(
      'lower the holder’s watermark when a halted chain needs a vote below it; this always needs approval',
    )
    .option(
      '--reason <text>',
      'what happened to the previous holder',
      'the chain waits for this validator',
    )
    .option('--yes', 'do not ask for confirmation')
    .option('--no-wait', 'do not wait for the result')
    .action(
      run(async (context, validator, options) => {
        const { lowerFloor } = await import('../operations/move/lower-floor.ts');
        return lowerFloor(context, validator, options);
      }),
    );
};
