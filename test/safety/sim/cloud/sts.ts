import type { AwsCredentials } from '../../../../adapters/aws/reach.ts';
import { durationMs } from '../../../../core/safety/time.ts';
import { isCredentialRejection } from '../../../../guard/aws/aws-failures.ts';
import { createRenewingProvider } from '../../../../guard/aws/credentials.ts';
import { ServiceError } from '../../../../local/aws/server.ts';
import type { Clients } from './clients.ts';
import type { Caller, Wire } from './network.ts';
import type { Scheduler } from '../scheduler.ts';

/** A guard's credentials: sessions that expire, renewed by the guard's real provider. */

/**
 * - `role`: the guard assumes its role through STS, as `baton node add` sets it up.
 * - `file`: the SSM agent of a hybrid node keeps them in a file, which does not say when they
 *   expire. The file holds expired ones until `renewedAtMs`.
 */
export type CredentialSource =
  { readonly kind: 'role' } | { readonly kind: 'file'; readonly renewedAtMs: number };

const sessionMs = 3_600_000;
/** Three attempts of 3 s. */
const stsTimeoutMs = 9_000;

interface SessionOptions {
  readonly scheduler: Scheduler;
  readonly wire: Wire;
  readonly caller: Caller;
  readonly source: CredentialSource;
}

/** The key's id says when the session really ends. */
const issue = (expiresAtMs: number): AwsCredentials => ({
  accessKeyId: String(expiresAtMs),
  secretAccessKey: 'secret',
});

const fetchSession = async (options: SessionOptions): Promise<AwsCredentials> => {
  const { scheduler, wire, caller, source } = options;
  if (source.kind === 'file') {
    return issue(scheduler.nowMs < source.renewedAtMs ? 0 : scheduler.nowMs + sessionMs);
  }
  const expiration = new Date(caller.proc.clock.epochMs() + sessionMs);
  return (await wire.call(
    { ...caller, timeoutMs: stsTimeoutMs },
    {
      service: 'sts',
      site: 'AssumeRole',
      kind: 'read',
      effect: () => ({ ...issue(scheduler.nowMs + sessionMs), expiration }),
    },
  )) as AwsCredentials;
};

interface Client {
  send(command: never, options?: { abortSignal?: AbortSignal }): Promise<unknown>;
}

/** Makes DynamoDB and KMS reject the guard's requests while its session is expired. */
export const withSession = (clients: Clients, options: SessionOptions): Clients => {
  const { scheduler, wire, caller } = options;
  const provider = createRenewingProvider({
    fetch: () => fetchSession(options),
    clock: caller.proc.clock,
    waitMs: durationMs(caller.timeoutMs),
    onFailure: () => undefined,
  });
  const authenticate = (service: 'dynamo' | 'kms'): Client => ({
    send: async (command, sendOptions) => {
      const { accessKeyId } = await provider.credentials();
      if (Number(accessKeyId) > scheduler.nowMs) {
        return (clients[service] as Client).send(command, sendOptions);
      }
      const effect = (): never => {
        throw new ServiceError('ExpiredTokenException', 'The security token is expired');
      };
      const signal = sendOptions?.abortSignal;
      return wire
        .call(caller, { service, site: 'Expired', kind: 'read', signal, effect })
        .catch((error: unknown) => {
          // As in guard/aws/aws-connection.ts, only the table's client reports a rejection.
          if (service === 'dynamo' && isCredentialRejection(error)) provider.onRejected();
          throw error;
        });
    },
  });
  return { ...clients, dynamo: authenticate('dynamo'), kms: authenticate('kms') } as Clients;
};
