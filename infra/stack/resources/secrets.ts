/**
 * The KMS key for the SSM parameters of Slack, the relay, the power switches and the vantages. The
 * AWS managed key for SSM is not used, because it would decrypt them for every machine in the account.
 */
import { getArn, ref, stack, sub, when, type Resources } from '../helpers/cloudformation.ts';
import { accountRoot, allowOnKey } from '../helpers/iam.ts';
import { keyProperties } from '../helpers/kms.ts';
import { parameterArn } from '../helpers/statements.ts';

const viaSsm = { 'kms:ViaService': sub('ssm.${AWS::Region}.${AWS::URLSuffix}') };
const vantageSecret = { 'kms:EncryptionContext:PARAMETER_ARN': parameterArn('vantage/*') };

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
      allowOnKey('FunctionsReadVantages', { AWS: '*' }, 'kms:Decrypt', {
        StringEquals: { 'kms:CallerAccount': ref('AWS::AccountId'), ...viaSsm },
        StringLike: vantageSecret,
        ArnEquals: {
          'aws:PrincipalArn': [
            getArn('WatchRole'),
            getArn('AssessRole'),
            getArn('TakeTermRole'),
            getArn('ReleaseKeyRole'),
            getArn('ReinstateRole'),
            getArn('VerifyRole'),
            getArn('AnswerRole'),
            getArn('SelfTestRole'),
          ],
        },
      }),
      // Commands probe too. DoctorPolicy grants this to the operators.
      allowOnKey('OperatorsReadVantages', accountRoot, 'kms:Decrypt', {
        StringEquals: viaSsm,
        StringLike: vantageSecret,
      }),
    ]),
  },
  SecretsKeyAlias: {
    Type: 'AWS::KMS::Alias',
    Condition: 'Home',
    Properties: { AliasName: sub(`alias/${stack}-secrets`), TargetKeyId: ref('SecretsKey') },
  },
} satisfies Resources;
