import { sendAlertTest } from '../../adapters/aws/send-alert-test.ts';
import { alertTest as contract } from '../contract.ts';
import { createHandler, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';

/**
 * Sends a test alert through the real alert path on each scheduled run. Acknowledging an older test
 * does not count for the new one.
 */
export const alertTest: Task<
  typeof contract,
  'clock' | 'randomHex' | 'alertTests' | 'notify'
> = async (_input, deps, signal) => {
  const { id } = await sendAlertTest('the schedule', deps, signal);
  return { sentence: `Sent the alert test ${id}; it waits for baton alert-test --ack CODE.` };
};

export const handler = createHandler({ name: 'AlertTest', ...contract }, alertTest, {
  clock: make.clock,
  randomHex: make.randomHex,
  alertTests: make.alertTests,
  notify: make.notify,
  metrics: make.metrics,
});
