import { poll, retry } from '../../adapters/aws/poll.ts';
import { logFailure } from '../../adapters/os/failure-log.ts';
import { durationMs } from '../../core/safety/time.ts';
import { failed, passed, unknown, type CheckOutcome } from '../../core/self-test/check.ts';
import type { MonitoringDeps } from './make-monitoring.ts';

/**
 * Checks that a function and an alarm can each publish to the encrypted topic. Both messages say
 * that something is resolved, so a pager that receives them opens no incident.
 */

const explanation = 'Someone ran baton doctor --self-test. Nothing is wrong, and you need not act.';
const everyMs = durationMs(1_000);
const visibleWaitMs = 10_000;
const actionWaitMs = 45_000;
const cleanupMs = durationMs(5_000);
/** An older alarm was left by a run that was cut short. */
const maxAlarmAgeMs = 300_000;
const idBytes = 4;

export const checkAlert = async (
  { monitoring }: MonitoringDeps,
  signal: AbortSignal,
): Promise<CheckOutcome> => {
  await monitoring.notify.publish(
    { kind: 'test', over: true, subject: 'Baton: self-test', message: explanation },
    signal,
  );
  return passed('The topic accepted the message "Baton: self-test".');
};

const getAlarmPrefix = (stack: string): string => `${stack}-self-test-`;

const deleteAlarms = async ({ clock, monitoring }: MonitoringDeps, name: string): Promise<void> => {
  const { cloudWatch, stack } = monitoring;
  const signal = clock.timeout(cleanupMs);
  await cloudWatch.deleteAlarms([name], signal);
  const prefix = getAlarmPrefix(stack);
  const old = await cloudWatch.listAlarmsBefore(prefix, clock.epochMs() - maxAlarmAgeMs, signal);
  const leftovers = old.filter((item) => /^[0-9a-f]{8}$/.test(item.slice(prefix.length)));
  if (leftovers.length > 0) await cloudWatch.deleteAlarms(leftovers, signal);
};

const triggerAction = async (
  { clock, monitoring: { cloudWatch } }: MonitoringDeps,
  name: string,
  signal: AbortSignal,
): Promise<CheckOutcome> => {
  // A new alarm may not be visible at once.
  await retry({ clock, limitMs: visibleWaitMs, everyMs, signal }, () =>
    cloudWatch.setOk(name, explanation, signal),
  );
  const action = await poll(
    { clock, limitMs: actionWaitMs, everyMs, signal },
    () => cloudWatch.readAction(name, signal),
    Boolean,
  );
  if (action === undefined) {
    return unknown(
      'AlarmLate',
      `The history of the alarm ${name} shows no notification yet.`,
      `aws cloudwatch describe-alarm-history --alarm-name ${name}`,
    );
  }
  return action.succeeded
    ? passed('CloudWatch published the OK message of a temporary alarm to the topic.')
    : failed(
        'AlarmCannotPublish',
        `CloudWatch could not publish to the topic, so no alarm would reach you: ${action.summary}`,
        'Allow cloudwatch.amazonaws.com in the policies of the topic and of its key, TableKey.',
      );
};

/** Uses a temporary alarm, because changing the state of a real one could hide or cause a page. */
export const checkAlarm = async (
  deps: MonitoringDeps,
  signal: AbortSignal,
): Promise<CheckOutcome> => {
  const { cloudWatch, stack, topic } = deps.monitoring;
  const name = `${getAlarmPrefix(stack)}${deps.randomHex(idBytes)}`;
  await cloudWatch.createIdleAlarm({ name, description: explanation, topic }, signal);
  try {
    return await triggerAction(deps, name, signal);
  } finally {
    await deleteAlarms(deps, name).catch((error: unknown) => {
      logFailure(`Deleting the alarm ${name}`, error);
    });
  }
};
