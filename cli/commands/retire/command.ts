import { adminOptions, type Program, type Run, yes } from '../../operations/action.ts';

export const registerRetire = (program: Program, run: Run): void => {
  program
    .command('retire <validator>')
    .description('stop watching and moving a validator; its lease and its sealed key stay')
    .option('--stop', 'also fence its holder and end its lease, which frees the key for another id')
    .option(
      '--attest <statement>',
      'with --stop, as a second operator, or the only one: state that the holder is off, or that the printed fence command succeeded on it',
    )
    .option(...adminOptions.from)
    .option(...adminOptions.profiles)
    .option(...yes)
    .action(
      run(async (context, validator, options) => {
        const { retire } = await import('./retire.ts');
        return retire(context, validator, options);
      }),
    );
};
