import { pluralize } from '../../core/format.ts';
import { prune as contract } from '../contract.ts';
import { createHandler, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { pruneGrants, type GrantNeed } from './prune-grants.ts';
import { pruneItems, type ItemNeed } from './prune-items.ts';

/** Removes what moves leave behind, once a day. The next run finishes one that fails or times out. */
export const prune: Task<typeof contract, GrantNeed | ItemNeed> = async (_, deps, signal) => {
  const jobs = [pruneGrants(deps, signal), pruneItems(deps, signal)] as const;
  // Lambda would freeze the other job as soon as one fails.
  await Promise.allSettled(jobs);
  const [grants, items] = await Promise.all(jobs);
  return {
    sentence: `Revoked ${pluralize(grants, 'grant')} and deleted ${pluralize(items, 'item')}.`,
  };
};

export const handler = createHandler({ name: 'Prune', ...contract }, prune, {
  clock: make.clock,
  lease: make.lease,
  records: make.records,
  approvals: make.approvals,
  grants: make.grants,
  expiringItems: make.expiringItems,
  metrics: make.metrics,
});
