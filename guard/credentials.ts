import { defaultProvider } from '@aws-sdk/credential-provider-node';
import { type ClientOptions, sts } from '../adapters/aws/clients.ts';
import { assumeRole, type AwsCredentials } from '../adapters/aws/reach.ts';
import type { Clock, DurationMs } from '../core/safety/time.ts';
import { systemClock } from '../adapters/os/clock.ts';
import type { GuardConfig } from './config.ts';

/** As whom the guard calls AWS. */

/** A session lasts an hour, so STS may be away for 55 minutes before the guard notices. */
const renewMs = 300_000;
const retryMs = 10_000;

interface Renewal {
  readonly fetch: () => Promise<AwsCredentials>;
  readonly clock: Clock;
  /** How long a call waits while there are no valid credentials. */
  readonly waitMs: DurationMs;
  readonly say: (sentence: string) => void;
}

/**
 * Renews in the background: a read of the lease never waits for STS while the last credentials are
 * valid.
 */
export const renewing = ({
  fetch,
  clock,
  waitMs,
  say,
}: Renewal): (() => Promise<AwsCredentials>) => {
  let held: AwsCredentials | undefined;
  let renewal: Promise<void> | undefined;
  let dueMs = -Infinity;
  const renew = async (): Promise<void> => {
    try {
      held = await fetch();
      dueMs = clock.steadyMs() + renewMs;
    } catch (error) {
      dueMs = clock.steadyMs() + retryMs;
      say(`AWS gives no credentials: ${(error as Error).name}.`);
    }
    renewal = undefined;
  };
  return async () => {
    if (clock.steadyMs() >= dueMs) renewal ??= renew();
    if (renewal && (!held || (held.expiration?.getTime() ?? Infinity) <= clock.epochMs())) {
      const enough = new AbortController();
      await Promise.race([renewal, clock.sleep(waitMs, enough.signal).catch(() => undefined)]);
      enough.abort();
    }
    if (!held) throw new Error('the guard has no credentials yet');
    // The SDK keeps credentials until they expire. This date makes it ask here at every call.
    return { ...held, expiration: new Date(clock.epochMs()) };
  };
};

/**
 * On a hybrid node the SSM agent replaces a file of credentials twice an hour, and the SDK would
 * read it only once.
 */
const ofMachine = (): Promise<AwsCredentials> => defaultProvider({ ignoreCache: true })();

export const credentialsOf = (
  { role, node, timing }: GuardConfig,
  region: string,
  say: Renewal['say'],
): Pick<ClientOptions, 'credentials'> => {
  if (role === undefined && !node.startsWith('mi-')) return {};
  const fetch = async (): Promise<AwsCredentials> => {
    if (role === undefined) return ofMachine();
    const client = sts({ region, credentials: ofMachine });
    return assumeRole(client, { RoleArn: role, RoleSessionName: node }).finally(() =>
      client.destroy(),
    );
  };
  return {
    credentials: renewing({ fetch, clock: systemClock, waitMs: timing.readTimeoutMs, say }),
  };
};
