import { defaultProvider } from '@aws-sdk/credential-provider-node';
import { requestLimits, sts } from '../../adapters/aws/clients.ts';
import { assumeRole, type AwsCredentials } from '../../adapters/aws/reach.ts';
import type { Clock, DurationMs } from '../../core/safety/time.ts';
import type { GuardConfig } from '../config/config.ts';

/** The AWS credentials of the guard. */

/** A session lasts an hour, so the guard tolerates an STS outage of 55 minutes. */
const renewMs = 300_000;
/** The pause after a failed renewal doubles from the first to the second. */
const minRetryMs = 1_000;
const maxRetryMs = 8_000;

interface RenewalOptions {
  readonly fetch: () => Promise<AwsCredentials>;
  readonly clock: Clock;
  /** How long a call waits while there are no valid credentials. */
  readonly waitMs: DurationMs;
  readonly onFailure: (error: unknown) => void;
}

export interface RenewingProvider {
  readonly credentials: () => Promise<AwsCredentials>;
  /** Call this when AWS rejects the credentials. The next request then waits for new ones. */
  readonly onRejected: () => void;
}

/**
 * Renews in the background, so that a read of the lease never waits for STS while the current
 * credentials are valid.
 */
export const createRenewingProvider = ({
  fetch,
  clock,
  waitMs,
  onFailure,
}: RenewalOptions): RenewingProvider => {
  let current: AwsCredentials | undefined;
  let isRejected = false;
  let lastError: unknown;
  let renewal: Promise<void> | undefined;
  let dueMs = -Infinity;
  /** The earliest time of the next renewal, even after a rejection. */
  let allowedMs = -Infinity;
  let retryMs = minRetryMs;
  const renew = async (): Promise<void> => {
    try {
      current = await fetch();
      isRejected = false;
      retryMs = minRetryMs;
      allowedMs = clock.monotonicMs() + minRetryMs;
      dueMs = clock.monotonicMs() + renewMs;
    } catch (error) {
      lastError = error;
      allowedMs = clock.monotonicMs() + retryMs;
      retryMs = Math.min(retryMs * 2, maxRetryMs);
      onFailure(error);
    }
    renewal = undefined;
  };
  const isValid = (): boolean =>
    current !== undefined &&
    !isRejected &&
    (current.expiration?.getTime() ?? Infinity) > clock.epochMs();
  const credentials = async (): Promise<AwsCredentials> => {
    const nowMs = clock.monotonicMs();
    if (nowMs >= allowedMs && (nowMs >= dueMs || !isValid())) renewal ??= renew();
    if (renewal && !isValid()) {
      const stopWaiting = new AbortController();
      await Promise.race([renewal, clock.sleep(waitMs, stopWaiting.signal).catch(() => undefined)]);
      stopWaiting.abort();
    }
    if (!current) {
      const error = new Error('the guard has no credentials yet', { cause: lastError });
      throw Object.assign(error, { name: 'CredentialsProviderError' });
    }
    // The SDK caches credentials until they expire. This date makes it call the provider for every
    // request.
    return { ...current, expiration: new Date(clock.epochMs()) };
  };
  return {
    credentials,
    onRejected: () => {
      isRejected = true;
    },
  };
};

/** The variables with which the SDK would look for credentials elsewhere, or send them there. */
const foreignVariables =
  /^AWS_(PROFILE|ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN|WEB_IDENTITY_TOKEN_FILE|CONTAINER_\w+|ENDPOINT_URL)$/;

/**
 * An EC2 node's role trusts only the instance's own credentials, but the SDK prefers whatever root
 * has configured, such as a key and an endpoint for uploading snapshots.
 */
export const ignoreRootAwsSettings = (
  { node }: Pick<GuardConfig, 'node'>,
  env: NodeJS.ProcessEnv,
): void => {
  if (!node.startsWith('i-') || env['AWS_EC2_METADATA_DISABLED'] === 'true') return;
  for (const name of Object.keys(env)) {
    if (foreignVariables.test(name)) Reflect.deleteProperty(env, name);
  }
  env['AWS_SHARED_CREDENTIALS_FILE'] = '/dev/null';
  env['AWS_CONFIG_FILE'] = '/dev/null';
};

/** The credentials of the configured role, or else the machine's own. */
export const fetchCredentials = async (
  { role, node }: Pick<GuardConfig, 'role' | 'node'>,
  region: string,
): Promise<AwsCredentials> => {
  // On a hybrid node the SSM agent replaces the credentials file twice an hour, and the SDK would
  // read it only once.
  const credentials = (): Promise<AwsCredentials> =>
    defaultProvider({ ignoreCache: true, clientConfig: { region, ...requestLimits(3_000) } })();
  if (role === undefined) return credentials();
  const client = sts({ region, credentials });
  return assumeRole(client, { RoleArn: role, RoleSessionName: node }).finally(() =>
    client.destroy(),
  );
};
