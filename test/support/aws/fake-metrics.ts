import type { MetricsRecorder } from '../../../functions/middleware/metrics.ts';

/** Discards all metrics. */
export const noMetrics: MetricsRecorder = {
  add: () => undefined,
  split: () => undefined,
  flush: () => undefined,
};

export interface FakeMetrics extends MetricsRecorder {
  /** `name value` or `name/dimension value`, in order. */
  readonly figures: string[];
}

export const createFakeMetrics = (): FakeMetrics => {
  const figures: string[] = [];
  return {
    figures,
    add: (name, value) => {
      figures.push(`${name} ${value}`);
    },
    split: (name, dimension, value) => {
      figures.push(`${name}/${dimension} ${value}`);
    },
    flush: () => undefined,
  };
};
