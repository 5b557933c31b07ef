import type { Clock } from '../../core/safety/time.ts';
import type { Resolved } from '../template/index.ts';
import type { LocalMetrics } from './metrics.ts';
import { ServiceError, getText, type Service } from './server.ts';
import { findResourcesByType } from './sites.ts';

/**
 * A fake CloudWatch with the template's alarms. No alarm is evaluated here, so each stays without
 * data unless a caller sets its state.
 */

type Input = Record<string, unknown>;

interface Alarm {
  readonly properties: Readonly<Input>;
  readonly isComposite: boolean;
  readonly state: string;
  readonly sinceMs: number;
  readonly createdMs: number;
}

interface CloudWatchOptions {
  readonly resolved: Resolved;
  readonly clock: Clock;
  readonly metrics: LocalMetrics;
  /** Publishes as the CloudWatch service. Rejects if a policy refuses that. */
  readonly publish: (input: {
    TopicArn: string;
    Subject: string;
    Message: string;
  }) => Promise<void>;
}

const actionFields: Readonly<Record<string, string>> = { ALARM: 'AlarmActions', OK: 'OKActions' };
const historyDelayMs = 500;

export class LocalCloudWatch implements Service {
  readonly target = 'GraniteServiceVersion20100801';
  readonly #options: CloudWatchOptions;
  readonly #alarms = new Map<string, Alarm>();
  readonly #history: { readonly AlarmName: string; readonly Timestamp: number }[] = [];

  constructor(options: CloudWatchOptions) {
    this.#options = options;
    for (const type of ['Alarm', 'CompositeAlarm']) {
      const alarms = findResourcesByType([options.resolved], `AWS::CloudWatch::${type}`);
      for (const properties of alarms.values()) this.#putAlarm(properties, type !== 'Alarm');
    }
  }

  get alarmNames(): string[] {
    return [...this.#alarms.keys()];
  }

  #putAlarm(properties: Readonly<Input>, isComposite: boolean): object {
    const name = getText(properties, 'AlarmName');
    const nowMs = this.#options.clock.epochMs();
    const created = { state: 'INSUFFICIENT_DATA', sinceMs: nowMs, createdMs: nowMs };
    this.#alarms.set(name, { ...(this.#alarms.get(name) ?? created), properties, isComposite });
    return {};
  }

  #describeAlarms(prefix: string): object {
    const list = (isComposite: boolean): object[] =>
      [...this.#alarms]
        .filter(([name, alarm]) => name.startsWith(prefix) && alarm.isComposite === isComposite)
        .map(([AlarmName, { properties, state, sinceMs, createdMs }]) => ({
          AlarmName,
          AlarmActions: properties['AlarmActions'],
          ActionsEnabled: properties['ActionsEnabled'] ?? true,
          StateValue: state,
          StateUpdatedTimestamp: sinceMs / 1_000,
          AlarmConfigurationUpdatedTimestamp: createdMs / 1_000,
        }));
    return { MetricAlarms: list(false), CompositeAlarms: list(true) };
  }

  /** A failed action shows only in the alarm's history. */
  async #runAction(TopicArn: string, AlarmName: string, change: Input): Promise<void> {
    const { publish, clock } = this.#options;
    const Subject = `${getText(change, 'NewStateValue')}: "${AlarmName}"`;
    const error = await publish({ TopicArn, Subject, Message: JSON.stringify(change) }).then(
      () => null,
      (cause: Error) => cause.message,
    );
    const item = {
      AlarmName,
      Timestamp: (clock.epochMs() + historyDelayMs) / 1_000,
      HistoryItemType: 'Action',
      HistorySummary:
        error === null
          ? `Successfully executed action ${TopicArn}`
          : `Failed to execute action ${TopicArn}. Received error: "${error}"`.slice(0, 255),
      HistoryData: JSON.stringify({ actionState: error === null ? 'Succeeded' : 'Failed', error }),
    };
    this.#history.push(item);
  }

  async #setState(input: Input): Promise<object> {
    const AlarmName = getText(input, 'AlarmName');
    const state = getText(input, 'StateValue');
    const alarm = this.#alarms.get(AlarmName);
    if (!alarm) throw new ServiceError('ResourceNotFound', `${AlarmName} does not exist`);
    if (alarm.state === state) return {};
    this.#alarms.set(AlarmName, { ...alarm, state, sinceMs: this.#options.clock.epochMs() });
    const change = {
      AlarmName,
      AlarmDescription: alarm.properties['AlarmDescription'],
      NewStateValue: state,
      NewStateReason: input['StateReason'],
    };
    const topics = (alarm.properties[actionFields[state] ?? ''] ?? []) as string[];
    for (const topic of topics) await this.#runAction(topic, AlarmName, change);
    return {};
  }

  async handle(action: string, input: Input): Promise<object> {
    const { metrics, clock } = this.#options;
    switch (action) {
      case 'DescribeAlarms':
        return this.#describeAlarms(getText(input, 'AlarmNamePrefix'));
      case 'PutMetricAlarm':
        return this.#putAlarm(input, false);
      case 'SetAlarmState':
        return this.#setState(input);
      case 'DeleteAlarms':
        for (const name of input['AlarmNames'] as string[]) this.#alarms.delete(name);
        return {};
      case 'DescribeAlarmHistory':
        return {
          AlarmHistoryItems: this.#history.filter(
            ({ AlarmName, Timestamp }) =>
              AlarmName === input['AlarmName'] && Timestamp * 1_000 <= clock.epochMs(),
          ),
        };
      case 'GetMetricStatistics':
        return { Datapoints: metrics.sum(input as unknown as Parameters<LocalMetrics['sum']>[0]) };
      default:
        throw new ServiceError('InvalidAction', `cloudwatch:${action} is not served here`);
    }
  }
}
