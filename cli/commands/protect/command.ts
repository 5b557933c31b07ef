import { adminOptions, collect, type Program, type Run } from '../../operations/action.ts';

export const registerProtect = (program: Program, run: Run): void => {
  program
    .command('protect <validator>')
    .description(
      'lead a watched validator to its first switchover; run it again to continue (administrators only)',
    )
    .option('--file <file>', 'the file that lists the validator', 'validators.yaml')
    .option('--answers <file>', 'read the answers from JSON instead of asking')
    .option(
      '--ssh <node=destination>',
      'where ssh reaches a node, if not under its name; may be repeated',
      collect,
    )
    .option('--key-file <file>', 'read the key from this machine, instead of through ssh')
    .option('--password-file <file>', 'a file on this machine with the password of the keystores')
    .option(
      '--identity <file>',
      'the age identity of the recovery copy (default: VALIDATOR.identity.txt, which is created)',
    )
    .option(...adminOptions.from)
    .option(...adminOptions.profiles)
    .option(...adminOptions.boundaries)
    .action(
      run(async (context, validator, options) => {
        const { protect } = await import('./protect.ts');
        return protect(context, validator, { ...options, commandLine: process.argv.slice(2) });
      }),
    );
};
