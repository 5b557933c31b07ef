import {
  DescribeStackEventsCommand,
  type CloudFormationClient,
  type StackEvent,
} from '@aws-sdk/client-cloudformation';
import { retry } from '../../adapters/aws/poll.ts';
import { withSignal } from '../../adapters/aws/signal.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { durationMs, type Clock } from '../../core/safety/time.ts';
import { failed, type CheckOutcome } from '../../core/self-test/check.ts';
import { isAboutKey, logKeyDenied } from '../../core/self-test/log-key.ts';

/** Finds out from a stack's events why its last deployment failed. */

/** A page has 100 events, and a rollback writes several for each resource. */
const maxPages = 15;
const retryLimitMs = 10_000;
const retryEveryMs = durationMs(1_000);
const startStatuses = ['CREATE_IN_PROGRESS', 'UPDATE_IN_PROGRESS'];

interface EventSource {
  readonly client: CloudFormationClient;
  readonly clock: Clock;
}

export const hasFailed = (status: string): boolean => /ROLLBACK|FAILED/.test(status);

/** The events of the last deployment, oldest first. */
const listLastEvents = async (
  { client, clock }: EventSource,
  stack: string,
  signal: AbortSignal | undefined,
): Promise<StackEvent[]> => {
  const events: StackEvent[] = [];
  let NextToken: string | undefined;
  for (let count = 0; count < maxPages; count += 1) {
    const command = new DescribeStackEventsCommand({ StackName: stack, NextToken });
    const page = await retry({ clock, limitMs: retryLimitMs, everyMs: retryEveryMs }, () =>
      client.send(command, withSignal(signal)),
    );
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
  source: EventSource,
  { stack, status }: { readonly stack: string; readonly status: string },
  signal?: AbortSignal,
): Promise<CheckOutcome & { readonly next: string }> => {
  const events = await listLastEvents(source, stack, signal).catch(
    logAndReturn<StackEvent[]>(`Reading the events of stack ${stack}`, []),
  );
  const cause = findCause(events);
  const headline = `The last deployment of stack ${stack} failed (${status}).`;
  if (!cause) {
    const next = `aws cloudformation describe-stack-events --stack-name ${stack}`;
    return { ...failed('DeploymentFailed', headline, next), next };
  }
  const details = `${cause.LogicalResourceId}: ${cause.ResourceStatusReason}`;
  const isLogKey = cause.ResourceType === 'AWS::Logs::LogGroup' && isAboutKey(details);
  const outcome = isLogKey
    ? logKeyDenied(details)
    : failed('DeploymentFailed', `AWS reports: ${details}`, 'Fix that.');
  const redeploy = status.startsWith('UPDATE_')
    ? 'sam deploy'
    : 'delete the stack and deploy again, as docs/guides/deploy.md says under "If the first deployment fails".';
  return {
    ...outcome,
    message: `${headline} ${outcome.message}`,
    next: `${outcome.next} Then: ${redeploy}`,
  };
};
