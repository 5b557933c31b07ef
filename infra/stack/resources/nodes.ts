/**
 * The policies for a node's own role, and the bucket from which nodes install their guard. The role
 * carries the tags `baton-node` (its i-… or mi-… id) and `baton-validator`.
 */
import { arn, getArn, partitionArn, stack, type Resources } from '../helpers/cloudformation.ts';
import { allow, deny, managedPolicy, present, type Statement } from '../helpers/iam.ts';
import { describeTable, parameterArnInAnyRegion, signingKeyArns } from '../helpers/statements.ts';

const nodeTag = 'aws:PrincipalTag/baton-node';
const node = '${' + nodeTag + '}';

/** One of the up to four validators that a node can serve. */
interface Slot {
  readonly sidSuffix: string;
  /** The condition key of the tag that names the validator. */
  readonly tag: string;
  /** That tag's value, as a policy variable. */
  readonly validator: string;
}

/**
 * Each slot needs its own statements, because a missing tag disables every statement that uses it.
 */
const slots = ['', '2', '3', '4'].map((sidSuffix): Slot => {
  const tag = `aws:PrincipalTag/baton-validator${sidSuffix && `-${sidSuffix}`}`;
  return { sidSuffix, tag, validator: '${' + tag + '}' };
});

const leaseTable = getArn('LeaseTable');

const readLease = ({ sidSuffix, tag, validator }: Slot): Statement =>
  allow(`Read${sidSuffix}`, 'dynamodb:GetItem', leaseTable, {
    'ForAllValues:StringEquals': {
      'dynamodb:LeadingKeys': [`lease#${validator}`, `node#${validator}#${node}`],
    },
    Null: present('dynamodb:LeadingKeys', tag, nodeTag),
  });

const writeReport = ({ sidSuffix, tag, validator }: Slot): Statement => {
  const report = `node#${validator}#${node}`;
  // The items #table, #client and #keys, which would not fit into the policy by name.
  const keys = [report, `${report}#*`];
  const required = ['dynamodb:LeadingKeys', 'dynamodb:Attributes'];
  // Only the first slot checks that the tags exist; more checks would not fit into the policy. In
  // the other slots every key contains both tags, so a role that lacks one matches no key.
  if (sidSuffix === '') {
    required.push(tag, nodeTag);
    // The wake-up signal, shared by all nodes. Writing it only makes Watch probe sooner.
    keys.push('bell');
  }
  return allow(`Report${sidSuffix}`, 'dynamodb:PutItem', leaseTable, {
    'ForAllValues:StringLike': { 'dynamodb:LeadingKeys': keys },
    Null: present(...required),
  });
};

const reportAttributes = [
  'pk',
  'validator',
  'node',
  'sequence',
  'writer',
  'after',
  'rival',
  'asks',
  'promised',
  'ceiling',
  'armedTerm',
  'armed',
  'leaseMs',
  'signing',
  'floor',
  'synced',
  'height',
  'build',
  'distress',
  'diskFreeBytes',
  'relinquished',
  'table',
  'term',
  'client',
];

const useArbiter = ({ sidSuffix, tag, validator }: Slot): Statement[] => {
  const member = `member#${validator}#${node}`;
  const arbiterKeys = [`arbiter#${validator}`, `arbiter#${validator}#*`];
  return [
    allow(`Member${sidSuffix}`, 'dynamodb:GetItem', leaseTable, {
      'ForAllValues:StringLike': {
        'dynamodb:LeadingKeys': [member, `${member}#table`, ...arbiterKeys],
      },
      Null: present('dynamodb:LeadingKeys', tag, nodeTag),
    }),
    allow(`Claim${sidSuffix}`, 'dynamodb:UpdateItem', leaseTable, {
      'ForAllValues:StringLike': { 'dynamodb:LeadingKeys': arbiterKeys },
      'ForAllValues:StringEquals': {
        'dynamodb:Attributes': ['pk', 'phase', 'watermark', 'claimed', 'attempt', 'version'],
      },
      Null: present('dynamodb:LeadingKeys', 'dynamodb:Attributes', tag, nodeTag),
    }),
  ];
};

/** A key signs only for the validator that its tag names, and only raw Ed25519 messages. */
const signWithKms = ({ sidSuffix, tag, validator }: Slot): Statement =>
  allow(`Sign${sidSuffix}`, 'kms:Sign', signingKeyArns, {
    StringEquals: {
      'aws:ResourceTag/baton-validator': validator,
      'kms:SigningAlgorithm': 'ED25519_SHA_512',
      'kms:MessageType': 'RAW',
    },
    Null: present(tag, nodeTag),
  });

export const nodes = {
  // A node can write only its own report, so a compromised node can lie only about itself. The
  // policy has no KMS permission: Decrypt comes only from the grant for the node's term.
  NodePolicy: managedPolicy({
    condition: 'Home',
    name: 'node',
    description: 'A node of Baton reads its lease and writes its own report.',
    statements: [
      // AmazonSSMManagedInstanceCore lets a machine read every parameter in the account.
      deny('NeverSecrets', 'ssm:*Parameter*', [
        ...['slack*', 'relay*', 'power*'].map(parameterArnInAnyRegion),
        // A recursive read of a parent path would return the secrets too.
        arn('ssm', 'parameter/'),
        partitionArn(`ssm:*:*:parameter/${stack}`),
        partitionArn(`ssm:*:*:parameter/${stack}/`),
      ]),
      // CloudWatchAgentServerPolicy lets a machine write any metric, which could silence an alarm.
      deny('NeverMeasure', 'cloudwatch:PutMetricData', '*', {
        StringEquals: { 'cloudwatch:namespace': 'Baton' },
      }),
      // One list for all four Report statements, because four copies would not fit into the policy.
      deny('OnlyGuardFields', 'dynamodb:PutItem', leaseTable, {
        'ForAnyValue:StringNotEquals': { 'dynamodb:Attributes': reportAttributes },
      }),
      describeTable,
      ...slots.flatMap((slot) => [readLease(slot), writeReport(slot)]),
    ],
  }),
  // For active-active signing (`custody: gate`), in addition to NodePolicy.
  GateNodePolicy: managedPolicy({
    condition: 'Home',
    name: 'gate-node',
    description: 'A node of Baton whose signer asks the arbiter before each signature.',
    statements: slots.flatMap(useArbiter),
  }),
  // For a validator whose key is in KMS, in addition to both policies above.
  SigningNodePolicy: managedPolicy({
    condition: 'HasSigningKeys',
    name: 'signing-node',
    description: 'A node of Baton whose signer signs with a key in KMS.',
    statements: [
      allow('SeeSigningKeys', 'kms:GetPublicKey', signingKeyArns),
      ...slots.map(signWithKms),
    ],
  }),

  // `baton node add` and `baton upgrade` upload files here. A node downloads each through a
  // presigned URL and verifies its checksum.
  InstallBucket: {
    Type: 'AWS::S3::Bucket',
    Condition: 'Home',
    // CloudFormation cannot delete a bucket that contains files. They expire within a week.
    DeletionPolicy: 'RetainExceptOnCreate',
    UpdateReplacePolicy: 'Retain',
    Properties: {
      PublicAccessBlockConfiguration: {
        BlockPublicAcls: true,
        BlockPublicPolicy: true,
        IgnorePublicAcls: true,
        RestrictPublicBuckets: true,
      },
      LifecycleConfiguration: { Rules: [{ Status: 'Enabled', ExpirationInDays: 7 }] },
    },
  },
} satisfies Resources;
