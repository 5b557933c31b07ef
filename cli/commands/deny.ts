import { type Program, type Run, planOption } from '../operations/action.ts';

export const registerDeny = (program: Program, run: Run): void => {
  program
    .command('deny <validator>')
    .description(
      'deny the pending plan or attestation; at a terminal and without --plan, ask first',
    )
    .option(...planOption)
    .option('--attestation', 'deny the attestation instead of the plan')
    .action(
      run(async (context, validator, { attestation, ...options }) =>
        (await import('../operations/move/decision.ts')).submitDecision(context, validator, {
          ...options,
          answer: 'deny',
          isScript: program.opts().json,
          purpose: attestation ? 'attestation' : 'approval',
        }),
      ),
    );
};
