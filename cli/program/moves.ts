import { Option, type CommandUnknownOpts } from 'commander';
import { collect, type Program, type Run } from '../operations/action.ts';

/** Commands that move the right to sign. */

const registerRecover = (program: Program, run: Run): void => {
  program
    .command('recover <validator>')
    .description(
      'replace a lost machine that had no standby; this needs the same proof as a failover',
    )
    .requiredOption('--to <node>', 'name of the new node')
    .option('--reason <text>', 'the reason to record', 'the machine is lost')
    .option('--file <file>', 'the file to add the node to', 'validators.yaml')
    .option('--id <id>', 'to add the node: its id, i-… or mi-…')
    .option('--principal <arn>', 'to add the node: its own IAM role or role session')
    .option('--power', 'to add the node: let EC2 power it off as a fence')
    .option('--yes', 'do not ask for confirmation')
    .option('--wait', 'wait up to ten minutes for the node, then follow the failover')
    .action(
      run(async (context, validator, options) => {
        const { recover } = await import('../operations/recover/recover.ts');
        return recover(context, validator, options);
      }),
    );
};

const registerFailover = (program: Program, run: Run): void => {
  program
    .command('failover <validator>')
    .description('move the right to sign away from a failed node')
    .option('--to <node>', 'the node that takes over')
    .option('--reason <text>', 'the reason to record', 'failover by hand')
    .option('--no-wait', 'do not wait for the result')
    .action(
      run(async (context, validator, options) => {
        const { failover } = await import('../operations/move/failover.ts');
        return failover(context, validator, { ...options, kind: 'failover' });
      }),
    );
};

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

const registerSwitchover = (program: Program, run: Run): void => {
  program
    .command('switchover [validator...]')
    .description('move the right to sign from a healthy node to another')
    .option('--to <node>', 'the node that takes over')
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
          const { returnToPreferred } = await import('../commands/switchover/preferred.ts');
          return returnToPreferred(context, names, options);
        }
        const { failover } = await import('../operations/move/failover.ts');
        return failover(context, names[0] ?? '', { ...options, kind: 'switchover' });
      }),
    );
};

const registerDrain = (program: Program, run: Run): void => {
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
        const { drain } = await import('../commands/drain/drain.ts');
        return drain(context, names, options);
      }),
    );
};

export const registerMoves = (program: Program, run: Run): void => {
  registerFailover(program, run);
  registerSwitchover(program, run);
  registerDrain(program, run);
  registerRecover(program, run);
  program
    .command('lower-floor <validator>')
    .description(
      'lower the holder’s watermark when a halted chain needs a vote below it; this always needs approval',
    )
    .option(
      '--reason <text>',
      'what happened to the previous holder',
      'the chain waits for this validator',
    )
    .option('--yes', 'do not ask for confirmation')
    .option('--no-wait', 'do not wait for the result')
    .action(
      run(async (context, validator, options) => {
        const { lowerFloor } = await import('../operations/move/lower-floor.ts');
        return lowerFloor(context, validator, options);
      }),
    );
  program
    .command('cancel <execution>')
    .description(
      'cancel a planned move that has not started, or the rest of a drain or of switchover --preferred (give its id)',
    )
    .action(
      run(async (context, execution) => {
        const { cancel } = await import('../commands/cancel/cancel.ts');
        return cancel(context, execution);
      }),
    );
  program
    .command('readmit <validator> <node>')
    .description('make a fenced node a standby again, if Baton could not do so automatically')
    .option('--reason <text>', 'what you fixed', 'readmitted by hand')
    .action(
      run(async (context, validator, node, options) => {
        const { readmit } = await import('../commands/readmit/readmit.ts');
        return readmit(context, validator, node, options);
      }),
    );
};
