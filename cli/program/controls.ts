import type { Command } from 'commander';
import { flag, option, type Run } from './action.ts';

/** Commands by which people answer, and hold failovers back. */

const registerPauses = (program: Command, run: Run): void => {
  const pausing = program
    .command('pause <validator>')
    .description('start no failover until resume, or for some time')
    .option('--reason <text>', 'why, for the record', 'paused by hand')
    .option(
      '--for <length>',
      'how long: 30s, 15m, 2h or 3d, at most 30d; until resume when not given',
    );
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
      'what stops failovers: a freeze of the whole fleet, a person, or the hourly limit of a chain; with an option, begin or end it',
    )
    .option(
      '--trip',
      'stop all failovers at once, also those that run: no term is taken and no key released until --clear',
    )
    .option(
      '--clear <number>',
      'the newest suspicion or stop, as it was shown: you have looked into it and all before it',
    )
    .option(
      '--lift <validator>',
      'let all failovers of its chain start by themselves for an hour, also those that the limit holds back',
    )
    .option(
      '--reason <text>',
      'what you saw or found, for the record; needed with --clear and --lift',
    );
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
      'custody gate: `show` who signs; `add` or `remove` a node while all run; `close` the arbiter, after which nobody signs, for ever',
    )
    .option('--yes', 'close without a question');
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
      about: 'approve the plan that waits',
    },
    {
      name: 'deny',
      answer: 'deny',
      purpose: 'approval',
      about: 'deny the plan, or the attestation, that waits',
    },
    {
      name: 'attest',
      answer: 'approve',
      purpose: 'attestation',
      about: 'state what you did so that the fenced node cannot sign',
    },
  ] as const;
  for (const kind of kinds) {
    const command = program
      .command(`${kind.name} <validator>`)
      .description(kind.about)
      .option('--plan <hash>', 'first 8 or more digits of the plan hash, as the message shows it');
    if (kind.name === 'attest') {
      command.option(
        '--statement <text>',
        'your own words, with the name of the node, for scripts; without it you are asked at the terminal',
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
