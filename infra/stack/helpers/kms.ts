import { throwawayPrefix } from '../../../core/self-test/ids.ts';
import { iamArn, partitionArn, stack, stackTags, sub } from './cloudformation.ts';
import {
  accountRoot,
  allowOnKey,
  policyDocument,
  present,
  type PolicyCondition,
  type Statements,
} from './iam.ts';
import type { Properties } from './values.ts';

/** Administration only: no cryptographic operation, and no CreateGrant. */
const administer = allowOnKey('Administer', accountRoot, [
  'kms:CancelKeyDeletion',
  'kms:CreateAlias',
  'kms:DeleteAlias',
  'kms:DescribeKey',
  'kms:DisableKey',
  'kms:DisableKeyRotation',
  'kms:EnableKey',
  'kms:EnableKeyRotation',
  'kms:GetKeyPolicy',
  'kms:GetKeyRotationStatus',
  'kms:ListGrants',
  'kms:ListKeyPolicies',
  'kms:ListKeyRotations',
  'kms:ListResourceTags',
  'kms:PutKeyPolicy',
  'kms:RetireGrant',
  'kms:RevokeGrant',
  'kms:ScheduleKeyDeletion',
  'kms:TagResource',
  'kms:UntagResource',
  'kms:UpdateAlias',
  'kms:UpdateKeyDescription',
]);

export const keyProperties = (purpose: string, statements: Statements): Properties => ({
  Description: sub(`Baton ${stack}, ${purpose}`),
  EnableKeyRotation: true,
  PendingWindowInDays: 30,
  Tags: stackTags,
  KeyPolicy: policyDocument([administer, ...statements]),
});

// The conditions below are used twice: in the policy of CustodyKey and in the policies of its
// users.

/**
 * Matches a key in the vault, whose encryption context is `{validator}`, but none sealed for a
 * node.
 */
export const vaultContext = {
  'ForAllValues:StringEquals': { 'kms:EncryptionContextKeys': ['validator'] },
  Null: present('kms:EncryptionContext:validator'),
} satisfies PolicyCondition;

export const onSameKey = { Bool: { 'kms:ReEncryptOnSameKey': 'true' } } satisfies PolicyCondition;

const nodeContextKeys = ['validator', 'node', 'term'];
const nodeContextPresent = present(...nodeContextKeys.map((key) => `kms:EncryptionContext:${key}`));

/** Matches a re-encryption for one validator, node and term. */
export const sealForNode = {
  'ForAllValues:StringEquals': { 'kms:EncryptionContextKeys': nodeContextKeys },
  Null: nodeContextPresent,
  ...onSameKey,
} satisfies PolicyCondition;

/**
 * Matches a grant of Decrypt alone, for one validator, node and term, to a node of this account.
 */
export const grantToNode = {
  StringEquals: { 'kms:GrantConstraintType': 'EncryptionContextEquals' },
  StringLike: {
    'kms:GranteePrincipal': [
      iamArn('role/${NodeRolePrefix}*'),
      partitionArn('sts::${AWS::AccountId}:assumed-role/${NodeRolePrefix}*/*'),
    ],
  },
  'ForAllValues:StringEquals': {
    'kms:GrantOperations': ['Decrypt'],
    'kms:EncryptionContextKeys': nodeContextKeys,
  },
  Null: { ...present('kms:GrantOperations'), ...nodeContextPresent },
} satisfies PolicyCondition;

const throwawayIds = { 'kms:EncryptionContext:validator': `${throwawayPrefix}*` };

export const selfTestRoleArn = iamArn(`role/${stack}-self-test`);

/** Matches a key of the self-test's throwaway validators, in the vault or sealed for a node. */
export const throwawayContext = {
  StringLike: throwawayIds,
  'ForAllValues:StringEquals': { 'kms:EncryptionContextKeys': nodeContextKeys },
  Null: present('kms:EncryptionContext:validator'),
} satisfies PolicyCondition;

/** The self-test could decrypt a real key that was sealed under one of its ids. */
export const notThrowaway = { StringNotLike: throwawayIds } satisfies PolicyCondition;

/** Matches the same grant as `grantToNode`, but to the self-test, and for a throwaway key only. */
export const grantToSelfTest = {
  ...grantToNode,
  StringEquals: { ...grantToNode.StringEquals, 'kms:GranteePrincipal': selfTestRoleArn },
  StringLike: throwawayIds,
} satisfies PolicyCondition;
