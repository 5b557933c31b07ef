import * as z from 'zod';
import { isMoveReport, truncate, type Alert, type Severity } from './alert.ts';
import {
  commonSettings,
  jsonBody,
  probeKey,
  type DestinationKind,
  type DestinationRequest,
  type Hosts,
} from './destination.ts';
import { listPagerEvents } from './pager-events.ts';

/**
 * Opsgenie's Alert API, which Jira Service Management also offers. Each alias has one alert, which
 * is created and closed.
 */

export const opsgenieSettings = z.strictObject({
  ...commonSettings,
  kind: z.literal('opsgenie'),
  apiKey: z.string().regex(/^[A-Za-z0-9_-]{20,200}$/),
  /** `jsm` is Jira Service Management, which replaces Opsgenie. That ends on 5 April 2027. */
  region: z.enum(['us', 'eu', 'jsm']).default('us'),
});

const maxLength = { message: 130, description: 15_000, entity: 512, note: 1_000 } as const;
const priorities: Readonly<Record<Severity, string>> = {
  critical: 'P1',
  error: 'P2',
  warning: 'P3',
  info: 'P5',
};
const source = 'Baton';

const buildCreateBody = (alert: Alert): Record<string, unknown> => ({
  message: truncate(alert.subject, maxLength.message),
  alias: alert.key,
  description: truncate(
    [alert.text, ...alert.links.map(({ href, text }) => `${text}: ${href}`)].join('\n\n'),
    maxLength.description,
  ),
  tags: ['baton', alert.kind],
  details: Object.fromEntries(
    Object.entries({
      stack: alert.stack,
      validator: alert.validator,
      execution: alert.execution,
      alarm: alert.alarm,
    }).filter(([, value]) => value !== undefined),
  ),
  entity: truncate(alert.validator ?? alert.stack, maxLength.entity),
  source,
  priority: priorities[alert.severity],
});

interface Call {
  readonly path: string;
  readonly fields: Record<string, unknown>;
}

const buildClose = (alias: string, note: string): Call => ({
  path: `/${encodeURIComponent(alias)}/close?identifierType=alias`,
  fields: { source, note: truncate(note, maxLength.note) },
});

const toRequest = (
  { path, fields }: Call,
  { apiKey, region }: z.output<typeof opsgenieSettings>,
  hosts: Hosts,
): DestinationRequest => {
  const { headers, body } = jsonBody(fields);
  return {
    url: `${hosts.opsgenie[region]}/v2/alerts${path}`,
    headers: { ...headers, authorization: `GenieKey ${apiKey}` },
    body,
  };
};

/** Opsgenie has no event that is not an alert, so a report is one of the lowest priority. */
const listReportEvents = (alert: Alert): Alert[] =>
  [false, true].map((over) => ({ ...alert, key: `${alert.key}:moved`, severity: 'info', over }));

export const opsgenie: DestinationKind<z.output<typeof opsgenieSettings>> = {
  listEvents: (alert, { minSeverity = 'info' }) => [
    ...listPagerEvents(alert),
    ...(isMoveReport(alert) && minSeverity === 'info' ? listReportEvents(alert) : []),
  ],
  buildRequest: (alert, settings, { hosts }) =>
    toRequest(
      alert.over ? buildClose(alert.key, alert.text) : { path: '', fields: buildCreateBody(alert) },
      settings,
      hosts,
    ),
  buildProbe: (settings, hosts) => ({
    request: toRequest(buildClose(probeKey, 'Baton checks its API key.'), settings, hosts),
    isPassed: opsgenie.isAccepted,
  }),
  isAccepted: ({ status }) => status === 202,
};
