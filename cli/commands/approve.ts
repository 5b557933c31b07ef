import { Option } from 'commander';
import { type Program, type Run, planOption } from '../operations/action.ts';

export const registerApprove = (program: Program, run: Run): void => {
  program
    .command('approve <validator>')
    .description(
      'approve the pending plan; at a terminal and without --plan, show it and ask first',
    )
    .option(...planOption)
    .addOption(
      new Option('--show', 'print the plan with all its moves, without approving it').conflicts(
        'plan',
      ),
    )
    .action(
      run(async (context, validator, { show, ...options }) => {
        if (show)
          return (await import('../operations/move/decision.ts')).showPlan(context, validator);
        return (await import('../operations/move/decision.ts')).submitDecision(context, validator, {
          ...options,
          answer: 'approve',
          purpose: 'approval',
          isScript: program.opts().json,
        });
      }),
    );
};
