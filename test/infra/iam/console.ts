import { Approvals } from '../../../adapters/aws/stores/approvals.ts';
import { itemKeys } from '../../../adapters/aws/stores/items.ts';
import { LeaseStore } from '../../../adapters/aws/stores/lease.ts';
import { createRecords } from '../../../adapters/aws/stores/records.ts';
import { TableCheck } from '../../../adapters/aws/stores/table.ts';
import { Workflow } from '../../../adapters/aws/workflow/workflow.ts';
import { defaultFilter } from '../../../functions/console/search-form.ts';
import { readPage, type PageRequest } from '../../../functions/operators/console-read.ts';
import { createClients, observeServices, type OnCall } from '../../safety/sim/cloud/clients.ts';
import { validator } from '../../safety/sim/enrolment.ts';
import { tableName } from '../../safety/sim/node/guard-run.ts';
import { stateMachine } from '../../safety/sim/cloud/lambda.ts';
import { getScenario } from '../../safety/sim/scenarios.ts';
import { World } from '../../safety/sim/world.ts';
import { fencing, makeApproval, run } from '../../support/core.ts';
import { VirtualClock } from '../../support/virtual-clock.ts';
import { directWire, nobody, buildServices, storeItem, storeRunningDrain } from './operators.ts';

/**
 * Renders each console page against the simulated services, with a pending approval and a failover
 * in progress.
 */

/** @throws Error unless every page was rendered. */
export const recordConsoleCalls = async (onCall: OnCall): Promise<void> => {
  const world = new World({ seed: 1, scenario: getScenario('switchover') });
  const record = makeApproval({ validator, expiresAtMs: 1e12 });
  storeItem(world, itemKeys.approval(record.id), record);
  storeItem(world, itemKeys.approvals(validator), { open: record.id });
  storeItem(world, itemKeys.lease(validator), fencing({ validator }));
  storeRunningDrain(world);
  world.table.restore(world.table.copy(), 1);
  const caller = {
    ...nobody,
    actor: 'Console',
    arn: 'arn:aws:sts::123456789012:assumed-role/baton-Console/lambda',
  };
  const clients = createClients(directWire, observeServices(buildServices(world), onCall), caller);
  const table = { client: clients.dynamo, table: tableName };
  const workflow = new Workflow({ client: clients.sfn, stateMachine });
  const clock = new VirtualClock();
  const deps = {
    clock,
    records: createRecords(table),
    lease: new LeaseStore(table),
    approvals: new Approvals(table),
    workflow,
    executions: workflow,
    settings: { dryRun: false, approvalRequired: true },
    watchShards: 1,
    tableCheck: new TableCheck(table),
  };
  const pages: readonly PageRequest[] = [
    { page: 'fleet', filter: defaultFilter },
    { page: 'validator', validator },
    { page: 'failover', execution: run('hub-1.t1.by-hand-1') },
  ];
  for (const wanted of pages) {
    const { page } = await clock.run(readPage(deps, wanted, new AbortController().signal));
    if (page !== wanted.page) throw new Error(`there is no page ${wanted.page}`);
  }
};
