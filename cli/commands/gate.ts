import type { Program, Run } from '../operations/action.ts';

export const registerGate = (program: Program, run: Run): void => {
  program
    .command('gate <what> <validator> [node]')
    .description(
      'manage an active-active validator: `show`, `add` or `remove` members, or `close` the arbiter, which ends all signing permanently',
    )
    .option('--yes', 'do not ask before closing, or before removing the last member that signs')
    .action(
      run(async (context, subcommand, validator, node, options) => {
        const { gate } = await import('../operations/gate/gate.ts');
        return gate(context, { subcommand, validator, node }, options);
      }),
    );
};
