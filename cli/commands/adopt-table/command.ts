import { chainNotSeen, type Program, type Run } from '../../operations/action.ts';

export const registerAdoptTable = (program: Program, run: Run): void => {
  program
    .command('adopt-table <file>')
    .description('show which nodes use a restored lease table, and allow key releases from it')
    .option(
      '--without <node>',
      'leave out a machine that can never sign again; you must type its id',
    )
    .option('--statement <text>', 'what happened to that machine')
    .option('--yes', 'do not ask for confirmation')
    .option(...chainNotSeen)
    .action(
      run(async (context, file, options) => {
        const { adoptTable } = await import('./adopt-table.ts');
        return adoptTable(context, file, options);
      }),
    );
};
