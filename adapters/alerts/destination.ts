import * as z from 'zod';
import { validatorId } from '../../core/safety/ids.ts';
import type { DurationMs } from '../../core/safety/time.ts';
import { alertSeverity, type Alert } from './alert.ts';

/** The interface of every kind of alert destination. */

/**
 * One HTTP request. Its URL and headers may contain secrets, so they never appear in a message or log.
 */
export interface DestinationRequest {
  /** Defaults to POST. */
  readonly method?: 'GET';
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

/** The services' base URLs, without a trailing slash. The local cloud and tests use their own. */
export interface Hosts {
  readonly pagerduty: Readonly<Record<'us' | 'eu', string>>;
  readonly opsgenie: Readonly<Record<'us' | 'eu' | 'jsm', string>>;
  readonly telegram: string;
}

export interface DestinationReply {
  readonly status: number;
  /** Empty if it exceeds the size limit. */
  readonly body: string;
}

/** A request that needs valid credentials, and notifies nobody. */
export interface DestinationProbe {
  readonly request: DestinationRequest;
  readonly isPassed: (reply: DestinationReply) => boolean;
}

/** A pager is probed by closing the alert with this key, which is never opened. */
export const probeKey = 'baton-probe';

export interface DestinationKind<S> {
  /** For chats: the time between two messages that keeps within the service's rate limit. */
  readonly intervalMs?: DurationMs;
  /** For pagers: the events that stand for one alert, in order. Each is one request. */
  readonly listEvents?: (alert: Alert, settings: S) => readonly Alert[];
  /** Pure: the same alert, settings and time give the same request. */
  readonly buildRequest: (
    alert: Alert,
    settings: S,
    context: { readonly hosts: Hosts; readonly nowSeconds: number },
  ) => DestinationRequest;
  readonly buildProbe?: (settings: S, hosts: Hosts) => DestinationProbe;
  /** Whether the service accepted the alert. */
  readonly isAccepted: (reply: DestinationReply) => boolean;
  /**
   * The delay in seconds that the service requests, if its body states it. It takes precedence over
   * the `retry-after` header.
   */
  readonly getRetryAfter?: (reply: DestinationReply) => number | undefined;
  /** Why the service refused, in fixed words. Its own text may echo a secret. */
  readonly getReason?: (reply: DestinationReply) => string | undefined;
  /** If the destination has moved: its new settings, and what the operator should change. */
  readonly findMove?: (
    reply: DestinationReply,
    settings: S,
  ) => { readonly settings: S; readonly advice: string } | undefined;
}

/**
 * Identifies a destination in messages, logs and metrics. It distinguishes two of the same kind,
 * and is not secret.
 */
const destinationName = z.string().regex(/^[a-z0-9](?:[a-z0-9-]{0,38}[a-z0-9])?$/);

export const commonSettings = {
  name: destinationName,
  /** Less severe alerts are not sent here. */
  minSeverity: alertSeverity.optional(),
  /** With either of these, alerts about other validators are not sent here. */
  validators: z.array(validatorId).min(1).max(1_000).optional(),
  chains: z.array(z.string().trim().min(1).max(100)).min(1).max(100).optional(),
};

/** Every chat takes this much in one message, beside the subject and the links. */
export const maxChatTextLength = 3_000;

/** A chat shows these without a sound. */
export const isQuiet = ({ over, severity }: Alert): boolean => over || severity === 'info';

export const jsonBody = (
  value: unknown,
): { readonly headers: { readonly 'content-type': string }; readonly body: string } => ({
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify(value),
});
