import { defaultProvider } from '@aws-sdk/credential-provider-node';
import { type ClientOptions, sts } from '../adapters/aws/clients.ts';
import { assumeRole, type AwsCredentials } from '../adapters/aws/reach.ts';
import type { Clock, DurationMs } from '../core/safety/time.ts';
import { systemClock } from '../adapters/os/clock.ts';
import type { GuardConfig } from './config.ts';

/** The AWS credentials of the guard. */

/** A session lasts an hour, so the guard tolerates an STS outage of 55 minutes. */
const renewMs = 300_000;
const retryMs = 10_000;

interface RenewalOptions {
  readonly fetch: () => Promise<AwsCredentials>;
  readonly clock: Clock;
  /** How long a call waits while there are no valid credentials. */
  readonly waitMs: DurationMs;
  readonly log: (message: string) => void;
}

/**
 * Renews in the background, so that a read of the lease never waits for STS while the current
 * credentials are valid.
 */
export const createRenewingProvider = ({
  fetch,
  clock,
  waitMs,
  log,
}: RenewalOptions): (() => Promise<AwsCredentials>) => {
  let current: AwsCredentials | undefined;
  let renewal: Promise<void> | undefined;
  let dueMs = -Infinity;
  const renew = async (): Promise<void> => {
    try {
      current = await fetch();
      dueMs = clock.monotonicMs() + renewMs;
    } catch (error) {
      dueMs = clock.monotonicMs() + retryMs;
      log(`AWS gives no credentials: ${(error as Error).name}.`);
    }
    renewal = undefined;
  };
  return async () => {
    if (clock.monotonicMs() >= dueMs) renewal ??= renew();
    if (renewal && (!current || (current.expiration?.getTime() ?? Infinity) <= clock.epochMs())) {
      const stopWaiting = new AbortController();
      await Promise.race([renewal, clock.sleep(waitMs, stopWaiting.signal).catch(() => undefined)]);
      stopWaiting.abort();
    }
    if (!current) throw new Error('the guard has no credentials yet');
    // The SDK caches credentials until they expire. This date makes it call the provider for every
    // request.
    return { ...current, expiration: new Date(clock.epochMs()) };
  };
};

/**
 * On a hybrid node the SSM agent replaces the credentials file twice an hour, and the SDK would
 * read it only once.
 */
const loadMachineCredentials = (): Promise<AwsCredentials> =>
  defaultProvider({ ignoreCache: true })();

export const createCredentials = (
  { role, node, timing }: GuardConfig,
  region: string,
  log: RenewalOptions['log'],
): Pick<ClientOptions, 'credentials'> => {
  if (role === undefined && !node.startsWith('mi-')) return {};
  const fetch = async (): Promise<AwsCredentials> => {
    if (role === undefined) return loadMachineCredentials();
    const client = sts({ region, credentials: loadMachineCredentials });
    return assumeRole(client, { RoleArn: role, RoleSessionName: node }).finally(() =>
      client.destroy(),
    );
  };
  return {
    credentials: createRenewingProvider({
      fetch,
      clock: systemClock,
      waitMs: timing.readTimeoutMs,
      log,
    }),
  };
};
