import * as z from 'zod';
import type { Alert } from './alert.ts';
import type {
  DestinationReply,
  Hosts,
  DestinationKind,
  DestinationRequest,
} from './destination.ts';
import { opsgenie, opsgenieSettings } from './opsgenie.ts';
import { pagerduty, pagerdutySettings } from './pagerduty.ts';
import { telegram, telegramSettings } from './telegram.ts';
import { loopbackWebhookSettings, webhook, webhookSettings } from './webhook.ts';

/** Every kind of destination, and the schema of their settings. */

export type { Alert } from './alert.ts';
export { toAlert } from './alert.ts';
export type { Hosts, DestinationRequest } from './destination.ts';

const maxDestinations = 10;

const schemaWith = (webhooks: typeof webhookSettings) =>
  z.strictObject({
    destinations: z
      .array(
        z.discriminatedUnion('kind', [
          pagerdutySettings,
          opsgenieSettings,
          telegramSettings,
          webhooks,
        ]),
      )
      .min(1)
      .max(maxDestinations)
      // Deliveries are recorded by destination name.
      .refine(
        (destinations) =>
          new Set(destinations.map(({ name }) => name)).size === destinations.length,
        'each name once',
      ),
  });

/**
 * The schema of the SSM parameter.
 * @param scope `loopback` for the local cloud, whose webhooks go only to this machine.
 */
export const relaySettings = (scope: AlertScope) =>
  schemaWith(scope === 'public' ? webhookSettings : loopbackWebhookSettings);
export type RelaySettings = z.output<ReturnType<typeof relaySettings>>;
export type Destination = RelaySettings['destinations'][number];

/** Which addresses may be called: the public internet, or only this machine. */
export type AlertScope = 'public' | 'loopback';

export const publicHosts: Hosts = {
  pagerduty: { us: 'https://events.pagerduty.com', eu: 'https://events.eu.pagerduty.com' },
  opsgenie: {
    us: 'https://api.opsgenie.com',
    eu: 'https://api.eu.opsgenie.com',
    jsm: 'https://api.atlassian.com/jsm/ops/integration',
  },
  telegram: 'https://api.telegram.org',
};

/** A destination's kind, bound to its settings. */
export interface BoundDestination {
  readonly buildRequest: (
    alert: Alert,
    context: { readonly hosts: Hosts; readonly nowSeconds: number },
  ) => DestinationRequest;
  readonly isAccepted: (reply: DestinationReply) => boolean;
  readonly getRetryAfter: (reply: DestinationReply) => number | undefined;
}

const bind = <S>(
  { buildRequest, isAccepted, getRetryAfter }: DestinationKind<S>,
  settings: S,
): BoundDestination => ({
  buildRequest: (alert, context) => buildRequest(alert, settings, context),
  isAccepted,
  getRetryAfter: getRetryAfter ?? (() => undefined),
});

export const bindDestination = (destination: Destination): BoundDestination => {
  switch (destination.kind) {
    case 'pagerduty':
      return bind(pagerduty, destination);
    case 'opsgenie':
      return bind(opsgenie, destination);
    case 'telegram':
      return bind(telegram, destination);
    case 'webhook':
      return bind(webhook, destination);
  }
};
