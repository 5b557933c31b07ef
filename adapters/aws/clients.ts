import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { EC2Client } from '@aws-sdk/client-ec2';
import { KMSClient } from '@aws-sdk/client-kms';
import { SFNClient } from '@aws-sdk/client-sfn';
import { SNSClient } from '@aws-sdk/client-sns';
import { SSMClient } from '@aws-sdk/client-ssm';
import { STSClient } from '@aws-sdk/client-sts';
import { NodeHttpHandler } from '@smithy/node-http-handler';
import type { AwsCredentials } from './reach.ts';

/**
 * SDK clients with every limit spelled out. Endpoints, region and credentials come from the SDK's
 * own chain.
 */

export const limits = (requestTimeout: number) => ({
  maxAttempts: 3,
  requestHandler: new NodeHttpHandler({
    connectionTimeout: 1_000,
    requestTimeout,
    throwOnRequestTimeout: true,
  }),
});

/**
 * Where the service lies, and who calls it; the caller's own Region and credentials when they are
 * not given.
 */
export interface ClientPlace {
  readonly region?: string;
  readonly credentials?: () => Promise<AwsCredentials>;
}

export const dynamo = (place: ClientPlace = {}): DynamoDBClient =>
  new DynamoDBClient({ ...limits(2_000), ...place });
export const sfn = (place: ClientPlace = {}): SFNClient =>
  new SFNClient({ ...limits(5_000), ...place });
export const ssm = (place: ClientPlace = {}): SSMClient =>
  new SSMClient({ ...limits(5_000), ...place });
export const kms = (place: ClientPlace = {}): KMSClient =>
  new KMSClient({ ...limits(3_000), ...place });
/**
 * For a validator's own key in KMS: a node waits for each signature, so a try ends sooner, and
 * there are two.
 */
export const signingKms = (place: ClientPlace): KMSClient =>
  new KMSClient({
    maxAttempts: 2,
    requestHandler: new NodeHttpHandler({
      connectionTimeout: 500,
      requestTimeout: 700,
      throwOnRequestTimeout: true,
    }),
    ...place,
  });
export const ec2 = (place: ClientPlace = {}): EC2Client =>
  new EC2Client({ ...limits(5_000), ...place });
export const sns = (): SNSClient => new SNSClient(limits(5_000));
export const sts = (place: ClientPlace = {}): STSClient =>
  new STSClient({ ...limits(3_000), ...place });

/**
 * One try only, with the guard's own read timeout: the guard counts its deadline from when it sent
 * the read.
 */
export const guardDynamo = (readTimeoutMs: number, place: ClientPlace = {}): DynamoDBClient =>
  new DynamoDBClient({
    ...place,
    maxAttempts: 1,
    requestHandler: new NodeHttpHandler({
      connectionTimeout: readTimeoutMs,
      requestTimeout: readTimeoutMs,
      throwOnRequestTimeout: true,
    }),
  });
