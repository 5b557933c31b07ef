import type { Context } from '../../context.ts';
import type { Deps } from '../../../../functions/middleware/deps.ts';
import type { ConsoleDeps } from '../../../../functions/operators/console-read.ts';
import type { Deployment } from '../../../../local/deployment.ts';

/** Gives the console the same adapters as its Lambda function, with an operator's credentials. */
export const toConsoleDeps = (
  context: Context,
  { functions }: Pick<Deployment, 'functions'>,
): Pick<Deps, ConsoleDeps> => ({
  clock: context.clock,
  records: context.records,
  lease: context.lease,
  tableCheck: context.tableCheck,
  approvals: context.approvals,
  workflow: context.workflow,
  executions: context.workflow,
  settings: {
    dryRun: functions[0]?.variables['BATON_DRY_RUN'] === 'true',
    approvalRequired: functions[0]?.variables['BATON_APPROVAL_REQUIRED'] === 'true',
  },
  watchShards: Number(functions[0]?.variables['BATON_WATCH_SHARDS'] ?? 1),
});
