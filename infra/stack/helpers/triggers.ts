/** Schedules, event rules and subscriptions that invoke functions. */
import type { ConditionName } from '../conditions.ts';
import { arnWithSuffix, getArn, ref, when, type Resource } from './cloudformation.ts';
import type { FunctionId } from './logical-ids.ts';
import type { Intrinsic, Properties, Text } from './values.ts';

export const stableAlias = (id: FunctionId): Intrinsic => arnWithSuffix(`${id}Function`, ':stable');

/** During a canary upgrade only the canaries use the newest code, and all else uses the alias. */
export const stableOrLatest = (id: FunctionId): Intrinsic =>
  when('HasCanaries', stableAlias(id), getArn(`${id}Function`));

export const retryPolicy = (maxAgeSeconds: number, maxRetries: number): Properties => ({
  MaximumEventAgeInSeconds: maxAgeSeconds,
  MaximumRetryAttempts: maxRetries,
});

/** A late event is useless, because the next one is already due. */
export const everyMinute = { rate: 'rate(1 minute)', retry: retryPolicy(60, 1) };

const deadLetters = { Arn: getArn('DeadLetterQueue') };

interface ScheduleOptions {
  readonly condition?: ConditionName | undefined;
  readonly description: string;
  readonly rate: Text;
  readonly retry: Properties;
  readonly target: Intrinsic;
  readonly input?: Text;
}

const scheduleWithRole = (
  options: ScheduleOptions,
  roleArn: Intrinsic,
  deadLetterConfig?: Properties,
): Resource => ({
  Type: 'AWS::Scheduler::Schedule',
  Condition: options.condition,
  Properties: {
    Description: options.description,
    ScheduleExpression: options.rate,
    FlexibleTimeWindow: { Mode: 'OFF' },
    Target: {
      Arn: options.target,
      RoleArn: roleArn,
      Input: options.input ?? '{}',
      RetryPolicy: options.retry,
      DeadLetterConfig: deadLetterConfig,
    },
  },
});

/** The target must also be listed in ScheduleRole. */
export const schedule = (options: ScheduleOptions): Resource =>
  scheduleWithRole(options, getArn('ScheduleRole'), deadLetters);

/** For a step of the workflow, which ScheduleRole may not invoke. An undelivered event is dropped. */
export const scheduleStep = (options: ScheduleOptions): Resource =>
  scheduleWithRole(options, getArn('WarmRole'));

/**
 * Failovers are rare, and Lambda shuts down idle functions. This schedule sends a warm-up event
 * every five minutes, which functions/middleware/handler.ts answers without running the handler.
 * The target must also be listed in WarmRole.
 */
export const keepWarm = (
  id: FunctionId,
  condition: ConditionName = 'Home',
  target: Intrinsic = stableOrLatest(id),
): Resource =>
  scheduleStep({
    condition,
    description: `Keeps ${id} warm.`,
    rate: 'rate(5 minutes)',
    retry: retryPolicy(60, 0),
    target,
    input: '{"warm":true}',
  });

export const warmAlias = (id: FunctionId): Intrinsic => arnWithSuffix(`${id}Function`, ':warm');

/**
 * Lambda takes the network away from a function that idles in a VPC for two weeks, and restoring it
 * can take minutes. This schedule calls the function daily through the alias `warm`, for which
 * functions/middleware/handler.ts never runs the handler.
 */
export const keepActive = (id: FunctionId): [string, Resource][] => {
  const condition = 'HomeHasVantageNetwork';
  const alias: Resource = {
    Type: 'AWS::Lambda::Alias',
    Condition: condition,
    Properties: { Name: 'warm', FunctionName: ref(`${id}Function`), FunctionVersion: '$LATEST' },
  };
  const daily = scheduleStep({
    condition,
    description: `Keeps ${id} attached to its network.`,
    rate: 'rate(1 day)',
    retry: retryPolicy(3_600, 10),
    target: warmAlias(id),
  });
  return [
    [`${id}WarmAlias`, alias],
    [`Warm${id}`, daily],
  ];
};

/** The rule must also be listed in DeadLetterQueuePolicy. */
export const ruleTarget = (targetId: string, id: FunctionId): Properties => ({
  Id: targetId,
  Arn: getArn(`${id}Function`),
  RetryPolicy: retryPolicy(300, 4),
  DeadLetterConfig: deadLetters,
});

export const topicSubscription = (id: FunctionId, condition: ConditionName): Resource => ({
  Type: 'AWS::SNS::Subscription',
  Condition: condition,
  Properties: { TopicArn: ref('Topic'), Protocol: 'lambda', Endpoint: getArn(`${id}Function`) },
});

export const invokePermission = (
  id: FunctionId,
  condition: ConditionName,
  service: 'events' | 'sns',
  sourceArn: Intrinsic,
): Resource => ({
  Type: 'AWS::Lambda::Permission',
  Condition: condition,
  Properties: {
    Action: 'lambda:InvokeFunction',
    FunctionName: getArn(`${id}Function`),
    Principal: `${service}.amazonaws.com`,
    SourceArn: sourceArn,
  },
});
