import { chainNotSeen, type Program, type Run, yes } from '../../operations/action.ts';

export const registerUndo = (program: Program, run: Run): void => {
  program
    .command('undo <validator>')
    .description('revert the last apply, or restore a retired validator')
    .option(...yes)
    .option(...chainNotSeen)
    .option('--attest <statement>', 'for a key that returns: state why no other copy can sign')
    .option(
      '--accept-floor <height>',
      'accept a watermark far above the chain head; give the height that undo reported',
    )
    .action(
      run(async (context, validator, options) => {
        const { undo } = await import('./undo.ts');
        return undo(context, validator, options);
      }),
    );
};
