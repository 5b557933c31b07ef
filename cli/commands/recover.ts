import type { Program, Run } from '../operations/action.ts';

export const registerRecover = (program: Program, run: Run): void => {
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
