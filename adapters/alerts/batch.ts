import { severityRanks, type Alert } from './alert.ts';
import { maxChatTextLength } from './destination.ts';

/** Chats take few messages a minute, so alerts that are waiting for their turn share a message. */

const separator = '\n\n';

/** A resolution never needs anyone to act. */
const getUrgency = ({ over, severity }: Alert): number => (over ? -1 : severityRanks[severity]);

/** The most urgent first. Alerts with one key stay in order, so that none follows its resolution. */
const sortByUrgency = (alerts: readonly Alert[]): Alert[] => {
  const byKey = new Map<string, number>();
  for (const alert of alerts) {
    byKey.set(alert.key, Math.max(byKey.get(alert.key) ?? -1, getUrgency(alert)));
  }
  const getRank = ({ key }: Alert): number => byKey.get(key) ?? -1;
  return alerts.toSorted((a, b) => getRank(b) - getRank(a) || Date.parse(a.at) - Date.parse(b.at));
};

const formatEntry = ({ over, severity, subject, text, links }: Alert): string =>
  [`[${over ? 'resolved' : severity}] ${subject}`, text, ...links.map(({ href }) => href)].join(
    '\n',
  );

export interface Batch {
  readonly alerts: readonly Alert[];
  /** What is sent for them. */
  readonly message: Alert;
}

/** The most urgent alerts that fit into one message without being shortened. */
export const takeBatch = (waiting: readonly Alert[], { merge = true } = {}): Batch | undefined => {
  const [first, ...rest] = sortByUrgency(waiting);
  if (first === undefined) return undefined;
  const alerts = [first];
  let text = formatEntry(first);
  for (const alert of merge ? rest : []) {
    const longer = `${text}${separator}${formatEntry(alert)}`;
    if (longer.length > maxChatTextLength) break;
    alerts.push(alert);
    text = longer;
  }
  if (alerts.length === 1) return { alerts, message: first };
  const worst = alerts.reduce((a, b) => (getUrgency(b) > getUrgency(a) ? b : a));
  const subject = `${worst.subject} (and ${alerts.length - 1} more)`;
  return { alerts, message: { ...worst, subject, text, links: [] } };
};
