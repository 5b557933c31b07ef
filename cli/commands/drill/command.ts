import { Option } from 'commander';
import type { Context } from '../../operations/context.ts';
import type { Output } from '../../io/output.ts';
import type { Program, RunOffline } from '../../operations/action.ts';
import { scenarioNames, scenarios } from '../../operations/sandbox/scenarios.ts';

/**
 * `baton drill`: a complete failover on this machine or, with `--real`, a switchover of a validator
 * of the stack.
 */
export const registerDrill = (
  program: Program,
  runOffline: RunOffline,
  connect: (output: Output) => Promise<Context>,
): void => {
  program
    .command('drill')
    .description(
      'run a complete failover on this machine without AWS, or move a real validator with --real',
    )
    .addOption(
      new Option(
        '--chain <kind>',
        'ticker is a test chain that needs only Node; cometbft is a real chain, built with Go if needed',
      )
        .choices(['ticker', 'cometbft'])
        .default('ticker'),
    )
    .addOption(
      new Option(
        '--scenario <name>',
        [
          'what happens to amber, the node that signs, and birch, its standby',
          ...scenarioNames.map((name) => `${name}: ${scenarios[name].about}`),
        ].join('\n'),
      )
        .choices([...scenarioNames])
        .default('crash'),
    )
    .option('--approve', 'approve the failover yourself at this terminal', false)
    .option(
      '--no-guard',
      'fail over without a guard or proof, to show that the drill detects double signing',
    )
    .option('--slack', 'approve or deny in a fake Slack in your browser', false)
    .option('--keep', 'keep the folder with all logs', false)
    .option(
      '--web',
      'follow the drill in the console, which stays open until you press Enter (a few seconds without a terminal)',
      false,
    )
    .option('--built <template>', 'run what `sam build` built, e.g. .aws-sam/build/template.yaml')
    .option('--real', 'switch a real validator to a standby and back, with the usual checks')
    .option('--validator <validator>', 'with --real: the validator to move')
    .option('--to <node>', 'with --real: the standby (default: any that is ready)')
    .option('--window <times>', 'with --real: run only within HH:MM-HH:MM (UTC)')
    .option('--yes', 'do not ask for confirmation')
    .action(
      runOffline(async (output, flags) => {
        const { drill } = await import('./drill.ts');
        return drill(flags, { json: program.opts().json, output, context: () => connect(output) });
      }),
    );
};
