import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { CloudFormationClient } from '@aws-sdk/client-cloudformation';
import { CloudWatchClient } from '@aws-sdk/client-cloudwatch';
import { EC2Client } from '@aws-sdk/client-ec2';
import { KMSClient } from '@aws-sdk/client-kms';
import { SchedulerClient } from '@aws-sdk/client-scheduler';
import { SFNClient } from '@aws-sdk/client-sfn';
import { SNSClient } from '@aws-sdk/client-sns';
import { SSMClient } from '@aws-sdk/client-ssm';
import { STSClient } from '@aws-sdk/client-sts';
import { LambdaClient } from '@aws-sdk/client-lambda';
import { AlertTests } from '../../../adapters/aws/stores/alert-test.ts';
import { Approvals } from '../../../adapters/aws/stores/approvals.ts';
import { ApprovalsEndpoint } from '../../../adapters/aws/workflow/approvals-endpoint.ts';
import { ArbiterStore } from '../../../adapters/aws/stores/arbiter.ts';
import { FenceTests } from '../../../adapters/aws/stores/fence-tests.ts';
import { LimitRecords } from '../../../adapters/aws/stores/hourly-limit.ts';
import { getCallerArn } from '../../../adapters/aws/identity.ts';
import { Keys } from '../../../adapters/aws/kms/keys.ts';
import { KmsKeys } from '../../../adapters/aws/kms/kms-key.ts';
import { LeaseStore } from '../../../adapters/aws/stores/lease.ts';
import { MemberStore } from '../../../adapters/aws/stores/members.ts';
import { createRemoteClients, parseHome } from '../../../adapters/aws/reach.ts';
import { createRecords } from '../../../adapters/aws/stores/records.ts';
import { StackSecrets } from '../../../adapters/aws/secrets/secrets.ts';
import { TableCheck } from '../../../adapters/aws/stores/table.ts';
import { Workflow } from '../../../adapters/aws/workflow/workflow.ts';
import { chains } from '../../../chains/queries/index.ts';
import type { Context } from '../context.ts';
import { createStackReader } from '../stack/stack-reader-aws.ts';
import type { Output } from '../../io/output.ts';
import { BatonError } from '../../../core/errors.ts';
import type { Clock } from '../../../core/safety/time.ts';
import { region, stack, type Deployment } from '../../../local/deployment.ts';
import type { Cloud } from '../../../local/cloud.ts';

/** Builds the context of a command that runs against the given local endpoints. */
export const createLocalContext = (
  endpoints: Record<string, string>,
  credentials: { accessKeyId: string; secretAccessKey: string },
  options: { deployment: Deployment; approvalsUrl: string; clock: Clock; output: Output },
): Context => {
  const { deployment, approvalsUrl, clock, output } = options;
  const common = { region, credentials, maxAttempts: 3 };
  const endpointFor = (service: string): { endpoint: string } => ({
    endpoint: endpoints[`AWS_ENDPOINT_URL_${service}`] ?? '',
  });
  const table = {
    client: new DynamoDBClient({ ...common, ...endpointFor('DYNAMODB') }),
    table: deployment.table,
  };
  const sts = new STSClient({ ...common, ...endpointFor('STS') });
  const home = parseHome(deployment.stateMachineArn, deployment.custodyKey);
  const ssm = new SSMClient({ ...common, ...endpointFor('SSM') });
  const kms = new KMSClient({ ...common, ...endpointFor('KMS') });
  const endpoint = new ApprovalsEndpoint({
    url: approvalsUrl,
    region,
    clock,
    credentials: async () => credentials,
  });
  return {
    table,
    lease: new LeaseStore(table),
    records: createRecords(table),
    limits: new LimitRecords(table),
    arbiter: new ArbiterStore(table),
    members: new MemberStore(table),
    approvals: new Approvals(table),
    answers: endpoint,
    requests: endpoint,
    alertTests: new AlertTests(table),
    fenceTests: new FenceTests(table),
    fenceTester: {
      run: () =>
        Promise.reject(
          new BatonError(
            'CommandFailed',
            'the FenceTest function is not available in this context',
            { fix: 'baton doctor' },
          ),
        ),
    },
    tableCheck: new TableCheck(table),
    secrets: new StackSecrets({ ssm, kms, stack, clock }),
    chains,
    stackReader: createStackReader({
      elsewhere: createRemoteClients({ home, sts, purpose: 'doctor' }, (place) => ({
        ssm: new SSMClient({ ...place, ...endpointFor('SSM') }),
        ec2: new EC2Client({ ...place, ...endpointFor('EC2') }),
      })),
      clients: {
        lambda: new LambdaClient({ ...common, ...endpointFor('STS') }),
        ssm,
        kms,
        cloudformation: new CloudFormationClient({ ...common, ...endpointFor('STS') }),
        cloudwatch: new CloudWatchClient({ ...common, ...endpointFor('STS') }),
        sns: new SNSClient({ ...common, ...endpointFor('SNS') }),
        scheduler: new SchedulerClient({ ...common, ...endpointFor('STS') }),
        sts,
        ec2: new EC2Client({ ...common, ...endpointFor('EC2') }),
      },
      stack,
      keyId: deployment.custodyKey,
      topic: deployment.topicArn,
      clock,
    }),
    clock,
    output,
    keys: new Keys({
      client: kms,
      keyId: deployment.custodyKey,
    }),
    kmsKeys: new KmsKeys({
      clientFor: (place) => new KMSClient({ ...common, ...place, ...endpointFor('KMS') }),
    }),
    workflow: new Workflow({
      client: new SFNClient({ ...common, ...endpointFor('SFN') }),
      stateMachine: deployment.stateMachineArn,
    }),
    whoAmI: () => getCallerArn(sts),
    async asRole() {
      return this;
    },
    confirm: async () => true,
    ask: async () => null,
    interrupted: () => new AbortController().signal,
  };
};

/** Builds the context of a command that the operator with this ARN runs against a local cloud. */
export const cloudContext = (cloud: Cloud, arn: string, output: Output): Context => {
  const { deployment, approvalsUrl, clock } = cloud;
  return createLocalContext(cloud.endpoints, cloud.credentials(arn), {
    deployment,
    approvalsUrl,
    clock,
    output,
  });
};
