import { Option } from 'commander';
import type { DecisionOptions } from '../operations/move/decision.ts';
import type { Context } from '../operations/context.ts';
import type { CommandResult } from '../io/output.ts';
import { collect, type Program, type Run } from '../operations/action.ts';

/** Commands that approve, deny or hold back failovers, and manage active-active members. */

const registerPauses = (program: Program, run: Run): void => {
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
  program
    .command('resume [validator...]')
    .description('end a pause')
    .option(
      '--label <key=value>',
      'resume every validator that has a node with this label; may be repeated',
      collect,
    )
    .option('--all', 'resume every validator')
    .action(
      run(async (context, names, options) => {
        const { resume } = await import('../operations/pause/pause.ts');
        return resume(context, names, options);
      }),
    );
};

const registerBreaker = (program: Program, run: Run): void => {
  program
    .command('breaker')
    .description('show what blocks failovers: a fleet freeze, a manual stop or an hourly limit')
    .option('--trip', 'stop all failovers, including running ones, until --clear')
    .option(
      '--clear <number>',
      'close the breaker; give the number of the newest suspicion or stop, after investigating all of them',
    )
    .option('--lift <validator>', 'lift the hourly limit of this validator’s chain for one hour')
    .option('--lift-fleet', 'lift the hourly limit of the whole fleet for one hour')
    .option(
      '--reason <text>',
      'the reason to record; required with --clear, --lift and --lift-fleet',
    )
    .action(
      run(async (context, options) => {
        const { breaker } = await import('../commands/breaker/breaker.ts');
        return breaker(context, options);
      }),
    );
};

const registerGate = (program: Program, run: Run): void => {
  program
    .command('gate <what> <validator> [node]')
    .description(
      'manage an active-active validator: `show`, `add` or `remove` members, or `close` the arbiter, which ends all signing permanently',
    )
    .option('--yes', 'do not ask for confirmation')
    .action(
      run(async (context, subcommand, validator, node, options) => {
        const { gate } = await import('../operations/gate/gate.ts');
        return gate(context, { subcommand, validator, node }, options);
      }),
    );
};

const planOption = [
  '--plan <hash>',
  'respond only to the plan with this hash, as shown in the request (at least 8 digits)',
] as const;

const decide = async (
  context: Context,
  validator: string,
  options: DecisionOptions,
): Promise<CommandResult> => {
  const { submitDecision } = await import('../operations/move/decision.ts');
  return submitDecision(context, validator, options);
};

const registerDecisions = (program: Program, run: Run): void => {
  const isScript = (): boolean => program.opts().json;
  program
    .command('approve <validator>')
    .description(
      'approve the pending plan; at a terminal and without --plan, show it and ask first',
    )
    .option(...planOption)
    .addOption(
      new Option('--show', 'print the plan with all its moves, without approving it').conflicts(
        'plan',
      ),
    )
    .action(
      run(async (context, validator, { show, ...options }) => {
        if (show)
          return (await import('../operations/move/decision.ts')).showPlan(context, validator);
        return decide(context, validator, {
          ...options,
          answer: 'approve',
          purpose: 'approval',
          isScript: isScript(),
        });
      }),
    );
  program
    .command('deny <validator>')
    .description(
      'deny the pending plan or attestation; at a terminal and without --plan, ask first',
    )
    .option(...planOption)
    .option('--attestation', 'deny the attestation instead of the plan')
    .action(
      run((context, validator, { attestation, ...options }) =>
        decide(context, validator, {
          ...options,
          answer: 'deny',
          isScript: isScript(),
          purpose: attestation ? 'attestation' : 'approval',
        }),
      ),
    );
  program
    .command('attest <validator>')
    .description(
      'confirm that you stopped the old holder yourself, when Baton cannot prove that it has stopped',
    )
    .option(...planOption)
    .option(
      '--statement <text>',
      'your statement, which must name the node (default: ask at the terminal)',
    )
    .action(
      run((context, validator, options) =>
        decide(context, validator, { ...options, answer: 'approve', purpose: 'attestation' }),
      ),
    );
};

export const registerControls = (program: Program, run: Run): void => {
  registerDecisions(program, run);
  registerPauses(program, run);
  registerBreaker(program, run);
  registerGate(program, run);
};
