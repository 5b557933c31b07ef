import { expect, test } from 'vitest';
import { evaluateAccess } from './ask.ts';
import { denied } from './denied/index.ts';
import { toAccessRequest, slackParameter, stacks, stacksWith } from './denied/names.ts';
import type { Policy, Statement } from './stack.ts';

/**
 * Negative controls: removing one condition lets a denied call through. This shows that each
 * condition is needed, and that the tables of denied calls can fail.
 */

type Change = (policy: Policy) => Policy;

const eachStatement =
  (change: (statement: Statement) => Statement | null, holder?: string): Change =>
  (policy) => {
    if (holder !== undefined && policy.holder !== holder) return policy;
    return {
      ...policy,
      statements: policy.statements.flatMap((statement) => change(statement) ?? []),
    };
  };

const conditionWithout = (
  statement: Statement,
  key: string,
  whether: (operator: string) => boolean,
): Statement => {
  const kept = Object.entries(statement.Condition ?? {}).map(([operator, conditions]) => {
    const rest = Object.entries(conditions).filter(([name]) => name !== key || !whether(operator));
    return [operator, Object.fromEntries(rest)] as const;
  });
  const { Condition: _, ...bare } = statement;
  const left = kept.filter(([, conditions]) => Object.keys(conditions).length > 0);
  return left.length === 0 ? bare : { ...bare, Condition: Object.fromEntries(left) };
};

interface Removal {
  /** The condition key, or a description where there is none. */
  readonly removed: string;
  readonly change: Change;
}

/** Removes the comparisons on this key, but keeps its Null check. */
const without = (key: string, holder?: string): Removal => ({
  removed: key,
  change: eachStatement(
    (statement) => conditionWithout(statement, key, (operator) => operator !== 'Null'),
    holder,
  ),
});
/** Removes the check that this key is present. */
const withoutNull = (key: string): Removal => ({
  removed: `Null of ${key}`,
  change: eachStatement((statement) =>
    conditionWithout(statement, key, (operator) => operator === 'Null'),
  ),
});
const withoutDenial = (sid: string, removed: string): Removal => ({
  removed,
  change: eachStatement((statement) => (statement.Sid === sid ? null : statement)),
});

/** The call that each removal allows. */
const controls: readonly (readonly [why: string, Removal])[] = [
  ["a node reads another validator's lease", without('dynamodb:LeadingKeys')],
  ["watch takes over another vantage's watcher", without('dynamodb:LeadingKeys')],
  ['a read without a key in its context', withoutNull('dynamodb:LeadingKeys')],
  ['assess reads an item without a key in the context', withoutNull('dynamodb:LeadingKeys')],
  [
    "a node writes an attribute that is not the guard's",
    withoutDenial('OnlyGuardFields', 'dynamodb:Attributes'),
  ],
  ['take-term names a holder', without('dynamodb:Attributes')],
  ['a requester reads the task token', without('dynamodb:Attributes')],
  ['a write without attributes in its context', withoutNull('dynamodb:Attributes')],
  ['a requester reads all attributes while listing only some', without('dynamodb:Select')],
  [
    "a requester decrypts Slack's secrets as those of a vantage",
    without('kms:EncryptionContext:PARAMETER_ARN'),
  ],
  ['a command to a machine without the tag', without('ssm:resourceTag/baton')],
  ['fence stops a machine without the tag', without('ec2:ResourceTag/baton')],
  ['a grant to a role that is not a node', without('kms:GranteePrincipal')],
  ['a grant into another account', without('kms:GranteePrincipal')],
  ['the self-test takes the term of a real validator', without('dynamodb:LeadingKeys')],
  ['the self-test seals a key for a real validator', without('kms:EncryptionContext:validator')],
  ['release-key grants a real key to the self-test', without('kms:EncryptionContext:validator')],
  ['a custodian seals a key under a reserved id', without('kms:EncryptionContext:validator')],
  [
    'the self-test stops a machine through an alarm',
    withoutDenial('OnlyNotify', 'cloudwatch:AlarmActions'),
  ],
  ['a grant for more than Decrypt', without('kms:GrantOperations')],
  ['a grant for more contexts than one', without('kms:GrantConstraintType')],
  ['a grant for every term', withoutNull('kms:EncryptionContext:term')],
  ['a grant for every node', withoutNull('kms:EncryptionContext:node')],
  ['a grant for every validator', withoutNull('kms:EncryptionContext:validator')],
  ['release-key passes on what was sealed for another node', without('kms:EncryptionContextKeys')],
  ['release-key moves the sealed key under another key', without('kms:ReEncryptOnSameKey')],
  ['an administrator gives a grant', without('aws:PrincipalArn', 'CustodyKey')],
  ['a custodian gives a grant in a later term', without('kms:EncryptionContext:term')],
  ["an administrator uses the table's key past the table", without('kms:ViaService')],
  ["another account uses the table's key through DynamoDB", without('kms:CallerAccount')],
  [
    "a user creates a grant on the table's key that is not for DynamoDB",
    without('kms:GrantIsForAWSResource'),
  ],
  ["another account's alarm uses the key", without('aws:SourceAccount', 'TableKey')],
  ["another account's alarm publishes to the topic", without('aws:SourceAccount', 'TopicPolicy')],
  ['another rule fills the queue', without('aws:SourceArn', 'DeadLetterQueuePolicy')],
  ["another workflow assumes the workflow's role", without('aws:SourceArn', 'FailoverRole')],
  ['another log group uses the key', without('kms:EncryptionContext:aws:logs:arn')],
  ['a role without a second factor', without('aws:MultiFactorAuthPresent')],
  ["a session under another user's name", without('sts:RoleSessionName')],
  ['a deployer passes a role to a machine', without('iam:PassedToService')],
  ['a deployer creates a role with a wider boundary', without('iam:PermissionsBoundary')],
  ["a node signs with another validator's key", without('aws:ResourceTag/baton-validator')],
  ['a node signs by another algorithm', without('kms:SigningAlgorithm')],
  ['a node signs a digest', without('kms:MessageType')],
  [
    'an administrator signs with a key in KMS',
    withoutDenial('OnlyTheNodesSign', 'the denial of signing'),
  ],
  [
    'a node that the key policy does not name signs in KMS',
    withoutDenial('OnlyTheNodesSign', 'the denial of signing'),
  ],
  ['a message over plain HTTP', withoutDenial('OnlyEncrypted', 'aws:SecureTransport')],
  [
    'a user with both policies starts a failover',
    withoutDenial('NeverRequest', 'the denial of starting'),
  ],
  ['an administrator closes a page', withoutDenial('OnlyBaton', 'aws:PrincipalIsAWSService')],
  ['a node quiets an alarm', withoutDenial('NeverMeasure', 'cloudwatch:namespace')],
  ["a deployer changes a neighbour's function", without('aws:ResourceTag/baton')],
  ['a user with both policies approves', withoutDenial('NeverApprove', 'the denial of approving')],
  [
    'a deployer who may change roles becomes a node',
    withoutDenial('NeverPeopleOrNodes', 'the denial on node and operator roles'),
  ],
];

test.for(controls)('a removal allows: %s', async ([description, { change }]) => {
  const item = denied.find((call) => call.why === description);
  if (!item) throw new Error(`no denied call is about: ${description}`);
  const place = item.in ?? 'home';
  expect((await evaluateAccess(stacks[place], toAccessRequest(item))).allowed).toBe(false);
  expect((await evaluateAccess(stacksWith(change)[place], toAccessRequest(item))).allowed).toBe(
    true,
  );
});

test.each(['RequesterPolicy', 'ApproverPolicy', 'CustodianPolicy'])(
  '%s denies the Slack secrets, whatever else is allowed',
  async (policy) => {
    const everything = { Effect: 'Allow', Action: '*', Resource: '*' } as const;
    const also: Change = (item) =>
      item.holder === policy ? { ...item, statements: [...item.statements, everything] } : item;
    const read = { who: { policy, name: 'somebody' }, resource: slackParameter };
    for (const action of [
      'ssm:GetParameter',
      'ssm:GetParameters',
      'ssm:GetParameterHistory',
      'ssm:GetParametersByPath',
    ]) {
      expect([
        action,
        (await evaluateAccess(stacksWith(also).home, { ...read, action })).allowed,
      ]).toEqual([action, false]);
    }
    const other = {
      ...read,
      action: 'ssm:GetParameter',
      resource: slackParameter.replace('slack', 'other'),
    };
    expect((await evaluateAccess(stacksWith(also).home, other)).allowed).toBe(true);
  },
);

test('every kind of condition in the template has a control', () => {
  const kinds = new Set(
    [stacks.home, stacks.bounded].flatMap(({ identity, resource }) =>
      [...Object.values(identity).flat(), ...Object.values(resource)].flatMap(({ statements }) =>
        statements.flatMap(({ Condition }) =>
          Object.values(Condition ?? {}).flatMap((options) => Object.keys(options)),
        ),
      ),
    ),
  );
  const held = new Set(controls.map(([, { removed }]) => removed.replace('Null of ', '')));
  // A missing tag already disables its statement, so the Null check only makes that explicit.
  const redundantNullChecks = /^aws:PrincipalTag\/baton-node$/;
  expect([...kinds].filter((key) => !held.has(key) && !redundantNullChecks.test(key))).toEqual([]);
  expect(kinds.size).toBe(34);
});
