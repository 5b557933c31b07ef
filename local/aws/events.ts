import type { Deployment } from '../deployment.ts';
import { isTree, requireList, requireString, requireTree, type Tree } from '../template/read.ts';

/** A fake EventBridge, which routes events to the template's functions. */

/** Supports what the template uses: exact values and prefixes. Anything else is rejected. */
const matchesOne = (pattern: unknown, value: unknown): boolean => {
  if (typeof pattern === 'string') return value === pattern;
  const { prefix, ...other } = requireTree('pattern', pattern);
  if (typeof prefix !== 'string' || Object.keys(other).length > 0) {
    throw new Error(`the pattern ${JSON.stringify(pattern)} is not known here`);
  }
  return typeof value === 'string' && value.startsWith(prefix);
};

/** @throws Error for an unsupported pattern. */
export const matches = (pattern: Tree, event: Tree): boolean =>
  Object.entries(pattern).every(([field, expected]) => {
    const value = event[field];
    if (isTree(expected)) return isTree(value) && matches(expected, value);
    return requireList(field, expected).some((alternative) => matchesOne(alternative, value));
  });

/** The names of the functions that receive this event. */
export const findTargets = ({ resolved, functions }: Deployment, event: Tree): string[] =>
  Object.values(resolved.resources)
    .filter(
      ({ Type, Properties }) =>
        Type === 'AWS::Events::Rule' &&
        matches(requireTree('EventPattern', Properties['EventPattern']), event),
    )
    .flatMap(({ Properties }) => requireList('Targets', Properties['Targets']))
    .map((target) => {
      const arn = requireString('Arn', requireTree('target', target)['Arn']);
      const name = functions.find((deployed) => deployed.arn === arn)?.name;
      if (name === undefined) throw new Error(`${arn} is no function of the template`);
      return name;
    });

/** The EventBridge event for a CloudWatch alarm that entered ALARM. */
export const alarmEvent = (options: {
  id: string;
  alarm: string;
  region: string;
  account: string;
  at: string;
  reason: string;
}): Tree => ({
  version: '0',
  id: options.id,
  'detail-type': 'CloudWatch Alarm State Change',
  source: 'aws.cloudwatch',
  account: options.account,
  time: options.at,
  region: options.region,
  resources: [`arn:aws:cloudwatch:${options.region}:${options.account}:alarm:${options.alarm}`],
  detail: {
    alarmName: options.alarm,
    state: { value: 'ALARM', reason: options.reason, timestamp: options.at },
    previousState: { value: 'OK', timestamp: options.at },
    configuration: { metrics: [] },
  },
});

/** The event for an execution that ended. @param options.detail in the format of Step Functions. */
export const endEvent = (options: {
  id: string;
  region: string;
  account: string;
  at: string;
  detail: Tree;
}): Tree => ({
  version: '0',
  id: options.id,
  'detail-type': 'Step Functions Execution Status Change',
  source: 'aws.states',
  account: options.account,
  time: options.at,
  region: options.region,
  resources: [options.detail['executionArn']],
  detail: options.detail,
});
