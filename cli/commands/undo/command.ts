import { chainNotSeen, type Program, type Run, yes } from '../../operations/action.ts';

export const registerUndo = (program: Program, run: Run): void => {
  program
    .command('undo <validator>')
    .description('revert the last apply, or restore a retired validator')
    .option(...yes)
    .option(...chainNotSeen)
    .action(
      run(async (context, validator, options) => {
        const { undo } = await import('./undo.ts');
        return undo(context, validator, options);
      }),
    );
};
