/**
 * The custodian seals keys, writes the configuration and enrols validators. A custodian handles a
 * key once, to seal it, and can never decrypt it afterwards.
 */
import {
  executionArns,
  getArn,
  partitionArn,
  ref,
  when,
  type Resources,
} from '../helpers/cloudformation.ts';
import { allow, allowItems, deny, managedPolicy, role, trustUsers } from '../helpers/iam.ts';
import { grantToNode, sealForNode, vaultContext } from '../helpers/kms.ts';
import {
  anyKeyArn,
  denySecrets,
  parameterArnInAnyRegion,
  listItemNames,
  putItems,
  readApprovals,
} from '../helpers/statements.ts';
import { apiFunctionArns, statusKeys } from './operators.ts';

const custodyKey = getArn('CustodyKey');
const firstTerm = { 'kms:EncryptionContext:term': '1' };

export const custodian = {
  CustodianPolicy: managedPolicy({
    condition: 'Home',
    name: 'custodian',
    description: 'Seals keys and enrols validators of Baton; never starts and never approves.',
    statements: [
      allow('Vault', ['kms:GenerateDataKey', 'kms:ReEncryptFrom'], custodyKey, vaultContext),
      // Enrolment releases the key to its first holder, in term 1 and in no other.
      allow('Seal', 'kms:ReEncryptTo', custodyKey, {
        StringEquals: firstTerm,
        ...sealForNode,
      }),
      allow('Grant', 'kms:CreateGrant', custodyKey, {
        ...grantToNode,
        StringEquals: { ...grantToNode.StringEquals, ...firstTerm },
      }),
      allowItems(
        'Read',
        ['dynamodb:GetItem', 'dynamodb:BatchGetItem'],
        ['lease#*', 'arbiter#*', 'member#*', ...statusKeys, 'vault#*', 'signed#*'],
      ),
      readApprovals(['batch']),
      // Finds retired validators, which the item `fleet` omits.
      listItemNames,
      putItems('Store', [
        'vault#*',
        'config#*',
        'signed#*',
        'fleet',
        'member#*',
        'node##*',
        'table',
      ]),
      allowItems(
        'Enrol',
        'dynamodb:UpdateItem',
        ['lease#*'],
        [
          'pk',
          'validator',
          'term',
          'holder',
          'phase',
          'claim',
          'candidate',
          'releasedTerm',
          'evidence',
          'sealed',
          'watermark',
          'version',
          'attempt',
          // The wake-up signal, which asks the holder for its last duty.
          'call',
        ],
      ),
      // Opens and closes the arbiter of an active-active validator.
      allowItems(
        'Arbiter',
        'dynamodb:UpdateItem',
        ['arbiter#*'],
        ['pk', 'validator', 'lane', 'phase', 'watermark', 'claimed', 'attempt', 'version'],
      ),
      // Enrolment checks the table and the public key of a KMS signing key, and `baton status`
      // checks for a running failover. A list of the signing keys would not fit into the policy.
      allow(
        'Describe',
        [
          'dynamodb:DescribeTable',
          'states:DescribeExecution',
          when('HasSigningKeys', 'kms:GetPublicKey'),
        ],
        [getArn('LeaseTable'), executionArns, when('HasSigningKeys', anyKeyArn)],
      ),
      // The denials of RequesterPolicy and ApproverPolicy, merged to fit into the policy.
      deny(
        'NeverAct',
        [
          'ssm:GetParametersByPath',
          'states:RedriveExecution',
          'states:SendTaskFailure',
          'states:SendTaskHeartbeat',
          'states:SendTaskSuccess',
          'states:StartExecution',
        ],
        '*',
      ),
      deny(
        'NeverBypass',
        ['execute-api:Invoke', 'kms:Decrypt', 'lambda:InvokeFunction', 'lambda:InvokeAsync'],
        [
          when('TwoPeople', partitionArn('execute-api:*:*:${ApprovalsApi}/*')),
          custodyKey,
          ...apiFunctionArns,
        ],
      ),
      denySecrets(parameterArnInAnyRegion),
    ],
  }),
  CarryPolicy: managedPolicy({
    condition: 'CarriesTo',
    name: 'carry',
    description: 'The custodian of Baton carries sealed keys to one other stack.',
    statements: [
      allow('Carry', 'kms:ReEncryptTo', ref('CarryToKeyArn'), vaultContext),
      {
        Sid: 'NowhereElse',
        Effect: 'Deny',
        Action: 'kms:ReEncryptTo',
        NotResource: [custodyKey, ref('CarryToKeyArn')],
      },
    ],
  }),
  CustodianRole: role({
    condition: 'HumanRoles',
    name: 'custodian',
    trust: [trustUsers],
    managedPolicies: [
      ref('CustodianPolicy'),
      ref('DoctorPolicy'),
      when('CarriesTo', ref('CarryPolicy')),
    ],
  }),
} satisfies Resources;
