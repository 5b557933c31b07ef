import { collect, type Program, type Run } from '../operations/action.ts';

export const registerResume = (program: Program, run: Run): void => {
  program
    .command('resume [validator...]')
    .description('end a pause')
    .option(
      '--label <key=value>',
      'resume every validator that has a node with this label; may be repeated',
      collect,
    )
    .option('--all', 'resume every validator')
    .action(
      run(async (context, names, options) => {
        const { resume } = await import('../operations/pause/pause.ts');
        return resume(context, names, options);
      }),
    );
};
