import {
  DescribeStackEventsCommand,
  type CloudFormationClient,
  type StackEvent,
} from '@aws-sdk/client-cloudformation';
import { logAndReturn } from '../../os/failure-log.ts';
import { retry, type Wait } from '../poll.ts';
import { withSignal } from '../signal.ts';

/** Finds out from a stack's events why its last operation failed. */

/** A page has 100 events, and a rollback writes several for each resource. */
const maxPages = 15;
const startStatuses: readonly StackEvent['ResourceStatus'][] = [
  'CREATE_IN_PROGRESS',
  'UPDATE_IN_PROGRESS',
  'DELETE_IN_PROGRESS',
];

interface EventSource {
  readonly client: CloudFormationClient;
  /** How long to retry each page. */
  readonly wait: Wait;
  readonly signal?: AbortSignal | undefined;
}

interface FailureCause {
  readonly resourceType: string | undefined;
  /** The resource's name and CloudFormation's reason. */
  readonly details: string;
}

/** The events of the last operation, oldest first. */
const listLastEvents = async (
  { client, wait, signal }: EventSource,
  stack: string,
): Promise<StackEvent[]> => {
  const events: StackEvent[] = [];
  let NextToken: string | undefined;
  for (let count = 0; count < maxPages; count += 1) {
    const command = new DescribeStackEventsCommand({ StackName: stack, NextToken });
    const page = await retry(wait, () => client.send(command, withSignal(signal)));
    for (const event of page.StackEvents ?? []) {
      const isOfStack = event.LogicalResourceId === stack;
      if (isOfStack && startStatuses.includes(event.ResourceStatus)) return events;
      events.unshift(event);
    }
    NextToken = page.NextToken;
    if (NextToken === undefined) break;
  }
  return events;
};

/**
 * The first failure is the cause. CloudFormation then cancels the other resources.
 * @returns undefined if no event names one, or if the events cannot be read.
 */
export const findFailureCause = async (
  source: EventSource,
  stack: string,
): Promise<FailureCause | undefined> => {
  const events = await listLastEvents(source, stack).catch(
    logAndReturn(`Reading the events of stack ${stack}`, undefined),
  );
  const cause = events?.find(
    ({ ResourceStatus, ResourceStatusReason }) =>
      ResourceStatus?.endsWith('_FAILED') && !ResourceStatusReason?.includes('cancelled'),
  );
  if (!cause) return undefined;
  return {
    resourceType: cause.ResourceType,
    details: `${cause.LogicalResourceId}: ${cause.ResourceStatusReason ?? cause.ResourceStatus}`,
  };
};
