import * as z from 'zod';
import type { DurationMs } from '../../core/safety/time.ts';
import { getRoutingSeverity, isMoveReport, severityRanks, type Alert } from './alert.ts';
import type {
  DestinationReply,
  Hosts,
  DestinationKind,
  DestinationProbe,
  DestinationRequest,
} from './destination.ts';
import { discord, discordSettings } from './discord.ts';
import { opsgenie, opsgenieSettings } from './opsgenie.ts';
import { pagerduty, pagerdutySettings } from './pagerduty.ts';
import { slack, slackSettings } from './slack.ts';
import { telegram, telegramSettings } from './telegram.ts';
import { destinationUrl, type AlertScope } from './url.ts';
import { webhook, webhookSettings } from './webhook.ts';

/** Every kind of destination, and the schema of their settings. */

export type { Alert } from './alert.ts';
export { toAlert } from './alert.ts';
export type { Hosts, DestinationRequest } from './destination.ts';

export type { AlertScope } from './url.ts';

const maxDestinations = 10;

/** The schema of the SSM parameter, and of the alerts file of `baton watch`. */
export const relaySettings = (scope: AlertScope) => {
  const url = destinationUrl(scope);
  return z
    .strictObject({
      destinations: z
        .array(
          z.discriminatedUnion('kind', [
            pagerdutySettings,
            opsgenieSettings,
            telegramSettings,
            discordSettings(url),
            slackSettings(url),
            webhookSettings(url),
          ]),
        )
        .max(maxDestinations)
        // Deliveries are recorded by destination name.
        .refine(
          (destinations) =>
            new Set(destinations.map(({ name }) => name)).size === destinations.length,
          'each name once',
        )
        .default([]),
      /** Requested regularly while the validators are being watched. */
      heartbeat: z.strictObject({ url }).optional(),
    })
    .refine(({ destinations, heartbeat }) => destinations.length > 0 || heartbeat !== undefined, {
      path: ['destinations'],
      error: 'expected a destination or a heartbeat',
    });
};
export type RelaySettings = z.output<ReturnType<typeof relaySettings>>;
export type Destination = RelaySettings['destinations'][number];

export type Selection = Pick<Destination, 'validators' | 'chains'>;

/** `chains` may name the kind, the network or both: `ethereum`, `hoodi` or `ethereum hoodi`. */
export const selects = ({ validators, chains }: Selection, scope: Alert['scope']): boolean => {
  if (scope === undefined || (validators === undefined && chains === undefined)) return true;
  const names = [scope.chain, ...scope.chain.split(' ')];
  return (
    (chains ?? []).some((chain) => names.includes(chain)) ||
    (validators ?? []).some((id) => scope.validators?.includes(id) ?? true)
  );
};

const isPager = ({ kind }: Destination): boolean => kind === 'pagerduty' || kind === 'opsgenie';

export const isWanted = (destination: Destination, alert: Alert): boolean => {
  const { minSeverity = 'info' } = destination;
  const isSelected = selects(destination, alert.scope);
  if (alert.kind === 'test') return true;
  if (isPager(destination) && alert.update) return false;
  // A pager ignores the resolution of an alert that it never received, so it gets every one.
  if (isPager(destination) && alert.over) return isSelected || !isMoveReport(alert);
  return isSelected && severityRanks[getRoutingSeverity(alert)] >= severityRanks[minSeverity];
};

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
  readonly listEvents: (alert: Alert) => readonly Alert[];
  readonly buildRequest: (
    alert: Alert,
    context: { readonly hosts: Hosts; readonly nowSeconds: number },
  ) => DestinationRequest;
  readonly buildProbe: (hosts: Hosts) => DestinationProbe | undefined;
  readonly isAccepted: (reply: DestinationReply) => boolean;
  readonly getRetryAfter: (reply: DestinationReply) => number | undefined;
  readonly getReason: (reply: DestinationReply) => string | undefined;
  readonly findMove: (
    reply: DestinationReply,
  ) => { readonly bound: BoundDestination; readonly advice: string } | undefined;
  readonly intervalMs: DurationMs | undefined;
}

const bind = <S>(kind: DestinationKind<S>, settings: S): BoundDestination => ({
  listEvents: (alert) => kind.listEvents?.(alert, settings) ?? [alert],
  buildRequest: (alert, context) => kind.buildRequest(alert, settings, context),
  buildProbe: (hosts) => kind.buildProbe?.(settings, hosts),
  isAccepted: kind.isAccepted,
  getRetryAfter: (reply) => kind.getRetryAfter?.(reply),
  getReason: (reply) => kind.getReason?.(reply),
  findMove: (reply) => {
    const move = kind.findMove?.(reply, settings);
    return move && { bound: bind(kind, move.settings), advice: move.advice };
  },
  intervalMs: kind.intervalMs,
});

export const bindDestination = (destination: Destination): BoundDestination => {
  switch (destination.kind) {
    case 'pagerduty':
      return bind(pagerduty, destination);
    case 'opsgenie':
      return bind(opsgenie, destination);
    case 'telegram':
      return bind(telegram, destination);
    case 'discord':
      return bind(discord, destination);
    case 'slack':
      return bind(slack, destination);
    case 'webhook':
      return bind(webhook, destination);
  }
};
