import { CloudFormationClient } from '@aws-sdk/client-cloudformation';
import type { CloudWatchClient } from '@aws-sdk/client-cloudwatch';
import type { LambdaClient } from '@aws-sdk/client-lambda';
import type { SNSClient } from '@aws-sdk/client-sns';
import { requestLimits, sns } from '../../../../adapters/aws/clients.ts';
import { cloudwatch, lambda } from '../../../operations/stack/clients.ts';

export interface SelfTestClients {
  readonly cloudFormation: CloudFormationClient;
  readonly cloudWatch: CloudWatchClient;
  /** Must not retry: a retry would run the test again. */
  readonly lambda: LambdaClient;
  readonly sns: SNSClient;
}

export const createClients = (): SelfTestClients => ({
  cloudFormation: new CloudFormationClient(requestLimits(5_000)),
  cloudWatch: cloudwatch(),
  lambda: lambda(),
  sns: sns(),
});
