import { sendAlertTest } from '../../adapters/aws/messaging/send-alert-test.ts';
import { alertTest as contract } from '../contract.ts';
import { createHandler, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';

/** Longer than a deployment and the schedule's retries, and shorter than its shortest rate. */
const newStackMs = 12 * 3_600_000;

/**
 * Sends a test alert through the real alert path on each scheduled run. Acknowledging an older test
 * does not count for the new one. The first run is skipped, because it comes while the stack is
 * being created, before anyone could confirm a subscription.
 */
export const alertTest: Task<
  typeof contract,
  'clock' | 'randomHex' | 'alertTests' | 'notify' | 'tableCheck'
> = async (_input, deps, signal) => {
  const createdMs = (await deps.tableCheck.identity(signal))?.createdMs;
  if (createdMs !== undefined && deps.clock.epochMs() - createdMs < newStackMs) {
    return { sentence: 'The stack is new, so the first alert test is left to the next run.' };
  }
  const { id } = await sendAlertTest('the schedule', deps, signal);
  return { sentence: `Sent the alert test ${id}; it waits for baton alert-test --ack CODE.` };
};

export const handler = createHandler({ name: 'AlertTest', ...contract }, alertTest, {
  clock: make.clock,
  randomHex: make.randomHex,
  alertTests: make.alertTests,
  notify: make.notify,
  tableCheck: make.tableCheck,
  metrics: make.metrics,
});
