import type { Program, Run } from './action.ts';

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
        const { recover } = await import('../recover/recover.ts');
        return recover(context, validator, options);
      }),
    );
};

export const registerMoves = (program: Program, run: Run): void => {
  for (const kind of ['failover', 'switchover'] as const) {
    const command = program
      .command(`${kind} <validator>`)
      .description(
        kind === 'failover'
          ? 'move the right to sign away from a failed node'
          : 'move the right to sign from a healthy node to another',
      )
      .option('--to <node>', 'the node that takes over')
      .option('--reason <text>', 'the reason to record', `${kind} by hand`)
      .option('--no-wait', 'do not wait for the result');
    if (kind === 'switchover') {
      command
        .option('--at <time>', 'start at HH:MM (UTC) or RFC 3339, at most 24 hours ahead')
        .option('--window <from-to>', 'start as early as possible within HH:MM-HH:MM (UTC)');
    }
    command.action(
      run(async (context, validator, options) => {
        const { failover } = await import('../failover/failover.ts');
        return failover(context, validator, { ...options, kind });
      }),
    );
  }
  registerRecover(program, run);
  program
    .command('lower-floor <validator>')
    .description(
      'lower the holder’s floor when a halted chain needs a vote below it; it always needs approval',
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
        const { lowerFloor } = await import('../lower-floor.ts');
        return lowerFloor(context, validator, options);
      }),
    );
  program
    .command('cancel <execution>')
    .description('cancel a planned move that has not started')
    .action(
      run(async (context, execution) => {
        const { cancel } = await import('../cancel.ts');
        return cancel(context, execution);
      }),
    );
  program
    .command('readmit <validator> <node>')
    .description('make a fenced node a standby again, if Baton could not do so automatically')
    .option('--reason <text>', 'what you fixed', 'readmitted by hand')
    .action(
      run(async (context, validator, node, options) => {
        const { readmit } = await import('../readmit.ts');
        return readmit(context, validator, node, options);
      }),
    );
};
