import { collect, type Program, type Run } from '../operations/action.ts';

export const registerPause = (program: Program, run: Run): void => {
  program
    .command('pause [validator...]')
    .description('suspend failovers of validators')
    .option(
      '--label <key=value>',
      'pause every validator that has a node with this label; may be repeated',
      collect,
    )
    .option('--all', 'pause every validator')
    .option('--reason <text>', 'the reason to record', 'paused by hand')
    .option('--for <length>', 'how long, such as 15m or 2h, at most 30d (default: until resume)')
    .action(
      run(async (context, names, options) => {
        const { pause } = await import('../operations/pause/pause.ts');
        return pause(context, names, options);
      }),
    );
};
