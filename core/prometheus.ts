/** Writes Prometheus's text exposition format. docs/prometheus.md lists the metrics. */

export const metricsContentType = 'text/plain; version=0.0.4; charset=utf-8';

export type Labels = Readonly<Record<string, string>>;

/** A null or undefined value is unknown, and its series is left out. */
export type MetricValue = number | boolean | null | undefined;

export interface Series {
  readonly labels: Labels;
  readonly value: MetricValue;
}

export interface Metric<Subject> {
  /** A name that ends with `_total` is a counter, and any other is a gauge. */
  readonly name: string;
  readonly help: string;
  readonly read: (subject: Subject) => MetricValue | Series[];
}

/** Something that is measured, and the labels of all its series. */
export interface Measured<Subject> {
  readonly subject: Subject;
  readonly labels: Labels;
}

const escapeHelp = (text: string): string => text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n');

const formatLabels = (labels: Labels): string[] =>
  Object.entries(labels).map(
    ([name, value]) => `${name}="${escapeHelp(value).replaceAll('"', '\\"')}"`,
  );

export const formatMetrics = <Subject>(
  metrics: readonly Metric<Subject>[],
  measured: readonly Measured<Subject>[],
): string => {
  const subjects = measured.map(({ subject, labels }) => ({
    subject,
    common: formatLabels(labels),
  }));
  const formatMetric = ({ name, help, read }: Metric<Subject>): string => {
    let lines = '';
    for (const { subject, common } of subjects) {
      const result = read(subject);
      const series = Array.isArray(result) ? result : [{ labels: {}, value: result }];
      for (const { labels, value } of series) {
        if (value === null || value === undefined) continue;
        const pairs = [...common, ...formatLabels(labels)].join(',');
        lines += `${name}${pairs && `{${pairs}}`} ${Number(value)}\n`;
      }
    }
    const type = name.endsWith('_total') ? 'counter' : 'gauge';
    return lines && `# HELP ${name} ${escapeHelp(help)}\n# TYPE ${name} ${type}\n${lines}`;
  };
  return metrics.map(formatMetric).join('');
};

/** One series for each state, of which the current one is 1. None if the state is unknown. */
export const toStateSeries = (
  label: string,
  states: readonly string[],
  current: string | null,
): Series[] =>
  current === null
    ? []
    : states.map((state) => ({ labels: { [label]: state }, value: state === current }));

export const toSeconds = (ms: number | null | undefined): number | null =>
  ms === null || ms === undefined ? null : ms / 1_000;

export const buildInfo: Metric<{ component: 'watch' | 'guard'; version: string }> = {
  name: 'baton_build_info',
  help: 'Always 1. Its labels name the program and its version.',
  read: ({ component, version }) => [{ labels: { component, version }, value: 1 }],
};
