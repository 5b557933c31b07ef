import type { Agent } from 'node:http';
import { logFailure } from '../os/failure-log.ts';
import { durationMs, type Clock, type DurationMs } from '../../core/safety/time.ts';
import type { Alert } from './alert.ts';
import { bindDestination, type Destination, type Hosts, type AlertScope } from './index.ts';
import { post, NoResponseError, type PostResponse } from './post.ts';

/**
 * Sends one alert to one destination, with a few attempts. The caller retries after a minute.
 */

const attemptTimeoutMs = durationMs(5_000);
const retryDelays: readonly DurationMs[] = [durationMs(500), durationMs(2_000)];
const defaultMaxWaitMs = 5_000;

export interface SendOutcome {
  readonly name: string;
  readonly kind: Destination['kind'];
  readonly taken: boolean;
  /** For operators: `taken`, or the reason for the failure. It never quotes the request. */
  readonly how: string;
  /** What the operator should change, although the alert may have arrived. */
  readonly advice?: string;
}

export interface SendDeps {
  readonly clock: Clock;
  readonly hosts: Hosts;
  readonly reach: AlertScope;
  readonly getAgent?: (url: URL) => Agent;
  /** If a service requests a longer delay than this, the attempt fails. */
  readonly maxWaitMs?: number;
}

const isRetryable = (status: number): boolean => status === 408 || status === 429 || status >= 500;

const describeRefusal = (status: number): string => {
  if (status >= 300 && status < 400) {
    return `responded with a redirect, which is not followed (status ${status})`;
  }
  if (status >= 200 && status < 300) {
    return `responded without confirming the message (status ${status})`;
  }
  return `refused it (status ${status})`;
};

const sendEvent = async (
  destination: Destination,
  alert: Alert,
  deps: SendDeps,
  signal: AbortSignal,
): Promise<SendOutcome> => {
  const { name, kind } = destination;
  const { clock, hosts, reach, getAgent, maxWaitMs = defaultMaxWaitMs } = deps;
  let bound = bindDestination(destination);
  let moved: { advice: string } | undefined;
  let reason = 'no time was left';
  for (const delay of [...retryDelays, undefined]) {
    if (signal.aborted) break;
    let response: PostResponse | undefined;
    try {
      const request = bound.buildRequest(alert, {
        hosts,
        nowSeconds: Math.floor(clock.epochMs() / 1_000),
      });
      response = await post(request, {
        reach,
        getAgent,
        signal: AbortSignal.any([signal, clock.timeout(attemptTimeoutMs)]),
      });
      if (bound.isAccepted(response)) return { name, kind, taken: true, how: 'taken', ...moved };
      const detail = bound.getReason(response);
      reason = `${describeRefusal(response.status)}${detail === undefined ? '' : `: ${detail}`}`;
      const move = bound.findMove(response);
      if (move) {
        bound = move.bound;
        moved = { advice: move.advice };
        continue;
      }
      if (!isRetryable(response.status)) break;
    } catch (error) {
      if (!(error instanceof NoResponseError))
        logFailure('Building an alert request', (error as Error).name);
      reason = error instanceof NoResponseError ? error.message : 'the request could not be made';
    }
    const retryAfter = response && (bound.getRetryAfter(response) ?? response.retryAfterSeconds);
    if (delay === undefined || (retryAfter !== undefined && retryAfter * 1_000 > maxWaitMs)) break;
    await clock
      .sleep(retryAfter === undefined ? delay : durationMs(Math.ceil(retryAfter * 1_000)), signal)
      .catch(() => undefined);
  }
  return { name, kind, taken: false, how: reason, ...moved };
};

/** Never rejects: a failure is part of the result. After one, the caller repeats all events. */
export const sendTo = async (
  destination: Destination,
  alert: Alert,
  deps: SendDeps,
  signal: AbortSignal,
): Promise<SendOutcome> => {
  const { name, kind } = destination;
  let outcome: SendOutcome = { name, kind, taken: true, how: 'taken' };
  for (const event of bindDestination(destination).listEvents(alert)) {
    if (outcome.taken) outcome = await sendEvent(destination, event, deps, signal);
  }
  return outcome;
};
