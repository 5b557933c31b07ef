import * as z from 'zod';
import type { Alert } from './alert.ts';

/** The interface of every kind of alert destination. */

/**
 * One HTTP POST. Its URL and headers may contain secrets, so they never appear in a message or log.
 */
export interface DestinationRequest {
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

export interface DestinationKind<S> {
  /** Pure: the same alert, settings and time give the same request. */
  readonly buildRequest: (
    alert: Alert,
    settings: S,
    context: { readonly hosts: Hosts; readonly nowSeconds: number },
  ) => DestinationRequest;
  /** Whether the service accepted the alert. */
  readonly isAccepted: (reply: DestinationReply) => boolean;
  /**
   * The delay in seconds that the service requests, for services that do not use the `retry-after`
   * header.
   */
  readonly getRetryAfter?: (reply: DestinationReply) => number | undefined;
}

/**
 * Identifies a destination in messages, logs and metrics. It distinguishes two of the same kind,
 * and is not secret.
 */
export const destinationName = z.string().regex(/^[a-z0-9](?:[a-z0-9-]{0,38}[a-z0-9])?$/);

export const jsonBody = (
  value: unknown,
): { readonly headers: { readonly 'content-type': string }; readonly body: string } => ({
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify(value),
});
