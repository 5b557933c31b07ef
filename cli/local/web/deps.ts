import type { Context } from '../../shared/context.ts';
import type { Deps } from '../../../functions/middleware/deps.ts';
import type { ConsoleDeps } from '../../../functions/operators/console-read.ts';
import type { Deployment } from '../../../local/deployment.ts';

/** What the console reads with, as a person who may read: the same adapters as the function's. */
export const consoleDeps = (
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
