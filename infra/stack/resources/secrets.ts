/**
 * The KMS key for the SSM parameters of Slack, the relay and the power switches. The AWS managed
 * key for SSM is not used, because it would decrypt them for every machine in the account.
 */
import { getArn, ref, stack, sub, when, type Resources } from '../helpers/cloudformation.ts';
import { accountRoot, allowOnKey } from '../helpers/iam.ts';
import { keyProperties } from '../helpers/kms.ts';

const viaSsm = { 'kms:ViaService': sub('ssm.${AWS::Region}.${AWS::URLSuffix}') };

export const secrets = {
  SecretsKey: {
    Type: 'AWS::KMS::Key',
    Condition: 'Home',
    DeletionPolicy: 'RetainExceptOnCreate',
    UpdateReplacePolicy: 'Retain',
    Properties: keyProperties('secrets of Slack, relay and power', [
      allowOnKey('Store', accountRoot, ['kms:Encrypt', 'kms:GenerateDataKey'], {
        StringEquals: viaSsm,
      }),
      // Each role's own policy limits which parameters it reads.
      allowOnKey('FunctionsRead', { AWS: '*' }, 'kms:Decrypt', {
        StringEquals: { 'kms:CallerAccount': ref('AWS::AccountId'), ...viaSsm },
        ArnEquals: {
          'aws:PrincipalArn': [
            getArn('FenceRole'),
            getArn('FenceTestRole'),
            getArn('RejoinRole'),
            getArn('RequestApprovalRole'),
            when('HasSlack', getArn('SlackRole')),
            when('HasSlack', getArn('AnnounceRole')),
            when('HasRelay', getArn('RelayRole')),
          ],
        },
      }),
    ]),
  },
  SecretsKeyAlias: {
    Type: 'AWS::KMS::Alias',
    Condition: 'Home',
    Properties: { AliasName: sub(`alias/${stack}-secrets`), TargetKeyId: ref('SecretsKey') },
  },
} satisfies Resources;
