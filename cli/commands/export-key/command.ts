import { type Program, type Run, yes } from '../../operations/action.ts';

export const registerExportKey = (program: Program, run: Run): void => {
  program
    .command('export-key <validator>')
    .description(
      'fence a retired validator, and write its key sealed for another stack of this Region',
    )
    .requiredOption('--to <arn>', 'CustodyKeyArn of that stack')
    .option('--out <file>', 'the output file (default: VALIDATOR.sealed.json)')
    .option(...yes)
    .action(
      run(async (context, validator, options) => {
        const { exportKey } = await import('./export-key.ts');
        return exportKey(context, validator, options);
      }),
    );
};
