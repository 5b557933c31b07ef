import { Argument, Option } from 'commander';
import { chainNotSeen, type Program, type Run } from '../operations/action.ts';

/** Commands by which nodes and validators join, are upgraded, and leave. */

const yes = ['--yes', 'do not ask for confirmation'] as const;

/** Options of the commands that change the stack and the nodes' roles. */
const adminOptions = {
  from: ['--from <folder>', 'the output of baton eject (default: . or baton-stack)'],
  profiles: [
    '--profiles <names>',
    'administrator profiles for the nodes’ other accounts, comma-separated',
  ],
  boundaries: [
    '--boundaries <arns>',
    'permissions boundaries for new roles in those accounts, comma-separated',
  ],
} as const;

const registerNode = (program: Program, run: Run): void => {
  program
    .command('node')
    .description('`add` or `remove` the role, tag and guard of each node (administrators only)')
    .addArgument(new Argument('<what>').choices(['add', 'remove']))
    .argument('[names...]')
    .option('--all', 'every node of the file, or of --validator')
    .option('--validator <id>', 'only nodes of this validator')
    .option('--file <file>', 'the file that lists the nodes', 'validators.yaml')
    .option('--stop', 'with add: install even if that interrupts signing')
    .option('--gone', 'with remove: run nothing on the machine, because it is lost')
    .option(...adminOptions.from)
    .option(...adminOptions.profiles)
    .option(...adminOptions.boundaries)
    .option(...yes)
    .action(
      run(async (context, subcommand, names, options) => {
        const act =
          subcommand === 'add'
            ? (await import('../commands/node/add.ts')).addNodes
            : (await import('../commands/node/remove.ts')).removeNodes;
        return act(context, names, options);
      }),
    );
};

const registerUpgrade = (program: Program, run: Run): void => {
  program
    .command('upgrade [validators...]')
    .description(
      'deploy the stack, then upgrade the validators one at a time while they sign (administrators only)',
    )
    .addOption(
      new Option(
        '--canary',
        'run the new Lambda functions for the named validators only',
      ).conflicts('skipStack'),
    )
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
        (await import('../commands/upgrade/upgrade.ts')).upgrade(context, validators, options),
      ),
    );
};

export const registerMaintenance = (program: Program, run: Run): void => {
  registerNode(program, run);
  registerUpgrade(program, run);

  program
    .command('undo <validator>')
    .description('revert the last apply, or restore a retired validator')
    .option(...yes)
    .option(...chainNotSeen)
    .action(
      run(async (context, validator, options) => {
        const { undo } = await import('../commands/undo/undo.ts');
        return undo(context, validator, options);
      }),
    );

  program
    .command('retire <validator>')
    .description('stop watching and moving a validator; its lease and its sealed key stay')
    .option('--stop', 'also fence its holder and end its lease, which frees the key for another id')
    .option(
      '--attest <statement>',
      'with --stop, as a second operator, or the only one: state why a lost machine cannot sign',
    )
    .option(...yes)
    .action(
      run(async (context, validator, options) => {
        const { retire } = await import('../commands/retire/retire.ts');
        return retire(context, validator, options);
      }),
    );

  program
    .command('export-key <validator>')
    .description(
      'fence a retired validator, and write its key sealed for another stack of this Region',
    )
    .requiredOption('--to <arn>', 'CustodyKeyArn of that stack')
    .option('--out <file>', 'the output file (default: VALIDATOR.sealed.json)')
    .option(...yes)
    .action(
      run(async (context, validator, options) => {
        const { exportKey } = await import('../commands/export-key/export-key.ts');
        return exportKey(context, validator, options);
      }),
    );

  program
    .command('import-key <file>')
    .description('store a key that export-key has sealed for this stack')
    .action(
      run(async (context, file) =>
        (await import('../commands/import-key/import-key.ts')).importKey(context, file),
      ),
    );
};
