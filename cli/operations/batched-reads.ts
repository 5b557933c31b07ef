import { Approvals } from '../../adapters/aws/stores/approvals.ts';
import { BatchReads } from '../../adapters/aws/stores/batch.ts';
import { FenceTests } from '../../adapters/aws/stores/fence-tests.ts';
import { LeaseStore } from '../../adapters/aws/stores/lease.ts';
import { createRecords } from '../../adapters/aws/stores/records.ts';
import type { Context } from './context.ts';

/** For commands that read the items of many validators. */
export const withBatchedReads = (context: Context): Context => {
  const table = { ...context.table, batch: new BatchReads(context.table) };
  return {
    ...context,
    // Operators may read the list of validators only by itself.
    records: { ...createRecords(table), readFleet: (signal) => context.records.readFleet(signal) },
    lease: new LeaseStore(table),
    approvals: new Approvals(table),
    fenceTests: new FenceTests(table),
  };
};
