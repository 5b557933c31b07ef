import {
  CloudWatchClient,
  DeleteAlarmsCommand,
  DescribeAlarmHistoryCommand,
  DescribeAlarmsCommand,
  GetMetricStatisticsCommand,
  PutMetricAlarmCommand,
  SetAlarmStateCommand,
  type Dimension,
} from '@aws-sdk/client-cloudwatch';
import * as z from 'zod';
import { tryParseJson } from '../../core/parse.ts';
import { requestLimits } from './clients.ts';

/** The CloudWatch calls of the self-test. */

export interface Metric {
  readonly Namespace: string;
  readonly MetricName: string;
  readonly Dimensions?: Dimension[];
}

export interface ActionResult {
  readonly succeeded: boolean;
  /** CloudWatch's own words. */
  readonly summary: string;
}

const periodSeconds = 60;
const actionData = z.object({ actionState: z.string(), error: z.string().nullish() });

/** Not in clients.ts, which every function and the guard import. */
export const createCloudWatchClient = (): CloudWatchClient =>
  new CloudWatchClient(requestLimits(5_000));

export class CloudWatch {
  readonly #client: CloudWatchClient;

  constructor(client: CloudWatchClient) {
    this.#client = client;
  }

  /** CloudWatch rounds `fromMs` down to the minute. Unlike GetMetricData, this has a free tier. */
  async sum(
    metric: Metric,
    { fromMs, toMs }: { readonly fromMs: number; readonly toMs: number },
    abortSignal: AbortSignal,
  ): Promise<number> {
    const command = new GetMetricStatisticsCommand({
      ...metric,
      StartTime: new Date(fromMs),
      EndTime: new Date(toMs),
      Period: periodSeconds,
      Statistics: ['Sum'],
    });
    const { Datapoints = [] } = await this.#client.send(command, { abortSignal });
    return Datapoints.reduce((total, { Sum = 0 }) => total + Sum, 0);
  }

  /** The alarm can never fire, and publishes to the topic only when it is set to OK. */
  async createIdleAlarm(
    alarm: { readonly name: string; readonly description: string; readonly topic: string },
    abortSignal: AbortSignal,
  ): Promise<void> {
    const command = new PutMetricAlarmCommand({
      AlarmName: alarm.name,
      AlarmDescription: alarm.description,
      Namespace: 'Baton',
      MetricName: 'NeverWritten',
      Statistic: 'Sum',
      Period: periodSeconds,
      EvaluationPeriods: 1,
      Threshold: 0,
      ComparisonOperator: 'LessThanThreshold',
      OKActions: [alarm.topic],
    });
    await this.#client.send(command, { abortSignal });
  }

  async setOk(AlarmName: string, StateReason: string, abortSignal: AbortSignal): Promise<void> {
    const command = new SetAlarmStateCommand({ AlarmName, StateValue: 'OK', StateReason });
    await this.#client.send(command, { abortSignal });
  }

  /** Undefined until the alarm's history shows an action. */
  async readAction(AlarmName: string, abortSignal: AbortSignal): Promise<ActionResult | undefined> {
    const command = new DescribeAlarmHistoryCommand({ AlarmName, HistoryItemType: 'Action' });
    const { AlarmHistoryItems: [item] = [] } = await this.#client.send(command, { abortSignal });
    if (!item) return undefined;
    const { HistorySummary: summary = '', HistoryData } = item;
    // The API reference does not specify the data, so the summary is the fallback.
    const data = tryParseJson(actionData, HistoryData);
    return {
      succeeded: data ? data.actionState === 'Succeeded' : summary.startsWith('Successfully'),
      summary: data?.error ?? summary,
    };
  }

  /** The names of the alarms that were last configured before this time. */
  async listAlarmsBefore(
    AlarmNamePrefix: string,
    beforeMs: number,
    abortSignal: AbortSignal,
  ): Promise<string[]> {
    const command = new DescribeAlarmsCommand({ AlarmNamePrefix });
    const { MetricAlarms = [] } = await this.#client.send(command, { abortSignal });
    return MetricAlarms.filter(
      (alarm) => Number(alarm.AlarmConfigurationUpdatedTimestamp) < beforeMs,
    ).flatMap(({ AlarmName }) => AlarmName ?? []);
  }

  async deleteAlarms(AlarmNames: string[], abortSignal: AbortSignal): Promise<void> {
    await this.#client.send(new DeleteAlarmsCommand({ AlarmNames }), { abortSignal });
  }
}
