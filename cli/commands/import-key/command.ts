import type { Program, Run } from '../../operations/action.ts';

export const registerImportKey = (program: Program, run: Run): void => {
  program
    .command('import-key <file>')
    .description('store a key that export-key has sealed for this stack')
    .action(
      run(async (context, file) => (await import('./import-key.ts')).importKey(context, file)),
    );
};
