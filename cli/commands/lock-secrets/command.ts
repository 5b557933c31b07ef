import type { Program, Run } from '../../operations/action.ts';

export const registerLockSecrets = (program: Program, run: Run): void => {
  program
    .command('lock-secrets')
    .description(
      're-encrypt the Slack, relay, power and vantage secrets under the key of the stack (administrators only)',
    )
    .option('--yes', 'do not ask for confirmation')
    .action(
      run(async (context, options) => {
        const { lockSecrets } = await import('./lock-secrets.ts');
        return lockSecrets(context, options);
      }),
    );
};
