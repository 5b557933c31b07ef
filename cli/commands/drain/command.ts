import { Option } from 'commander';
import { collect, type Program, type Run } from '../../operations/action.ts';

export const registerDrain = (program: Program, run: Run): void => {
  program
    .command('drain [machine...]')
    .description(
      'move every validator off machines with one approval, and keep validators away until --undo',
    )
    .option('--label <key=value>', 'every machine with this label; may be repeated', collect)
    .option(
      '--to <machine>',
      'the machine that takes over (default: the best standby of each validator)',
    )
    .option('--reason <text>', 'the reason to record', 'drain by hand')
    .option('--dry-run', 'show the plan and change nothing')
    .option(
      '--no-wait',
      'do not wait for the result; exit code 0 then does not mean safe to reboot',
    )
    .addOption(
      new Option(
        '--undo',
        'let the machines take validators again; this moves nothing back',
      ).conflicts(['to', 'dryRun']),
    )
    .option('--yes', 'do not ask for confirmation')
    .action(
      run(async (context, names, options) => {
        const { drain } = await import('./drain.ts');
        return drain(context, names, options);
      }),
    );
};
