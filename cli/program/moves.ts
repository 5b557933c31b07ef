import type { Command } from 'commander';
import { flag, option, type Run } from './action.ts';

/** Commands that move the right to sign. */

const registerRecover = (program: Command, run: Run): void => {
  const recovering = program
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
    .option('--wait', 'wait up to ten minutes for the node, then follow the failover');
  recovering.action(
    run(async (context, name) => {
      const { recover } = await import('../commands/recover.ts');
      const id = option(recovering, 'id');
      const principal = option(recovering, 'principal');
      return recover(context, name ?? '', {
        to: option(recovering, 'to') ?? '',
        reason: option(recovering, 'reason') ?? '',
        file: option(recovering, 'file') ?? '',
        power: flag(recovering, 'power'),
        yes: flag(recovering, 'yes'),
        wait: flag(recovering, 'wait'),
        ...(id === undefined ? {} : { id }),
        ...(principal === undefined ? {} : { principal }),
      });
    }),
  );
};

export const registerMoves = (program: Command, run: Run): void => {
  for (const kind of ['failover', 'switchover'] as const) {
    const moving = program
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
      moving
        .option('--at <time>', 'start at HH:MM (UTC) or RFC 3339, at most 24 hours ahead')
        .option('--window <from-to>', 'start as early as possible within HH:MM-HH:MM (UTC)');
    }
    moving.action(
      run(async (context, name) => {
        const { failover } = await import('../commands/failover.ts');
        const to = option(moving, 'to');
        const at = option(moving, 'at');
        const window = option(moving, 'window');
        return failover(context, name ?? '', {
          kind,
          reason: option(moving, 'reason') ?? kind,
          wait: flag(moving, 'wait'),
          ...(to === undefined ? {} : { to }),
          ...(at === undefined ? {} : { at }),
          ...(window === undefined ? {} : { window }),
        });
      }),
    );
  }
  registerRecover(program, run);
  const lowering = program
    .command('lower-floor <validator>')
    .description(
      'lower the holder’s floor when a halted chain needs a vote below it; a second person must approve',
    )
    .option(
      '--reason <text>',
      'what happened to the previous holder',
      'the chain waits for this validator',
    )
    .option('--yes', 'do not ask for confirmation')
    .option('--no-wait', 'do not wait for the result');
  lowering.action(
    run(async (context, name) => {
      const { lowerFloor } = await import('../commands/lower-floor.ts');
      return lowerFloor(context, name ?? '', {
        reason: option(lowering, 'reason') ?? '',
        yes: flag(lowering, 'yes'),
        wait: flag(lowering, 'wait'),
      });
    }),
  );
  program
    .command('cancel <execution>')
    .description('cancel a planned move that has not started')
    .action(
      run(async (context, execution) => {
        const { cancel } = await import('../commands/planned.ts');
        return cancel(context, execution ?? '');
      }),
    );
  const readmitting = program
    .command('readmit <validator> <node>')
    .description('make a fenced node a standby again, if Baton could not do so automatically')
    .option('--reason <text>', 'what you fixed', 'readmitted by hand');
  readmitting.action(
    run(async (context, name, node) => {
      const { readmit } = await import('../commands/readmit.ts');
      return readmit(context, name ?? '', node ?? '', {
        reason: option(readmitting, 'reason') ?? '',
      });
    }),
  );
};
