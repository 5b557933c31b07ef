import { createHash } from 'node:crypto';
import * as z from 'zod';
import { tryParseJson } from '../../core/parse.ts';
import {
  noticeKinds,
  noticeScope,
  type NoticeKind,
  type NoticeScope,
} from '../../core/approvals/notice.ts';
import { choreAlarms, validatorAlarms } from '../../core/fleet/alarms.ts';
import { executionName, validatorId } from '../../core/safety/ids.ts';
import { toPrintable } from '../../core/safety/text.ts';

/**
 * Converts every message on the topic to an alert: a Baton notice, a CloudWatch alarm, or anything
 * else. No message is dropped.
 */

export const alertSeverity = z.enum(['info', 'warning', 'error', 'critical']);
export type Severity = z.infer<typeof alertSeverity>;
export const severityRanks: Readonly<Record<Severity, number>> = {
  info: 0,
  warning: 1,
  error: 2,
  critical: 3,
};

export interface AlertLink {
  readonly href: string;
  readonly text: string;
}

export interface Alert {
  /** The SNS message id, which is the same on every redelivery. */
  readonly id: string;
  /** When it was published, in ISO 8601. */
  readonly at: string;
  readonly kind: NoticeKind | 'alarm' | 'other';
  /** The condition is resolved: an alarm is OK again, or an approval was decided. */
  readonly over: boolean;
  readonly severity: Severity;
  readonly stack: string;
  readonly subject: string;
  readonly text: string;
  readonly validator?: string;
  readonly execution?: string;
  readonly alarm?: string;
  /** The id of the alert test that it belongs to. */
  readonly test?: string;
  /** The deduplication key, shared by all alerts about one subject. At most 255 characters. */
  readonly key: string;
  /** This and the next three are described at `Notice`. */
  readonly stage?: number;
  readonly closes?: readonly number[];
  readonly update?: true;
  readonly scope?: NoticeScope;
  readonly links: readonly AlertLink[];
}

/** The `Sns` field of a Lambda event record. */
export interface SnsMessage {
  readonly MessageId: string;
  readonly TopicArn: string;
  readonly Subject?: string | null | undefined;
  readonly Message: string;
  readonly Timestamp: string;
  readonly MessageAttributes?:
    Readonly<Record<string, { readonly Type?: unknown; readonly Value: string }>> | undefined;
}

const maxKeyLength = 255;
const maxAlarmLength = 255;
const maxSubjectLength = 200;
const maxTextLength = 6_000;

/** Truncates to at most `maxLength` UTF-16 units, without splitting a surrogate pair. */
export const truncate = (text: string, maxLength: number): string => {
  const short =
    text.length <= maxLength
      ? text
      : `${text.slice(0, maxLength - 1).replace(/[\uD800-\uDBFF]$/, '')}…`;
  return toPrintable(short.toWellFormed());
};

const buildKey = (stack: string, kind: string, name: string): string => {
  const key = `${stack}:${kind}:${name}`;
  if (key.length <= maxKeyLength) return key;
  // Add a hash, because two long names may share a prefix.
  return `${key.slice(0, maxKeyLength - 65)}:${createHash('sha256').update(key).digest('hex')}`;
};

const severities: Readonly<Record<NoticeKind, Severity>> = {
  waiting: 'error',
  answered: 'info',
  trouble: 'critical',
  ended: 'critical',
  test: 'info',
};

/** The severity of the alert that this one belongs to. A decision goes where its request went. */
export const getRoutingSeverity = ({ kind, severity }: Alert): Severity =>
  kind === 'answered' ? severities.waiting : severity;

/** Reports a move that has succeeded, whether or not an incident was open. */
export const isMoveReport = ({ kind, over }: Alert): boolean => kind === 'ended' && over;

/** These can wait until morning. */
const nonUrgentAlarms = ['FleetNeedsCare', 'MaintenanceDue', ...choreAlarms];
const pagingAlarms = [
  'ValidatorNeedsHuman',
  ...validatorAlarms,
  'TwoSignersSuspected',
  'WatcherSilent',
  'SurveySilent',
  'DutyHealthSilent',
  'DeadLetters',
  'FunctionThrottled',
  'TableThrottled',
  'FunctionFailing',
  'TableUnsafe',
];

const alarmMessage = z.looseObject({
  AlarmName: z.string().min(1).max(maxAlarmLength),
  AlarmDescription: z.string().nullish(),
  NewStateValue: z.enum(['ALARM', 'OK', 'INSUFFICIENT_DATA']),
  NewStateReason: z.string().nullish(),
});

const getConsole = (
  topic: string,
): { readonly base: string; readonly arn: (service: string, rest: string) => string } => {
  const [, partition = '', , region = '', account = ''] = topic.split(':');
  return {
    base: `https://${region}.console.aws.amazon.com`,
    arn: (service, rest) => `arn:${partition}:${service}:${region}:${account}:${rest}`,
  };
};

const executionLink = (topic: string, stack: string, execution: string): AlertLink => {
  const { base, arn } = getConsole(topic);
  const name = encodeURIComponent(arn('states', `execution:${stack}-failover:${execution}`));
  return {
    href: `${base}/states/home#/v2/executions/details/${name}`,
    text: 'The execution in the console',
  };
};
const alarmLink = (topic: string, alarm: string): AlertLink => ({
  href: `${getConsole(topic).base}/cloudwatch/home#alarmsV2:alarm/${encodeURIComponent(alarm)}`,
  text: 'The alarm in the console',
});

/** Ignores an invalid attribute, because any publisher can set it. */
const readAttribute = <T extends string>(
  sns: SnsMessage,
  name: string,
  schema: z.ZodType<T>,
): T | undefined => schema.safeParse(sns.MessageAttributes?.[name]?.Value).data;
const testId = z.string().regex(/^[a-f0-9]{1,40}$/);
const stageList = z.array(z.number().int().min(0)).max(10);

const buildNoticeKey = (notice: {
  stack: string;
  kind: NoticeKind;
  id: string;
  page: string | undefined;
  test?: string;
  execution?: string;
  validator?: string;
}): string => {
  if (notice.kind === 'test') return buildKey(notice.stack, 'test', notice.test ?? notice.id);
  if (notice.page !== undefined) return buildKey(notice.stack, 'page', notice.page);
  if (notice.execution !== undefined) return buildKey(notice.stack, 'execution', notice.execution);
  return notice.validator === undefined
    ? buildKey(notice.stack, 'message', notice.id)
    : buildKey(notice.stack, 'validator', notice.validator);
};

// Some services reject an empty message.
const getText = (sns: SnsMessage, subject: string): string =>
  truncate(sns.Message.trim() === '' ? subject : sns.Message, maxTextLength);

const addChain = (subject: string, { chain }: NoticeScope): string =>
  subject.includes(chain) ? subject : truncate(`${subject} (${chain})`, maxSubjectLength);

const toNoticeAlert = (
  sns: SnsMessage,
  stack: string,
  kind: NoticeKind,
  common: Pick<Alert, 'id' | 'at' | 'stack' | 'subject'>,
): Alert => {
  const validator = readAttribute(sns, 'validator', validatorId);
  const execution = readAttribute(sns, 'execution', executionName);
  const test = readAttribute(sns, 'test', testId);
  const page = readAttribute(sns, 'page', testId);
  const over = readAttribute(sns, 'over', z.enum(['true', 'false']));
  const stage = Number(readAttribute(sns, 'stage', z.string().regex(/^\d{1,6}$/)) ?? 0);
  const closes = tryParseJson(stageList, sns.MessageAttributes?.['closes']?.Value);
  const scope = tryParseJson(noticeScope, sns.MessageAttributes?.['scope']?.Value);
  const subjects = {
    ...(validator === undefined ? {} : { validator }),
    ...(execution === undefined ? {} : { execution }),
    ...(test === undefined ? {} : { test }),
  };
  return {
    ...common,
    ...subjects,
    ...(stage > 0 && { stage }),
    ...(closes && { closes }),
    ...(readAttribute(sns, 'update', z.literal('true')) && { update: true }),
    ...(scope && { scope, subject: addChain(common.subject, scope) }),
    kind,
    over: over === undefined ? kind === 'answered' : over === 'true',
    severity: readAttribute(sns, 'severity', alertSeverity) ?? severities[kind],
    text: getText(sns, common.subject),
    key: buildNoticeKey({ stack, kind, id: common.id, page, ...subjects }),
    links: execution === undefined ? [] : [executionLink(sns.TopicArn, stack, execution)],
  };
};

const getAlarmSeverity = (name: string): 'warning' | 'critical' | 'error' => {
  if (nonUrgentAlarms.includes(name)) return 'warning';
  return pagingAlarms.includes(name) ? 'critical' : 'error';
};

/** @param stack the name of the stack that owns the topic. */
export const toAlert = (sns: SnsMessage, stack: string): Alert => {
  const subject = truncate(
    (sns.Subject ?? '').trim() || sns.Message.trim().split('\n')[0] || `${stack}: an empty message`,
    maxSubjectLength,
  );
  const common = { id: sns.MessageId, at: sns.Timestamp, stack, subject };
  const kind = noticeKinds.find(
    (candidate) => candidate === sns.MessageAttributes?.['kind']?.Value,
  );
  if (kind !== undefined) return toNoticeAlert(sns, stack, kind, common);
  const parsed = tryParseJson(alarmMessage, sns.Message);
  if (parsed === undefined) {
    return {
      ...common,
      kind: 'other',
      over: false,
      severity: 'warning',
      text: getText(sns, subject),
      key: buildKey(stack, 'message', sns.MessageId),
      links: [],
    };
  }
  const { AlarmDescription: description, NewStateValue: state, NewStateReason: reason } = parsed;
  const alarm = truncate(parsed.AlarmName, maxAlarmLength);
  const name = alarm.startsWith(`${stack}-`) ? alarm.slice(stack.length + 1) : alarm;
  return {
    ...common,
    kind: 'alarm',
    over: state === 'OK',
    severity: getAlarmSeverity(name),
    subject: truncate(`${state}: ${alarm}`, maxSubjectLength),
    text: truncate(
      [description, reason]
        .filter((part) => typeof part === 'string' && part !== '')
        .join('\n\n') || `${alarm} is ${state}.`,
      maxTextLength,
    ),
    alarm,
    key: buildKey(stack, 'alarm', alarm),
    links: [alarmLink(sns.TopicArn, alarm)],
  };
};
