import * as z from 'zod';
import { isMoveReport, truncate, type Alert } from './alert.ts';
import { commonSettings, jsonBody, probeKey, type DestinationKind } from './destination.ts';
import { listPagerEvents } from './pager-events.ts';

/**
 * PagerDuty's Events API v2. Each key has one alert, which is triggered and resolved. The routing
 * key is in the body.
 */

export const pagerdutySettings = z.strictObject({
  ...commonSettings,
  kind: z.literal('pagerduty'),
  routingKey: z.string().regex(/^[A-Za-z0-9]{32}$/),
  region: z.enum(['us', 'eu']).default('us'),
});

const maxSummaryLength = 1_024;

const buildDetails = ({ text, validator, execution, alarm }: Alert): Record<string, string> =>
  Object.fromEntries(
    Object.entries({ text, validator, execution, alarm }).filter(
      (entry): entry is [string, string] => entry[1] !== undefined,
    ),
  );

const buildTrigger = (alert: Alert): Record<string, unknown> => ({
  payload: {
    summary: truncate(alert.subject, maxSummaryLength),
    source: alert.stack,
    severity: alert.severity,
    timestamp: alert.at,
    ...(alert.validator === undefined ? {} : { component: alert.validator }),
    group: alert.stack,
    class: alert.kind,
    custom_details: buildDetails(alert),
  },
  links: alert.links,
  client: 'Baton',
});

const buildAlertEvent = (alert: Alert): Record<string, unknown> => ({
  event_action: alert.over ? 'resolve' : 'trigger',
  dedup_key: alert.key,
  ...(alert.over ? {} : buildTrigger(alert)),
});

/** A change event shows in the service's activity, and notifies nobody. */
const buildChangeEvent = (alert: Alert): Record<string, unknown> => ({
  payload: {
    summary: truncate(alert.subject, maxSummaryLength),
    source: alert.stack,
    timestamp: alert.at,
    custom_details: buildDetails(alert),
  },
  links: alert.links,
});

export const pagerduty: DestinationKind<z.output<typeof pagerdutySettings>> = {
  listEvents: (alert) => [...listPagerEvents(alert), ...(isMoveReport(alert) ? [alert] : [])],
  buildRequest: (alert, { routingKey, region }, { hosts }) => {
    const [path, event] = isMoveReport(alert)
      ? ['change/enqueue', buildChangeEvent(alert)]
      : ['enqueue', buildAlertEvent(alert)];
    return {
      url: `${hosts.pagerduty[region]}/v2/${path}`,
      ...jsonBody({ routing_key: routingKey, ...event }),
    };
  },
  buildProbe: ({ routingKey, region }, hosts) => ({
    request: {
      url: `${hosts.pagerduty[region]}/v2/enqueue`,
      ...jsonBody({ routing_key: routingKey, event_action: 'resolve', dedup_key: probeKey }),
    },
    isPassed: pagerduty.isAccepted,
  }),
  isAccepted: ({ status }) => status === 202,
};
