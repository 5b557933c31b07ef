import { Option } from 'commander';
import { collect, type Program, type Run, yes, adminOptions } from '../../operations/action.ts';

export const registerUpgrade = (program: Program, run: Run): void => {
  program
    .command('upgrade [validators...]')
    .description(
      'deploy the stack, then upgrade the nodes while their validators sign (administrators only)',
    )
    .addOption(
      new Option(
        '--canary',
        'run the new Lambda functions for the named validators only',
      ).conflicts('skipStack'),
    )
    .option(
      '--label <key=value>',
      'validators that have a node with this label; may be repeated',
      collect,
    )
    .option('--move-back', 'afterwards, move each key back to the node that it began on')
    .option('--skip-stack', 'do not deploy the home stack')
    .option(
      '--client-path <path>',
      'path of the chain client on the nodes; compare its versions before a move',
    )
    .addOption(
      new Option('--client-binary <file>', 'replace the client with this file').conflicts(
        'clientPackage',
      ),
    )
    .option('--client-package <package>', 'install the client as NAME=VERSION with apt or dnf')
    .option('--allow-older', 'move onto an older client, where the chain allows it')
    .option('--stop', 'upgrade a validator without a standby, which interrupts its signing')
    .option('--wait <time>', 'how long a node may take to be ready again', '30m')
    .option(...adminOptions.from)
    .option(...adminOptions.profiles)
    .option(...adminOptions.boundaries)
    .option(...yes)
    .action(
      run(async (context, validators, options) =>
        (await import('./upgrade.ts')).upgrade(context, validators, options),
      ),
    );
};
