import { join } from 'node:path';
import {
  loadTemplate,
  resolveTemplate,
  type Resolved,
  type Tree,
} from '../../../local/template/index.ts';
import { parseAlarm, type Alarm } from './definition.ts';
import { toMetricKey } from './evaluator.ts';

/** The alarms of template.yaml, resolved for one deployment. */

const template = loadTemplate(join(import.meta.dirname, '..', '..', '..', 'template.yaml'));
const target = { region: 'eu-central-1', account: '111122223333', stack: 'baton' };

const vantage = {
  Mode: 'vantage',
  VantageName: 'far',
  HomeRegion: 'eu-west-1',
  HomeTableArn: 'arn:aws:dynamodb:eu-west-1:111122223333:table/baton-LeaseTable-1',
  HomeTableKeyArn: 'arn:aws:kms:eu-west-1:111122223333:key/11111111-2222-3333-4444-555555555555',
  HomeStateMachineArn: 'arn:aws:states:eu-west-1:111122223333:stateMachine:baton-failover',
};

export interface Stack {
  readonly resolved: Resolved;
  /** Properties of each alarm by its logical id. */
  readonly properties: ReadonlyMap<string, { readonly type: string; readonly properties: Tree }>;
}

const alarmTypes = ['AWS::CloudWatch::Alarm', 'AWS::CloudWatch::CompositeAlarm'];

const resolveStack = (parameters: Readonly<Record<string, string>>): Stack => {
  const resolved = resolveTemplate(template, { ...target, parameters });
  const found = Object.entries(resolved.resources).filter(([, { Type }]) =>
    alarmTypes.includes(Type),
  );
  return {
    resolved,
    properties: new Map(
      found.map(([id, { Type, Properties }]) => [id, { type: Type, properties: Properties }]),
    ),
  };
};

/** All optional features are enabled, so every alarm exists. */
const allFeatures = { SlackEnabled: 'true' };
export const home = resolveStack(allFeatures);
export const vantageStack = resolveStack(vantage);
export const homeWith = (parameters: Readonly<Record<string, string>>): Stack =>
  resolveStack({ ...allFeatures, ...parameters });

/**
 * One alarm, with some of its properties overridden.
 * @throws RangeError if the stack has no such alarm.
 */
export const getAlarm = (stack: Stack, id: string, changed: Tree = {}): Alarm => {
  const found = stack.properties.get(id);
  if (!found) throw new RangeError(`there is no alarm ${id}`);
  return parseAlarm(found.type, { ...found.properties, ...changed });
};

export const listAlarms = (stack: Stack): Map<string, Alarm> =>
  new Map([...stack.properties.keys()].map((id) => [id, getAlarm(stack, id)]));

const functionName = /^(Errors|Throttles):([a-z-]+)$/;

/**
 * Resolves the short name that a series uses for a metric.
 * @throws RangeError for an unknown name.
 */
export const metricKey = ({ resolved }: Stack, name: string): string => {
  const [, metric, item] = functionName.exec(name) ?? [];
  if (metric !== undefined && item !== undefined) {
    return toMetricKey({
      namespace: 'AWS/Lambda',
      name: metric,
      dimensions: { FunctionName: `baton-${item}` },
    });
  }
  if (name.endsWith('Errors')) {
    return toMetricKey({ namespace: 'Baton', name: `baton-${name}`, dimensions: {} });
  }
  if (name.startsWith('Executions')) {
    const StateMachineArn = 'arn:aws:states:eu-central-1:111122223333:stateMachine:baton-failover';
    return toMetricKey({ namespace: 'AWS/States', name, dimensions: { StateMachineArn } });
  }
  if (name.endsWith('ThrottleEvents')) {
    return toMetricKey({
      namespace: 'AWS/DynamoDB',
      name,
      dimensions: { TableName: resolved.ref('LeaseTable') },
    });
  }
  if (name === 'ApproximateNumberOfMessagesVisible') {
    return toMetricKey({
      namespace: 'AWS/SQS',
      name,
      dimensions: { QueueName: resolved.attribute('DeadLetterQueue', 'QueueName') },
    });
  }
  if (!/^[A-Z][A-Za-z]+$/.test(name)) throw new RangeError(`no metric is called ${name}`);
  return toMetricKey({ namespace: 'Baton', name, dimensions: { service: 'baton' } });
};
