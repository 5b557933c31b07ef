import type { Output } from '../io/output.ts';
import { collect, type Program, type RunOffline } from '../operations/action.ts';
import type { Context } from '../operations/context.ts';
import { stateOption, watchOption } from '../operations/pause/options.ts';

export const registerResume = (
  program: Program,
  runOffline: RunOffline,
  connect: (output: Output) => Promise<Context>,
): void => {
  program
    .command('resume [validator...]')
    .description('end a pause')
    .option(
      '--label <key=value>',
      'resume every validator that has a node with this label; may be repeated',
      collect,
    )
    .option('--all', 'resume every validator')
    .addOption(watchOption)
    .addOption(stateOption)
    .action(
      runOffline(async (output, names, options) => {
        const { findPauseTarget } = await import('../operations/pause/target.ts');
        const target = await findPauseTarget(output, connect, { ...options, ...program.opts() });
        if ('watches' in target) {
          const { resumeWatches } = await import('../operations/pause/local.ts');
          return resumeWatches({ ...target, output }, names, options);
        }
        const { resume } = await import('../operations/pause/pause.ts');
        return resume(target, names, options);
      }),
    );
};
