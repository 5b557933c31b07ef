/** The lease table, its encryption key and its alarms. */
import { alarm, batonMetric, metric, metricMath } from '../helpers/alarms.ts';
import {
  getArn,
  logGroupArns,
  ref,
  stackTags,
  sub,
  when,
  type Resources,
} from '../helpers/cloudformation.ts';
import { allowOnKey, fromThisAccount } from '../helpers/iam.ts';
import { keyProperties } from '../helpers/kms.ts';
import type { Intrinsic, Properties } from '../helpers/values.ts';

const replica = (region: Intrinsic, keyArn: Intrinsic): Properties => ({
  Region: region,
  DeletionProtectionEnabled: true,
  PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true },
  SSESpecification: { KMSMasterKeyId: keyArn },
});

const useKey = [
  'kms:Decrypt',
  'kms:DescribeKey',
  'kms:Encrypt',
  'kms:GenerateDataKey',
  'kms:GenerateDataKeyWithoutPlaintext',
  'kms:ReEncryptFrom',
  'kms:ReEncryptTo',
] as const;
const publishEncrypted = ['kms:Decrypt', 'kms:GenerateDataKey'] as const;
const callerInAccount = { 'kms:CallerAccount': ref('AWS::AccountId') };

/** In any Region, because a replica uses this key too. */
const dynamoDb = sub('dynamodb.*.${AWS::URLSuffix}');
const regional = (service: string): Intrinsic => sub(service + '.${AWS::Region}.${AWS::URLSuffix}');

export const table = {
  // One partition key and no TTL, index or stream, so that the table can also be strongly
  // consistent across three Regions.
  LeaseTable: {
    Type: 'AWS::DynamoDB::GlobalTable',
    Condition: 'Home',
    // Retained even after a failed first deployment: deletion protection would fail the rollback.
    DeletionPolicy: 'Retain',
    UpdateReplacePolicy: 'Retain',
    Properties: {
      AttributeDefinitions: [{ AttributeName: 'pk', AttributeType: 'S' }],
      KeySchema: [{ AttributeName: 'pk', KeyType: 'HASH' }],
      BillingMode: 'PAY_PER_REQUEST',
      // The default is last-writer-wins, where each replica evaluates a conditional write alone.
      // Such a table cannot serve as a lock.
      MultiRegionConsistency: when('HasReplicas', 'STRONG'),
      SSESpecification: { SSEEnabled: true, SSEType: 'KMS' },
      Replicas: [
        { ...replica(ref('AWS::Region'), getArn('TableKey')), Tags: stackTags },
        when('HasReplicas', replica(ref('ReplicaRegion1'), ref('ReplicaKeyArn1'))),
        when('HasReplicas', replica(ref('ReplicaRegion2'), ref('ReplicaKeyArn2'))),
      ],
    },
  },

  // Encrypts the table, the topic, the queue and the logs. It is usable only through those
  // services, so no node or function needs a KMS permission for it.
  TableKey: {
    Type: 'AWS::KMS::Key',
    // Retained whenever the table is.
    DeletionPolicy: 'Retain',
    UpdateReplacePolicy: 'Retain',
    Properties: keyProperties('table, topic, queue and logs', [
      // Any principal of this account that the service itself authorizes, but none directly.
      allowOnKey('ThroughServices', { AWS: '*' }, useKey, {
        StringEquals: callerInAccount,
        // CloudWatch Logs requires access for the caller, in addition to its own principal below.
        StringLike: { 'kms:ViaService': [dynamoDb, ...['sns', 'sqs', 'logs'].map(regional)] },
      }),
      // DynamoDB keeps its access to the table through grants to itself.
      allowOnKey('TableGrants', { AWS: '*' }, 'kms:CreateGrant', {
        StringEquals: callerInAccount,
        StringLike: { 'kms:ViaService': dynamoDb },
        Bool: { 'kms:GrantIsForAWSResource': 'true' },
      }),
      // Alarms publish to the topic.
      allowOnKey(
        'Alarms',
        { Service: 'cloudwatch.amazonaws.com' },
        publishEncrypted,
        fromThisAccount,
      ),
      // Undelivered events go to the queue. EventBridge passes no source to KMS, so it is the
      // queue's policy that names the rules.
      allowOnKey('DeadLetters', { Service: 'events.amazonaws.com' }, publishEncrypted),
      allowOnKey('Logs', { Service: regional('logs') }, useKey, {
        ArnLike: { 'kms:EncryptionContext:aws:logs:arn': logGroupArns },
      }),
    ]),
  },

  ...alarm('TableThrottled', {
    condition: 'Home',
    description:
      'baton status - Reads or writes of the lease table were throttled in 2 of 3 minutes. ' +
      'Active-active validators, and those with onControlPlaneLoss: stop, miss duties while their ' +
      'requests fail. Risk of two signers: no.',
    // FILL, because alarms on AWS/DynamoDB may keep their state when data is missing, regardless of
    // TreatMissingData.
    math: metricMath('throttles', 'FILL(m1, 0) + FILL(m2, 0)', [
      metric('AWS/DynamoDB', 'ReadThrottleEvents', { TableName: ref('LeaseTable') }, 'Sum'),
      metric('AWS/DynamoDB', 'WriteThrottleEvents', { TableName: ref('LeaseTable') }, 'Sum'),
    ]),
    minutes: 3,
    breachingMinutes: 2,
    missingData: 'notBreaching',
    notify: 'onAlarmAndOk',
  }),
  ...alarm('TableUnsafe', {
    condition: 'Home',
    description:
      'baton status - The lease table is unsafe for one of two reasons. If it has replicas ' +
      'without strong consistency, its conditional writes do not lock: pause every validator ' +
      'first. If it was restored and nobody has adopted it, Baton releases no key. Risk of two ' +
      'signers: YES, when two Regions write. Do not start a failover.',
    metric: batonMetric('TableUnsafe'),
    minutes: 1,
    missingData: 'ignore',
    notify: 'onAlarmAndOk',
  }),
} satisfies Resources;
