import { type Program, type Run, planOption } from '../operations/action.ts';

export const registerAttest = (program: Program, run: Run): void => {
  program
    .command('attest <validator>')
    .description(
      'confirm that the old holder is off, or that the fence command in the request succeeded on it; stopping its client is not enough',
    )
    .option(...planOption)
    .option(
      '--statement <text>',
      'for scripts: state which of the two is true, and name the node (default: ask at the terminal)',
    )
    .action(
      run(async (context, validator, options) =>
        (await import('../operations/move/decision.ts')).submitDecision(context, validator, {
          ...options,
          answer: 'approve',
          purpose: 'attestation',
        }),
      ),
    );
};
