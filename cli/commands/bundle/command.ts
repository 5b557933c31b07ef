import type { Program, Run } from '../../operations/action.ts';

export const registerBundle = (program: Program, run: Run): void => {
  program
    .command('bundle <execution>')
    .description('save all records of one execution in a hash-chained file')
    .option('--out <file>', 'the output file (default: EXECUTION.bundle.jsonl)')
    .option('--force', 'overwrite an existing file')
    .action(
      run(async (context, execution, options) => {
        const { bundle } = await import('./bundle.ts');
        return bundle(context, execution, options);
      }),
    );
};
