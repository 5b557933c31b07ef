import type { Output } from '../io/output.ts';
import { collect, type Program, type RunOffline } from '../operations/action.ts';
import type { Context } from '../operations/context.ts';
import { stateOption, watchOption } from '../operations/pause/options.ts';

export const registerPause = (
  program: Program,
  runOffline: RunOffline,
  connect: (output: Output) => Promise<Context>,
): void => {
  program
    .command('pause [validator...]')
    .description('suspend failovers, and alerts about missed duties')
    .option(
      '--label <key=value>',
      'pause every validator that has a node with this label; may be repeated',
      collect,
    )
    .option('--all', 'pause every validator')
    .option('--reason <text>', 'the reason to record', 'paused by hand')
    .option('--for <length>', 'how long, such as 15m or 2h, at most 30d (default: until resume)')
    .addOption(watchOption)
    .addOption(stateOption)
    .action(
      runOffline(async (output, names, options) => {
        const { findPauseTarget } = await import('../operations/pause/target.ts');
        const target = await findPauseTarget(output, connect, { ...options, ...program.opts() });
        if ('watches' in target) {
          const { pauseWatches } = await import('../operations/pause/local.ts');
          return pauseWatches({ ...target, output }, names, options);
        }
        const { pause } = await import('../operations/pause/pause.ts');
        return pause(target, names, options);
      }),
    );
};
