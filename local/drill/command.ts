import { Option, type Command } from 'commander';
import type { Context } from '../../cli/context.ts';
import type { Output } from '../../cli/output.ts';
import type { RunHere } from '../../cli/program/action.ts';
import type { Flags } from './at-terminal.ts';
import { scenarioNames, scenarios } from './scenarios.ts';

/**
 * `baton drill`: the whole failover on this machine, or with `--real` a planned one of a validator
 * of the stack.
 */
export const registerDrill = (
  program: Command,
  runHere: RunHere,
  connect: (output: Output) => Promise<Context>,
): void => {
  const drilling = program
    .command('drill')
    .description(
      'a whole failover on this machine: local cloud, two nodes, a chain; needs no AWS. With --real: a validator of the stack, there and back',
    )
    .addOption(
      new Option(
        '--chain <kind>',
        'ticker needs nothing but Node; cometbft is a real chain, built with Go when missing',
      )
        .choices(['ticker', 'cometbft'])
        .default('ticker'),
    )
    .addOption(
      new Option(
        '--scenario <name>',
        scenarioNames.map((name) => `${name}: ${scenarios[name].about}`).join('; '),
      )
        .choices([...scenarioNames])
        .default('crash'),
    )
    .option(
      '--approve',
      'ask at this terminal instead of approving by the drill’s own approver',
      false,
    )
    .option(
      '--no-guard',
      'negative control: fail over without proof; both nodes sign, and the drill must say so',
    )
    .option(
      '--slack',
      'people answer on the page of a Slack on this machine; needs no Slack',
      false,
    )
    .option('--keep', 'keep the folder with all logs', false)
    .option(
      '--web',
      'show it as a page, live; the page stays until Enter, or a few seconds where there is no terminal',
      false,
    )
    .option('--built <template>', 'run what `sam build` built, e.g. .aws-sam/build/template.yaml')
    .option(
      '--real',
      'a planned switchover of a real validator, there and back, under the same preconditions as every other',
    )
    .option('--validator <validator>', 'with --real: which one')
    .option('--to <node>', 'with --real: the node to go to; any ready standby when not given')
    .option(
      '--window <times>',
      'with --real: refuse outside these times in UTC, for example 03:00-05:00',
    )
    .option('--yes', 'with --real: begin without a question');
  drilling.action(
    runHere(async (output) => {
      const { drill } = await import('./at-terminal.ts');
      return drill(drilling.opts<Flags>(), {
        json: program.opts<{ json: boolean }>().json,
        output,
        context: () => connect(output),
      });
    }),
  );
};
