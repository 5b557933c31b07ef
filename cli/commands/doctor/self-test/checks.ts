import { DescribeStacksCommand } from '@aws-sdk/client-cloudformation';
import type { Subscription } from '@aws-sdk/client-sns';
import {
  isConfirmed,
  listSubscriptions,
} from '../../../../adapters/aws/messaging/subscriptions.ts';
import { CloudWatch } from '../../../../adapters/aws/cloudwatch.ts';
import { poll, retry } from '../../../../adapters/aws/poll.ts';
import { logAndReturn } from '../../../../adapters/os/failure-log.ts';
import { redactUrl } from '../../../../core/config/vantage.ts';
import { durationMs } from '../../../../core/safety/time.ts';
import {
  failed,
  passed,
  unknown,
  warning,
  type CheckOutcome,
} from '../../../../core/self-test/check.ts';
import { homeVantage, watcherName } from '../../../../core/watch/shard.ts';
import { getSequence } from '../../../../functions/cache/heartbeat.ts';
import type { Context } from '../../../operations/context.ts';
import { explainStackFailure, hasFailed } from '../../../operations/stack/stack-failure.ts';
import {
  getNeededConcurrency,
  requestConcurrency,
} from '../../../operations/checks/check-stack.ts';
import type { SelfTestClients } from './clients.ts';

/** The checks that run from the command line, and so also when no function can start. */

export type CheckContext = Pick<Context, 'clock' | 'records' | 'stackReader'> & {
  readonly clients: SelfTestClients;
};

export interface StackState {
  readonly status: string;
  readonly topic: string | undefined;
  readonly watchShards: number;
  /** Undefined while the stack has no outputs at all. */
  readonly hasFunction: boolean | undefined;
}

const throttleWindowMs = 900_000;
/** A new stack's first watcher starts within a minute, and Scheduler may be late. */
const watchWaitMs = 90_000;
const readStackMs = 8_000;
const everyMs = durationMs(1_000);
const runAgain = 'baton doctor --self-test';

export const readStackState = async (
  { clients, clock, stackReader }: CheckContext,
  abortSignal: AbortSignal,
): Promise<StackState> => {
  const command = new DescribeStacksCommand({ StackName: stackReader.stack });
  const { Stacks: [stack] = [] } = await retry({ clock, limitMs: readStackMs, everyMs }, () =>
    clients.cloudFormation.send(command, { abortSignal }),
  );
  const { StackStatus: status = '', Outputs = [], Parameters = [] } = stack ?? {};
  const findOutput = (key: string): string | undefined =>
    Outputs.find(({ OutputKey }) => OutputKey === key)?.OutputValue;
  const shards = Parameters.find(({ ParameterKey }) => ParameterKey === 'WatchShards');
  return {
    status,
    topic: findOutput('TopicArn'),
    watchShards: Number(shards?.ParameterValue ?? 1),
    hasFunction: Outputs.length === 0 ? undefined : findOutput('SelfTestFunctionArn') !== undefined,
  };
};

export const checkStack = async (
  { clients, clock, stackReader: { stack } }: CheckContext,
  { status }: StackState,
  signal: AbortSignal,
): Promise<CheckOutcome> => {
  if (hasFailed(status)) {
    const outcome = await explainStackFailure(
      { client: clients.cloudFormation, clock },
      { stack, status },
      signal,
    );
    // After a completed rollback, the previous version runs intact.
    return status === 'UPDATE_ROLLBACK_COMPLETE' ? { ...outcome, state: 'warning' } : outcome;
  }
  const message = `Stack ${stack} is ${status}.`;
  return status.endsWith('_IN_PROGRESS')
    ? unknown('DeploymentRunning', message, `${runAgain}   (when the deployment has ended)`)
    : passed(message);
};

/** The URL of an on-call tool contains its key. */
const describeSubscription = ({ Protocol = '', Endpoint = '' }: Subscription): string => {
  if (Protocol.startsWith('http')) return redactUrl(Endpoint);
  return Endpoint.startsWith('arn:') ? `${Protocol} ${Endpoint.split(':').at(-1)}` : Endpoint;
};

export const checkSubscribers = async (
  { clients }: CheckContext,
  topic: string | undefined,
  abortSignal: AbortSignal,
): Promise<CheckOutcome> => {
  if (topic === undefined) {
    return unknown('TopicUnknown', 'The stack’s topic could not be read.', 'export BATON_TOPIC=…');
  }
  const all = await listSubscriptions(clients.sns, topic, abortSignal);
  const pending = all.filter(({ SubscriptionArn }) => SubscriptionArn === 'PendingConfirmation');
  const confirmed = all.filter(isConfirmed);
  if (pending.length > 0) {
    return failed(
      'SubscriptionUnconfirmed',
      `No alert reaches ${pending.map(describeSubscription).join(', ')}, because the subscription is not confirmed.`,
      `Follow the link in the message "AWS Notification - Subscription Confirmation", then: ${runAgain}`,
    );
  }
  if (confirmed.length === 0) {
    return failed(
      'NoSubscriber',
      'The topic has no subscriber, so no alert reaches anyone. SNS removes a subscription that stays unconfirmed.',
      `aws sns subscribe --topic-arn ${topic} --protocol email --notification-endpoint ADDRESS`,
    );
  }
  return passed(`Confirmed: ${confirmed.map(describeSubscription).join(', ')}.`);
};

/** Causes no burst of its own, because that could throttle a real failover. */
export const checkConcurrency = async (
  { clients, clock, stackReader }: CheckContext,
  signal: AbortSignal,
): Promise<CheckOutcome> => {
  const metric = { Namespace: 'AWS/Lambda', MetricName: 'Throttles' };
  const range = { fromMs: clock.epochMs() - throttleWindowMs, toMs: clock.epochMs() };
  const [limit, schedules, throttles] = await Promise.all([
    stackReader.concurrency(signal),
    stackReader.schedules(signal),
    // The roles of an older stack may not read metrics.
    new CloudWatch(clients.cloudWatch)
      .sum(metric, range, signal)
      .catch(logAndReturn('Reading Lambda’s throttles', null)),
  ]);
  const needed = getNeededConcurrency(schedules.length);
  const recent =
    throttles === null
      ? ''
      : ` Invocations throttled in the last ${throttleWindowMs / 60_000} minutes: ${throttles}.`;
  const message = `Lambda’s concurrency limit is ${limit}, and this stack needs ${needed}.${recent}`;
  if (limit < needed) return failed('ConcurrencyTooLow', message, requestConcurrency);
  if (throttles === null || throttles === 0) return passed(message);
  return warning(
    'Throttled',
    `${message} Other functions of the account use up the limit, or a function is at its reserved concurrency.`,
    'See docs/runbooks/FunctionThrottled.md.',
  );
};

/** Only its schedule starts Watch. A stored count proves nothing, so it must be seen to rise. */
export const checkWatch = async (
  { records, clock, stackReader }: CheckContext,
  watchShards: number,
  signal: AbortSignal,
): Promise<CheckOutcome> => {
  const disabled = (await stackReader.schedules(signal)).find(
    ({ name, state }) => name.includes('-WatchSchedule') && state !== 'ENABLED',
  );
  if (disabled) {
    return failed(
      'ScheduleDisabled',
      `The schedule ${disabled.name} is disabled, so Watch does not start.`,
      'Enable it in EventBridge Scheduler.',
    );
  }
  const names = Array.from({ length: watchShards }, (_, shard) => watcherName(homeVantage, shard));
  const alive = await Promise.all(
    names.map(async (name) => {
      const read = () => records.readWatcher(name, signal);
      const first = getSequence(await read());
      const hasAdvanced = async (): Promise<boolean> => {
        const watcher = await read();
        return watcher !== undefined && watcher.round > 0 && getSequence(watcher) > first;
      };
      return poll({ clock, limitMs: watchWaitMs, everyMs, signal }, hasAdvanced, Boolean);
    }),
  );
  const silent = names.filter((_, shard) => !alive[shard]);
  if (silent.length === 0)
    return passed('Watch runs on its schedule: it has just begun a new round.');
  return failed(
    'WatchSilent',
    `Watch (${silent.join(', ')}) began no round in ${watchWaitMs / 1_000} s. Its schedule cannot invoke it, it is throttled, or it cannot write to the table.`,
    `aws logs tail /aws/lambda/${stackReader.stack}-watch   (docs/runbooks/WatcherSilent.md)`,
  );
};
