import type { SSMClient } from '@aws-sdk/client-ssm';
import type { ResolveSecret } from '../../../core/config/secret-reference.ts';
import { durationMs, elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';
import { logFailure } from '../../os/failure-log.ts';
import { movingSuffix, readParameter } from './parameter.ts';

/** The vantages' credentials, from the parameters under /STACK/vantage/. */

/** KMS bills each read, and Watch runs all the time. */
const cachedMs = 600_000;
const retryMs = 10_000;
/** No longer than a request to the vantage itself may take. */
const timeoutMs = durationMs(2_000);

type Outcome = { readonly value: string } | { readonly error: Error };

interface Entry {
  readonly atMs: MonotonicMs;
  readonly outcome: Promise<Outcome>;
  lifetimeMs: number;
}

export interface VantageSecretsOptions {
  /** Called at the first reference, so that a stack without any needs no client. */
  readonly connect: () => { readonly client: SSMClient; readonly path: string };
  readonly clock: Clock;
}

export const resolveFromParameters = ({ connect, clock }: VantageSecretsOptions): ResolveSecret => {
  const entries = new Map<string, Entry>();
  let store: ReturnType<typeof connect> | undefined;

  const read = async (
    parameter: string,
    previous: Outcome | undefined,
  ): Promise<[outcome: Outcome, lifetimeMs: number]> => {
    const { client, path } = (store ??= connect());
    const name = `${path}${parameter}`;
    const signal = clock.timeout(timeoutMs);
    try {
      const stored =
        (await readParameter(client, name, signal)) ??
        (await readParameter(client, `${name}${movingSuffix}`, signal));
      if (stored !== null) return [{ value: stored.trim() }, cachedMs];
      return [{ error: new Error(`the parameter ${name} does not exist`) }, retryMs];
    } catch (cause) {
      const error = new Error(`the parameter ${name} cannot be read (${(cause as Error).name})`);
      if (previous === undefined || 'error' in previous) return [{ error }, retryMs];
      // An outage of Parameter Store must not blind the watch.
      logFailure('Refreshing a secret of a vantage', error);
      return [previous, retryMs];
    }
  };

  const refresh = (parameter: string, previous: Entry | undefined): Entry => {
    const load = async (): Promise<Outcome> => {
      const [outcome, lifetimeMs] = await read(parameter, await previous?.outcome);
      entry.lifetimeMs = lifetimeMs;
      return outcome;
    };
    const entry: Entry = { atMs: clock.monotonicMs(), lifetimeMs: retryMs, outcome: load() };
    entries.set(parameter, entry);
    return entry;
  };

  return async ({ env, parameter }) => {
    if (parameter === undefined) {
      throw new Error(`only baton watch reads the variable ${env}: add parameter to the reference`);
    }
    const known = entries.get(parameter);
    const isFresh = known && elapsedMs(known.atMs, clock.monotonicMs()) < known.lifetimeMs;
    const outcome = await (isFresh ? known : refresh(parameter, known)).outcome;
    if ('error' in outcome) throw outcome.error;
    return outcome.value;
  };
};
