import { GetCallerIdentityCommand, type STSClient } from '@aws-sdk/client-sts';
import { BatonError } from '../../core/errors.ts';

export const noCredentials = (cause: unknown): BatonError =>
  new BatonError('InputInvalid', `AWS does not know who you are: ${(cause as Error).name}`, {
    reason: 'CredentialsInvalid',
    cause,
    fix: 'Log in (for example: aws sso login) and run it again.',
  });

/**
 * The caller's ARN, from STS.
 * @throws BatonError InputInvalid if there are no valid credentials.
 */
export const getCallerArn = async (client: STSClient): Promise<string> => {
  try {
    const { Arn } = await client.send(new GetCallerIdentityCommand({}));
    if (Arn !== undefined) return Arn;
    throw new Error('the answer holds no ARN');
  } catch (cause) {
    throw noCredentials(cause);
  }
};
