import { type Program, type Run, planOption } from '../operations/action.ts';

export const registerAttest = (program: Program, run: Run): void => {
  program
    .command('attest <validator>')
    .description(
      'confirm that you stopped the old holder yourself, when Baton cannot prove that it has stopped',
    )
    .option(...planOption)
    .option(
      '--statement <text>',
      'your statement, which must name the node (default: ask at the terminal)',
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
