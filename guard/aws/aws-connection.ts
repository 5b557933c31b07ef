import { guardDynamo, type ClientOptions, kms } from '../../adapters/aws/clients.ts';
import { Keys } from '../../adapters/aws/kms/keys.ts';
import type { Table } from '../../adapters/aws/stores/items.ts';
import { systemClock } from '../../adapters/os/clock.ts';
import { throttleFailures } from '../../adapters/os/failure-log.ts';
import { readProxySetting } from '../../adapters/os/proxy.ts';
import type { GuardClock } from '../../chains/interface/node/guard-clock.ts';
import { BatonError } from '../../core/errors.ts';
import { elapsedMs, epochMs, type Clock, type MonotonicMs } from '../../core/safety/time.ts';
import { explainAwsFailure, isAwsFailure, isCredentialRejection } from './aws-failures.ts';
import type { GuardConfig } from '../config/config.ts';
import { createRenewingProvider, fetchCredentials } from './credentials.ts';

export interface AwsConnection {
  readonly table: Table;
  readonly keys: Keys;
  /** The credentials for the guard's other clients. */
  readonly caller: Pick<ClientOptions, 'credentials'>;
  /** The given clock, with the time that the table's responses show. */
  readonly clock: GuardClock;
}

interface ConnectionOptions {
  readonly region: string;
  readonly log: (message: string) => void;
  readonly clock?: Clock;
}

/**
 * Without a Region no request could be sent. A guard that cannot read the lease is useless, so it
 * fails immediately.
 */
export const requireRegion = (config: GuardConfig): string => {
  const region = config.region ?? process.env['AWS_REGION'];
  if (region !== undefined && region !== '') return region;
  throw new BatonError(
    'ConfigInvalid',
    'region is not set: expected the Region of the lease table',
    {
      field: 'region',
      fix: 'Add "region" to the configuration of the guard.',
    },
  );
};

const logProxy = (log: ConnectionOptions['log']): void => {
  const proxy = readProxySetting();
  if (proxy.state === 'set') log(`Connecting to AWS through the proxy ${proxy.host}.`);
  if (proxy.state === 'unusable') {
    log(`Ignoring https_proxy and connecting to AWS directly: ${proxy.reason}.`);
  }
};

/** NaN without the header. The SDK corrects its own signatures from it if the clock is wrong. */
const parseDateHeader = (response: unknown): number =>
  Date.parse((response as { headers?: Record<string, string> }).headers?.['date'] ?? '');

/**
 * Connects the guard to AWS, and logs each cause of failure once a minute. Only the table's client
 * is observed, because it is polled all the time and so meets a problem first.
 */
export const connectToAws = (
  config: GuardConfig,
  { region, log, clock = systemClock }: ConnectionOptions,
): AwsConnection => {
  logProxy(log);
  let hasLoggedFailure = false;
  const logCredentialFailure = throttleFailures<{ action: string }>(clock, ({ action }) =>
    log(action),
  );
  const logTableFailure = throttleFailures<{ action: string }>(clock, ({ action }) => {
    hasLoggedFailure = true;
    log(action);
  });
  const { credentials, onRejected } = createRenewingProvider({
    fetch: () => fetchCredentials(config, region),
    clock,
    waitMs: config.timing.readTimeoutMs,
    onFailure: (error) =>
      logCredentialFailure({
        action: `Cannot get credentials for ${config.role ?? 'AWS'}: ${explainAwsFailure(error)}`,
      }),
  });
  let awsTime: { readonly dateMs: number; readonly receivedMs: MonotonicMs } | null = null;
  const awsEpochMs: GuardClock['awsEpochMs'] = () =>
    awsTime && epochMs(awsTime.dateMs + elapsedMs(awsTime.receivedMs, clock.monotonicMs()));
  const client = guardDynamo(config.timing.readTimeoutMs, { region, credentials });
  client.middlewareStack.add(
    (next) => async (args) => {
      try {
        const result = await next(args);
        const dateMs = parseDateHeader(result.response);
        if (!Number.isNaN(dateMs)) awsTime = { dateMs, receivedMs: clock.monotonicMs() };
        if (hasLoggedFailure) log('DynamoDB responds again.');
        hasLoggedFailure = false;
        return result;
      } catch (error) {
        if (isCredentialRejection(error)) onRejected();
        if (isAwsFailure(error)) {
          logTableFailure({
            action: `Cannot reach DynamoDB in ${region}: ${explainAwsFailure(error)}`,
          });
        }
        throw error;
      }
    },
    { step: 'initialize' },
  );
  const keys = new Keys({ client: kms({ region, credentials }), keyId: config.keyId });
  return {
    table: { client, table: config.table },
    keys,
    caller: { credentials },
    clock: { ...clock, awsEpochMs },
  };
};
