/**
 * The policies for a node's own role, and the bucket from which nodes install their guard. The role
 * carries the tags `baton-node` (its i-… or mi-… id), `baton-validator`, `baton-validator-2` and
 * so on.
 */
import { maxValidatorsPerMachine } from '../../../core/guard/machine-limit.ts';
import { arn, getArn, partitionArn, stack, type Resources } from '../helpers/cloudformation.ts';
import { allow, deny, managedPolicy, present, type PolicyCondition } from '../helpers/iam.ts';
import { describeTable, parameterArnInAnyRegion, signingKeyArns } from '../helpers/statements.ts';

const nodeTag = 'aws:PrincipalTag/baton-node';
const node = '${' + nodeTag + '}';

/**
 * The default for a missing tag. Without one, IAM may ignore the whole statement, and a statement for
 * each tag would not fit. No tag's value and no validator's id can contain this character.
 */
const unset = '!';

/** The validators that a role's tags name, as policy variables. */
const validators = Array.from({ length: maxValidatorsPerMachine }, (_, index) => {
  const suffix = index === 0 ? '' : `-${index + 1}`;
  return '${' + `aws:PrincipalTag/baton-validator${suffix}, '${unset}'` + '}';
});

const leaseTable = getArn('LeaseTable');

const leaseKeys = validators.map((validator) => `lease#${validator}`);
/** A report, and its side items such as #table and #client. */
const reportKeys = validators.flatMap((validator) => [
  `node#${validator}#${node}`,
  `node#${validator}#${node}#*`,
]);
const memberKeys = validators.map((validator) => `member#${validator}#${node}`);
const arbiterKeys = validators.flatMap((validator) => [
  `arbiter#${validator}`,
  `arbiter#${validator}#*`,
]);

/** Matches only these items, and none that a missing tag's default names. */
const onlyItems = (keys: readonly string[], ...required: readonly string[]): PolicyCondition => ({
  'ForAllValues:StringLike': { 'dynamodb:LeadingKeys': keys },
  'ForAllValues:StringNotLike': { 'dynamodb:LeadingKeys': `*#${unset}*` },
  Null: present('dynamodb:LeadingKeys', nodeTag, ...required),
});

const withOtherAttributes = (attributes: readonly string[]): PolicyCondition => ({
  'ForAnyValue:StringNotEquals': { 'dynamodb:Attributes': attributes },
});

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

const claimAttributes = ['pk', 'phase', 'watermark', 'claimed', 'attempt', 'version'];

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
      deny(
        'OnlyGuardFields',
        'dynamodb:PutItem',
        leaseTable,
        withOtherAttributes(reportAttributes),
      ),
      describeTable,
      // A second list of the reports would not fit. The wildcard adds what this node wrote itself,
      // and its identity and keys (adapters/aws/stores/term-keys.ts).
      allow('Read', 'dynamodb:GetItem', leaseTable, onlyItems([...leaseKeys, `node#*#${node}`])),
      // `bell` is the wake-up signal that all nodes share. Writing it only makes Watch probe sooner.
      allow(
        'Report',
        'dynamodb:PutItem',
        leaseTable,
        onlyItems([...reportKeys, 'bell'], 'dynamodb:Attributes'),
      ),
    ],
  }),
  // For active-active signing (`custody: gate`), in addition to NodePolicy.
  GateNodePolicy: managedPolicy({
    condition: 'Home',
    name: 'gate-node',
    description: 'A node of Baton whose signer asks the arbiter before each signature.',
    statements: [
      // The arbiters' keys fit only once, so reads and claims share them, and denials limit a claim.
      deny(
        'OnlyClaimFields',
        'dynamodb:UpdateItem',
        leaseTable,
        withOtherAttributes(claimAttributes),
      ),
      deny('NeedFields', 'dynamodb:UpdateItem', leaseTable, {
        Null: { 'dynamodb:Attributes': 'true' },
      }),
      allow(
        'Member',
        'dynamodb:GetItem',
        leaseTable,
        onlyItems(memberKeys.flatMap((key) => [key, `${key}#table`])),
      ),
      allow(
        'Claim',
        ['dynamodb:GetItem', 'dynamodb:UpdateItem'],
        leaseTable,
        onlyItems(arbiterKeys),
      ),
    ],
  }),
  // For a validator whose key is in KMS, in addition to both policies above.
  SigningNodePolicy: managedPolicy({
    condition: 'HasSigningKeys',
    name: 'signing-node',
    description: 'A node of Baton whose signer signs with a key in KMS.',
    statements: [
      allow('SeeSigningKeys', 'kms:GetPublicKey', signingKeyArns),
      // A key signs only for the validator that its tag names, and only raw Ed25519 messages.
      allow('Sign', 'kms:Sign', signingKeyArns, {
        StringEquals: {
          'aws:ResourceTag/baton-validator': validators,
          'kms:SigningAlgorithm': 'ED25519_SHA_512',
          'kms:MessageType': 'RAW',
        },
        StringNotEquals: { 'aws:ResourceTag/baton-validator': unset },
        Null: present(nodeTag),
      }),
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
