/**
 * The KMS key that seals the validators' keys, and the two functions that release them. Neither
 * function ever sees a key: KMS re-encrypts it internally, and only the node may decrypt it. Apart
 * from enrolment, only these two can write the lease's `holder`.
 */
import { getArn, iamArn, ref, stack, when, type Resources } from '../helpers/cloudformation.ts';
import { accountRoot, allow, allowOnKey } from '../helpers/iam.ts';
import {
  grantToNode,
  grantToSelfTest,
  keyProperties,
  notThrowaway,
  onSameKey,
  sealForNode,
  selfTestRoleArn,
  throwawayContext,
  vaultContext,
} from '../helpers/kms.ts';
import { lambda } from '../helpers/lambda.ts';
import { describeTable, logVotes, putItems, readItems, writeLease } from '../helpers/statements.ts';
import { keepWarm, retryPolicy, scheduleStep } from '../helpers/triggers.ts';
import type { Intrinsic } from '../helpers/values.ts';

// The key policy matches roles by name instead of by reference, so that a recreated role still
// works.
const roleAndPermissionSet = (name: string): Intrinsic[] => [
  iamArn(`role/${stack}-${name}`),
  iamArn(`role/aws-reserved/sso.amazonaws.com/*AWSReservedSSO_${stack}-${name}_*`),
];
const custodianArns = [
  ...roleAndPermissionSet('custodian'),
  ...roleAndPermissionSet('operator').map((arn) => when('OnePerson', arn)),
];
const releaserArns = [iamArn(`role/${stack}-release-key`), iamArn(`role/${stack}-reinstate`)];
const byCustodian = { ArnLike: { 'aws:PrincipalArn': custodianArns } };
const byReleaserOrCustodian = {
  ArnLike: { 'aws:PrincipalArn': [...releaserArns, ...custodianArns] },
};

const releaseToNode = [
  allow('OpenVault', 'kms:ReEncryptFrom', getArn('CustodyKey'), vaultContext),
  allow('SealForNode', 'kms:ReEncryptTo', getArn('CustodyKey'), sealForNode),
  allow('GrantToNode', 'kms:CreateGrant', getArn('CustodyKey'), grantToNode),
  allow('GrantToSelfTest', 'kms:CreateGrant', getArn('CustodyKey'), grantToSelfTest),
];

export const keyRelease = {
  // The policy allows Decrypt to no role, operator or administrator. Only a node can decrypt,
  // through the grant for its own term.
  CustodyKey: {
    Type: 'AWS::KMS::Key',
    Condition: 'Home',
    DeletionPolicy: 'RetainExceptOnCreate',
    UpdateReplacePolicy: 'Retain',
    Properties: keyProperties('keys of validators', [
      allowOnKey('Seal', accountRoot, 'kms:GenerateDataKey', {
        ...byCustodian,
        ...vaultContext,
        ...notThrowaway,
      }),
      // A key that was sealed for a node cannot be re-encrypted for another.
      allowOnKey('OpenVault', accountRoot, 'kms:ReEncryptFrom', {
        ...byReleaserOrCustodian,
        ...vaultContext,
        ...onSameKey,
      }),
      // A sealed key can move to or from another KMS key only while an administrator allows it.
      when(
        'CarriesTo',
        allowOnKey('CarryOut', accountRoot, 'kms:ReEncryptFrom', {
          ...byCustodian,
          ...vaultContext,
        }),
      ),
      when(
        'CarriesFrom',
        allowOnKey('CarryIn', { AWS: ref('CarryFromRoleArn') }, 'kms:ReEncryptTo', {
          ...vaultContext,
          ...notThrowaway,
        }),
      ),
      allowOnKey('SealForNode', accountRoot, 'kms:ReEncryptTo', {
        ...byReleaserOrCustodian,
        ...sealForNode,
      }),
      // The only way to obtain Decrypt for a real key.
      allowOnKey('GrantToNode', accountRoot, 'kms:CreateGrant', {
        ...byReleaserOrCustodian,
        ...grantToNode,
      }),
      // The self-test plays the custodian and both nodes of a throwaway validator.
      allowOnKey('SealThrowaway', accountRoot, 'kms:GenerateDataKey', {
        ArnEquals: { 'aws:PrincipalArn': selfTestRoleArn },
        ...throwawayContext,
      }),
      allowOnKey('GrantToSelfTest', accountRoot, 'kms:CreateGrant', {
        ArnEquals: { 'aws:PrincipalArn': releaserArns },
        ...grantToSelfTest,
      }),
    ]),
  },

  ...lambda('ReleaseKey', {
    condition: 'Home',
    entry: 'failover/release-key.ts',
    probes: true,
    description:
      'Seals the key for the new holder and publishes it with the lease, only from FENCED.',
    timeoutSeconds: 30,
    memoryMb: 256,
    namedRole: true,
    statements: [
      readItems([
        'lease#*',
        'node#*',
        'config#*',
        'signed#*',
        'vault#*',
        'breaker#*',
        'quarantine#*',
        'table',
        'fleet',
        'survey#rehearsal#*',
      ]),
      putItems('NoteRehearsal', ['survey#rehearsal#*']),
      putItems('Quarantine', ['quarantine#*']),
      writeLease(['holder', 'releasedTerm', 'sealed', 'watermark']),
      putItems('NameKeys', ['node##keys#*']),
      ...releaseToNode,
      describeTable,
    ],
  }),
  WarmReleaseKey: keepWarm('ReleaseKey'),
  RehearsalSchedule: scheduleStep({
    condition: 'Home',
    description: 'Rehearses the release of each key once a day, as a KMS dry run.',
    rate: 'rate(1 hour)',
    retry: retryPolicy(600, 2),
    target: getArn('ReleaseKeyFunction'),
    input: '{"rehearse":true}',
  }),

  ...lambda('Reinstate', {
    condition: 'Home',
    entry: 'failover/reinstate.ts',
    probes: true,
    description: 'Gives the current holder a new term.',
    timeoutSeconds: 30,
    memoryMb: 256,
    namedRole: true,
    statements: [
      readItems([
        'lease#*',
        'node#*',
        'config#*',
        'signed#*',
        'vault#*',
        'breaker#*',
        'approval#*',
        'quarantine#*',
        'table',
      ]),
      logVotes,
      // Takes a new term and releases the key in a single write.
      writeLease(['holder', 'candidate', 'releasedTerm', 'evidence', 'sealed', 'watermark']),
      putItems('NameKeys', ['node##keys#*']),
      ...releaseToNode,
      describeTable,
    ],
  }),
} satisfies Resources;
