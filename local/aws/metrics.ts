import * as z from 'zod';
import { tryParseJson } from '../../core/parse.ts';
import type { Clock } from '../../core/safety/time.ts';

/** The metrics of the fake CloudWatch. As in AWS, a value is not readable at once. */

interface Sample {
  readonly atMs: number;
  readonly value: number;
  readonly readableAtMs: number;
}

export interface MetricId {
  readonly Namespace: string;
  readonly MetricName: string;
  readonly Dimensions?: readonly { readonly Name: string; readonly Value: string }[];
}

const embeddedMetrics = z.looseObject({
  _aws: z.object({
    Timestamp: z.number(),
    CloudWatchMetrics: z.array(
      z.object({
        Namespace: z.string(),
        Dimensions: z.array(z.array(z.string())),
        Metrics: z.array(z.object({ Name: z.string() })),
      }),
    ),
  }),
});

const maxSamplesPerMetric = 1_000;

/** A metric is found only by exactly its own set of dimensions. */
const toKey = ({ Namespace, MetricName, Dimensions = [] }: MetricId): string =>
  JSON.stringify([
    Namespace,
    MetricName,
    Dimensions.map(({ Name, Value }) => `${Name}=${Value}`).sort(),
  ]);

export class LocalMetrics {
  /** AWS takes from seconds to two minutes. */
  delayMs = 2_000;
  readonly #samples = new Map<string, Sample[]>();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  put(metric: MetricId, value: number, atMs: number = this.#clock.epochMs()): void {
    const samples = this.#samples.get(toKey(metric)) ?? [];
    samples.push({ atMs, value, readableAtMs: this.#clock.epochMs() + this.delayMs });
    if (samples.length > maxSamplesPerMetric) samples.shift();
    this.#samples.set(toKey(metric), samples);
  }

  /** Extracts the metrics of a log line in the embedded metric format, and ignores other lines. */
  extract(line: string): void {
    const entry = line.includes('"_aws"') ? tryParseJson(embeddedMetrics, line) : undefined;
    if (!entry) return;
    for (const { Namespace, Dimensions: sets, Metrics } of entry._aws.CloudWatchMetrics) {
      for (const names of sets) {
        const Dimensions = names.map((Name) => ({ Name, Value: String(entry[Name]) }));
        for (const { Name: MetricName } of Metrics) {
          for (const value of [entry[MetricName]].flat()) {
            this.put({ Namespace, MetricName, Dimensions }, Number(value), entry._aws.Timestamp);
          }
        }
      }
    }
  }

  /** Serves GetMetricStatistics with the statistic Sum. Times are in epoch seconds. */
  sum(query: MetricId & { StartTime: number; EndTime: number; Period: number }): object[] {
    const start = query.StartTime - (query.StartTime % 60);
    const sums = new Map<number, number>();
    for (const { atMs, value, readableAtMs } of this.#samples.get(toKey(query)) ?? []) {
      const at = atMs / 1_000;
      if (at < start || at >= query.EndTime || readableAtMs > this.#clock.epochMs()) continue;
      const period = start + Math.floor((at - start) / query.Period) * query.Period;
      sums.set(period, (sums.get(period) ?? 0) + value);
    }
    return [...sums].map(([Timestamp, Sum]) => ({ Timestamp, Sum }));
  }
}
