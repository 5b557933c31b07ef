import {
  DescribeStackEventsCommand,
  type CloudFormationClient,
  type StackEvent,
} from '@aws-sdk/client-cloudformation';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { failed, type CheckOutcome } from '../../core/self-test/check.ts';
import { isAboutKey, logKeyDenied } from '../../core/self-test/log-key.ts';

/** Finds out from a stack's events why its last deployment failed. */

/** A page has 100 events, and a rollback writes several for each resource. */
const maxPages = 15;
const startStatuses = ['CREATE_IN_PROGRESS', 'UPDATE_IN_PROGRESS'];

export const hasFailed = (status: string): boolean => /ROLLBACK|FAILED/.test(status);

/** The events of the last deployment, oldest first. */
const listLastEvents = async (
  client: CloudFormationClient,
  stack: string,
  abortSignal: AbortSignal | undefined,
): Promise<StackEvent[]> => {
  const events: StackEvent[] = [];
  let NextToken: string | undefined;
  for (let count = 0; count < maxPages; count += 1) {
    const command = new DescribeStackEventsCommand({ StackName: stack, NextToken });
    const page = await client.send(command, abortSignal && { abortSignal });
    for (const event of page.StackEvents ?? []) {
      const isOfStack = event.LogicalResourceId === stack;
      if (isOfStack && startStatuses.includes(event.ResourceStatus ?? '')) return events;
      events.unshift(event);
    }
    NextToken = page.NextToken;
    if (NextToken === undefined) break;
  }
  return events;
};

/** The first failure is the cause. CloudFormation then cancels the other resources. */
const findCause = (events: readonly StackEvent[]): StackEvent | undefined =>
  events.find(
    ({ ResourceStatus = '', ResourceStatusReason = '' }) =>
      ResourceStatus.endsWith('_FAILED') && !ResourceStatusReason.includes('cancelled'),
  );

export const explainStackFailure = async (
  client: CloudFormationClient,
  { stack, status }: { readonly stack: string; readonly status: string },
  signal?: AbortSignal,
): Promise<CheckOutcome> => {
  const events = await listLastEvents(client, stack, signal).catch(
    logAndReturn<StackEvent[]>(`Reading the events of stack ${stack}`, []),
  );
  const cause = findCause(events);
  const headline = `The last deployment of stack ${stack} failed (${status}).`;
  if (!cause) {
    const next = `aws cloudformation describe-stack-events --stack-name ${stack}`;
    return failed('DeploymentFailed', headline, next);
  }
  const details = `${cause.LogicalResourceId}: ${cause.ResourceStatusReason}`;
  const isLogKey = cause.ResourceType === 'AWS::Logs::LogGroup' && isAboutKey(details);
  const outcome = isLogKey
    ? logKeyDenied(details)
    : failed('DeploymentFailed', `AWS reports: ${details}`, 'Fix that.');
  const redeploy = status.startsWith('UPDATE_')
    ? 'sam deploy'
    : `sam delete --stack-name ${stack}, and sam deploy (docs/deploy.md)`;
  return {
    ...outcome,
    message: `${headline} ${outcome.message}`,
    next: `${outcome.next} Then: ${redeploy}`,
  };
};
