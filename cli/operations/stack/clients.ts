import { CloudFormationClient } from '@aws-sdk/client-cloudformation';
import { CloudWatchClient } from '@aws-sdk/client-cloudwatch';
import { LambdaClient } from '@aws-sdk/client-lambda';
import { SchedulerClient } from '@aws-sdk/client-scheduler';
import { requestLimits } from '../../../adapters/aws/clients.ts';

/** AWS clients that only the command line needs, kept out of the function bundles. */

const requestMs = 5_000;

export const cloudformation = (): CloudFormationClient =>
  new CloudFormationClient(requestLimits(requestMs));
export const cloudwatch = (): CloudWatchClient => new CloudWatchClient(requestLimits(requestMs));
export const scheduler = (): SchedulerClient => new SchedulerClient(requestLimits(requestMs));
/** Wait as long as FenceTest may take, and never retry: a retry would run the test again. */
const fenceTestMs = 910_000;
export const lambda = (): LambdaClient =>
  new LambdaClient({ ...requestLimits(fenceTestMs), maxAttempts: 1 });
