import { Option, type CommandUnknownOpts } from 'commander';
import { collect, type Program, type Run } from '../../operations/action.ts';

/** Only `--preferred` takes any number of validators. This runs before the stack is looked up. */
const checkSwitchoverUsage = (command: CommandUnknownOpts): void => {
  const { preferred, label, dryRun } = command.opts();
  if (preferred) return;
  if (label) command.error('--label needs --preferred. To empty machines, use baton drain');
  if (dryRun)
    command.error('--dry-run needs --preferred. For one validator, use baton explain policy');
  if (command.args.length === 0) command.error("missing required argument 'validator'");
  if (command.args.length > 1) {
    command.error('too many arguments: only --preferred moves several validators');
  }
};

export const registerSwitchover = (program: Program, run: Run): void => {
  program
    .command('switchover [validator...]')
    .description('move the right to sign from a healthy node to another')
    .option('--to <node>', 'the node that takes over')
    .addOption(
      new Option(
        '--in-place',
        'give the holder a new term instead, with the current keys and settings',
      ).conflicts(['to', 'at', 'window', 'preferred']),
    )
    .option('--reason <text>', 'the reason to record', 'switchover by hand')
    .option('--no-wait', 'do not wait for the result')
    .option('--at <time>', 'start at HH:MM (UTC) or RFC 3339, at most 24 hours ahead')
    .option('--window <from-to>', 'start as early as possible within HH:MM-HH:MM (UTC)')
    .addOption(
      new Option(
        '--preferred',
        'bring these validators, or all, back to their preferred nodes with one approval',
      ).conflicts(['to', 'at', 'window']),
    )
    .option(
      '--label <key=value>',
      'with --preferred: validators that have a node with this label; may be repeated',
      collect,
    )
    .option('--dry-run', 'with --preferred: show the plan and change nothing')
    .option('--yes', 'with --preferred: do not ask for confirmation')
    .hook('preAction', (command) => checkSwitchoverUsage(command))
    .action(
      run(async (context, names, options) => {
        if (options.preferred) {
          const { returnToPreferred } = await import('./preferred.ts');
          return returnToPreferred(context, names, options);
        }
        const { failover } = await import('../../operations/move/failover.ts');
        return failover(context, names[0] ?? '', { ...options, kind: 'switchover' });
      }),
    );
};
