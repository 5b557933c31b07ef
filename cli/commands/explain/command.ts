import type { Program, Run } from '../../operations/action.ts';

export const registerExplain = (program: Program, run: Run): void => {
  program
    .command('explain <execution> [validator]')
    .description(
      'show each step of an execution, or of a validator’s last one; `explain policy VALIDATOR` shows whether a failover would be allowed now, and `explain gates VALIDATOR` each of its preconditions',
    )
    .action(
      run(async (context, name, validator) => {
        const { runExplain } = await import('./policy.ts');
        return runExplain(context, name, validator);
      }),
    );
};
