import { GetCallerIdentityCommand, type STSClient } from '@aws-sdk/client-sts';
import { BatonError } from '../../core/errors.ts';

export const localCloudAdvice =
  'Start it with baton local, then: eval "$(baton local env)". For AWS, open a new terminal.';

/** AWS uses these names for a wrong secret too, so only the message shows a wrong clock. */
const isClockSkew = ({ name, message }: Error): boolean =>
  ['RequestExpired', 'RequestTimeTooSkewed'].includes(name) ||
  /Signature (expired|not yet current)/.test(message);

/** Only the first line, because after a wrong signature AWS quotes the request and its token. */
export const formatRefusal = ({ name, message }: Error): string =>
  `${name}: ${message.split('\n', 1).join('').slice(0, 600)}`;

/** The next step after AWS, or the SDK, has refused the caller's credentials. */
export const adviseOnRefusal = (error: Error, profile = process.env['AWS_PROFILE']): string => {
  const option = profile === undefined ? '' : ` --profile ${profile}`;
  if (process.env['BATON_LOCAL'] !== undefined) {
    return `This terminal points at a local cloud that has stopped or restarted. ${localCloudAdvice}`;
  }
  if (isClockSkew(error)) {
    return 'This machine’s clock is wrong by minutes. Set it: sudo timedatectl set-ntp true';
  }
  if (/^ExpiredToken/.test(error.name)) {
    return 'The session has expired. Open a new one, or unset AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN.';
  }
  if (/^(InvalidClientTokenId|UnrecognizedClient|SignatureDoesNotMatch)/.test(error.name)) {
    return `The access key is wrong, inactive or deleted. Store a valid one: aws configure${option}`;
  }
  return `Test the credentials and the network: aws sts get-caller-identity${option}`;
};

export const noCredentials = (cause: unknown): BatonError =>
  new BatonError(
    'InputInvalid',
    `AWS could not authenticate you: ${formatRefusal(cause as Error)}`,
    {
      reason: 'CredentialsInvalid',
      cause,
      fix: adviseOnRefusal(cause as Error),
    },
  );

/**
 * The caller's ARN, from STS.
 * @throws BatonError InputInvalid if there are no valid credentials.
 */
export const getCallerArn = async (client: STSClient): Promise<string> => {
  try {
    const { Arn } = await client.send(new GetCallerIdentityCommand({}));
    if (Arn !== undefined) return Arn;
    throw new Error('STS returned no ARN');
  } catch (cause) {
    throw noCredentials(cause);
  }
};
