import type { Inventory, Subject } from '../../adapters/aws/stores/expiring-items.ts';
import { mapAll } from '../../adapters/os/map-concurrently.ts';
import { dayMs } from '../../core/safety/time.ts';
import type { Deps } from '../middleware/deps.ts';
import { readPastTerms } from './past-terms.ts';

export type ItemNeed = 'clock' | 'lease' | 'records' | 'approvals' | 'expiringItems';

/**
 * An execution runs for up to 2 days, and can be redriven for 14 more. Step Functions then keeps its
 * history for 90 days, and `baton bundle` needs its approvals for as long.
 */
export const keptDays = 120;

const maxConcurrent = 10;

/** Returns a test of whether the present state still refers to a subject, however old that is. */
const readUsage = async (
  deps: Pick<Deps, ItemNeed>,
  { items, withRequests }: Inventory,
  signal: AbortSignal,
): Promise<(subject: Subject) => boolean> => {
  const { records, approvals } = deps;
  const lists = (await records.drains.read(signal)).drains.map(({ id }) => id);
  const incidents = (await records.incidents.list(signal)).map(({ id }) => id);
  const requests = await Promise.all([
    mapAll(withRequests, maxConcurrent, (id) => approvals.readLatestId(id, signal)),
    mapAll(lists, maxConcurrent, (id) => records.batches.readApprovalId(id, signal)),
    mapAll(incidents, maxConcurrent, (id) => records.incidents.readRequestId(id, signal)),
  ]);
  const ids = new Set([...lists, ...incidents, ...requests.flat()]);
  const terms = [...items.values()].filter((subject) => subject.kind === 'term');
  const isPast = await readPastTerms(deps, terms, signal);
  return (subject) => (subject.kind === 'term' ? !isPast(subject) : ids.has(subject.id));
};

/**
 * Deletes the old items that nothing refers to. That cannot revive an approval: it counts only while
 * its record exists, and it is used up by the rise of the term, which the lease records.
 * @returns how many it deleted.
 */
export const pruneItems = async (
  deps: Pick<Deps, ItemNeed>,
  signal: AbortSignal,
): Promise<number> => {
  const { expiringItems: store } = deps;
  const today = Math.floor(deps.clock.epochMs() / dayMs);
  const inventory = await store.list(signal);
  const { items, stamps } = inventory;

  const stamped = new Set(stamps.map(({ name }) => name));
  const added = [...items.keys()].filter((name) => !stamped.has(name));
  await mapAll(added, maxConcurrent, (name) => store.addStamp({ name, day: today }, signal));
  const orphans = stamps.filter(({ name }) => !items.has(name));
  await mapAll(orphans, maxConcurrent, (stamp) => store.deleteStamp(stamp, signal));

  const isInUse = await readUsage(deps, inventory, signal);
  const expired = stamps.filter(({ name, day }) => {
    const subject = items.get(name);
    return subject !== undefined && today - day >= keptDays && !isInUse(subject);
  });
  await mapAll(expired, maxConcurrent, (stamp) => store.delete(stamp, signal));
  return expired.length;
};
