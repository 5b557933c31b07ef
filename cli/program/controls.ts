import type { Command } from 'commander';
import { flag, option, type Run } from './action.ts';

/** Commands by which people answer, and hold failovers back. */

const registerPauses = (program: Command, run: Run): void => {
  const pausing = program
    .command('pause <validator>')
    .description('suspend failovers of a validator')
    .option('--reason <text>', 'the reason to record', 'paused by hand')
    .option('--for <length>', 'how long, such as 15m or 2h, at most 30d (default: until resume)');
  pausing.action(
    run(async (context, name) => {
      const { pause } = await import('../commands/pause.ts');
      const length = option(pausing, 'for');
      return pause(context, name ?? '', {
        reason: option(pausing, 'reason') ?? '',
        ...(length === undefined ? {} : { for: length }),
      });
    }),
  );
  program
    .command('resume <validator>')
    .description('end a pause')
    .action(
      run(async (context, name) => {
        const { resume } = await import('../commands/pause.ts');
        return resume(context, name ?? '');
      }),
    );
};

const registerBreaker = (program: Command, run: Run): void => {
  const showing = program
    .command('breaker')
    .description(
      'show what blocks failovers: a fleet freeze, a manual stop or a chain’s hourly limit',
    )
    .option('--trip', 'stop all failovers, including running ones, until --clear')
    .option(
      '--clear <number>',
      'close the breaker; give the number of the newest suspicion or stop, after investigating all of them',
    )
    .option('--lift <validator>', 'lift the hourly limit of this validator’s chain for one hour')
    .option('--reason <text>', 'the reason to record; required with --clear and --lift');
  showing.action(
    run(async (context) => {
      const { breaker } = await import('../commands/breaker.ts');
      const number = option(showing, 'clear');
      const validator = option(showing, 'lift');
      const reason = option(showing, 'reason');
      return breaker(context, {
        trip: flag(showing, 'trip'),
        ...(number === undefined ? {} : { clear: number }),
        ...(validator === undefined ? {} : { lift: validator }),
        ...(reason === undefined ? {} : { reason }),
      });
    }),
  );
};

const registerGate = (program: Command, run: Run): void => {
  const gating = program
    .command('gate <what> <validator> [node]')
    .description(
      'manage an active-active validator: `show`, `add` or `remove` members, or `close` the arbiter, which ends all signing permanently',
    )
    .option('--yes', 'do not ask for confirmation');
  gating.action(
    run(async (context, verb, validator, node) => {
      const { gate } = await import('../commands/gate.ts');
      return gate(
        context,
        { verb: verb ?? '', validator: validator ?? '', node },
        { yes: flag(gating, 'yes') },
      );
    }),
  );
};

const registerAnswers = (program: Command, run: Run): void => {
  const kinds = [
    {
      name: 'approve',
      answer: 'approve',
      purpose: 'approval',
      about: 'approve the pending plan',
    },
    {
      name: 'deny',
      answer: 'deny',
      purpose: 'approval',
      about: 'deny the pending plan or attestation',
    },
    {
      name: 'attest',
      answer: 'approve',
      purpose: 'attestation',
      about: 'state what you did to stop the old node from signing',
    },
  ] as const;
  for (const kind of kinds) {
    const command = program
      .command(`${kind.name} <validator>`)
      .description(kind.about)
      .option('--plan <hash>', 'the plan hash from the request, at least 8 digits');
    if (kind.name === 'attest') {
      command.option(
        '--statement <text>',
        'your statement, which must name the node (default: ask at the terminal)',
      );
    }
    if (kind.name === 'deny') {
      command.option('--attestation', 'deny the attestation instead of the plan');
    }
    command.action(
      run(async (context, name) => {
        const { answer } = await import('../commands/approve.ts');
        const plan = option(command, 'plan');
        const statement = option(command, 'statement');
        const purpose =
          command.opts<Record<string, unknown>>()['attestation'] === true
            ? 'attestation'
            : kind.purpose;
        return answer(context, name ?? '', {
          answer: kind.answer,
          purpose,
          ...(plan === undefined ? {} : { plan }),
          ...(statement === undefined ? {} : { statement }),
        });
      }),
    );
  }
};

export const registerControls = (program: Command, run: Run): void => {
  registerAnswers(program, run);
  registerPauses(program, run);
  registerBreaker(program, run);
  registerGate(program, run);
};
