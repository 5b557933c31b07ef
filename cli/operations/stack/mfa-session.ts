import { IAMClient, ListMFADevicesCommand } from '@aws-sdk/client-iam';
import { GetSessionTokenCommand } from '@aws-sdk/client-sts';
import { requestLimits, sts } from '../../../adapters/aws/clients.ts';
import { adviseOnRefusal, formatRefusal } from '../../../adapters/aws/identity.ts';
import { parseCredentials, type AwsCredentials } from '../../../adapters/aws/reach.ts';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { getPrincipalName } from '../../../core/safety/approval.ts';
import { adviseOnCode, findOwnDevice, isCodeRefused } from './credential-problems.ts';
import { localProfiles, toCredentialsError } from './credentials.ts';

/**
 * Trades an IAM user's access key and one MFA code for a session that carries the MFA. Every role can
 * then be assumed from that session without another code.
 */

/** Returns null if there is no terminal. */
export type Ask = (question: string) => Promise<string | null>;

/** STS takes no passkey or security key. Returns undefined if the user may not list their devices. */
const listDevices = async (): Promise<string[] | undefined> => {
  const listed = await new IAMClient(requestLimits(5_000))
    .send(new ListMFADevicesCommand({}))
    .catch(logAndReturn('Listing MFA devices', undefined));
  return listed?.MFADevices?.map(({ SerialNumber = '' }) => SerialNumber).filter(
    (serial) => !serial.includes(':u2f/'),
  );
};

const findDevice = async (user: string): Promise<string> => {
  const configured = findOwnDevice(await localProfiles.read(), localProfiles.inUse());
  if (configured !== undefined) return configured;
  const name = getPrincipalName(user);
  const namedAfterUser = user.replace(/:user\/.*/, `:mfa/${name}`);
  const [device] = (await listDevices()) ?? [namedAfterUser];
  if (device !== undefined) return device;
  throw toCredentialsError({
    message: `the stack’s roles require MFA, and ${name} has no device that shows codes`,
    fix: 'Add an authenticator app to your IAM user: docs/guides/people.md',
  });
};

/** @throws BatonError InputInvalid. */
export const openMfaSession = async (user: string, ask: Ask): Promise<AwsCredentials> => {
  const device = await findDevice(user);
  const code = await ask(`MFA code of ${device}:`);
  if (code === null) {
    throw toCredentialsError({
      message: 'this needs one of the stack’s roles, and therefore an MFA code typed at a terminal',
      fix: 'Run it at a terminal. For a script, first export a session: docs/guides/people.md#scripts-and-profiles',
    });
  }
  try {
    const command = new GetSessionTokenCommand({ SerialNumber: device, TokenCode: code });
    return parseCredentials(await sts().send(command));
  } catch (cause) {
    const error = cause as Error;
    const fix = isCodeRefused(error)
      ? `${adviseOnCode(device)} To name another, set mfa_serial in your AWS profile.`
      : adviseOnRefusal(error);
    throw toCredentialsError(
      { message: `AWS opened no session with that code (${formatRefusal(error)})`, fix },
      cause,
    );
  }
};
