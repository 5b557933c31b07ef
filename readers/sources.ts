import type { Approvals } from '../aws/approvals.ts';
import type { LeaseStore } from '../aws/lease.ts';
import type { Records } from '../aws/records.ts';
import type { TableCheck } from '../aws/table.ts';
import type { Workflow } from '../aws/workflow.ts';
import type { Chains } from '../chains/index.ts';
import type { Clock } from '../core/safety/time.ts';

/** What the readers read from. A function's `Deps` and a command's `Context` both provide it. */
export interface Sources {
  readonly clock: Clock;
  readonly randomHex: (bytes: number) => string;
  readonly lease: Pick<LeaseStore, 'read' | 'call'>;
  readonly records: Records;
  readonly approvals: Pick<Approvals, 'waiting'>;
  readonly tableCheck: Pick<TableCheck, 'safety' | 'identity' | 'adoption'>;
  readonly workflow: Pick<Workflow, 'isRunning'>;
  readonly chains: Chains;
}
