import { expect, test } from 'vitest';
import {
  buildInfo,
  formatMetrics,
  toStateSeries,
  type Labels,
  type Metric,
  type MetricValue,
  type Series,
} from './prometheus.ts';

type Result = MetricValue | Series[];

const up: Metric<Result> = { name: 'up', help: 'Whether it runs.', read: (result) => result };
const header = '# HELP up Whether it runs.\n# TYPE up gauge\n';

const format = (subject: Result, labels: Labels = {}, metric = up): string =>
  formatMetrics([metric], [{ subject, labels }]);

test('each metric has one header, and a line for each subject', () => {
  const metrics: Metric<number>[] = [
    { name: 'height', help: 'The head.', read: (height) => height },
    { name: 'probes_total', help: 'Probes so far.', read: () => 3 },
  ];
  const measured = [
    { subject: 10, labels: { validator: 'a', chain: 'hub' } },
    { subject: 20, labels: { validator: 'b', chain: 'hub' } },
  ];
  expect(formatMetrics(metrics, measured).split('\n')).toEqual([
    '# HELP height The head.',
    '# TYPE height gauge',
    'height{validator="a",chain="hub"} 10',
    'height{validator="b",chain="hub"} 20',
    '# HELP probes_total Probes so far.',
    '# TYPE probes_total counter',
    'probes_total{validator="a",chain="hub"} 3',
    'probes_total{validator="b",chain="hub"} 3',
    '',
  ]);
});

test.each([
  [true, '1'],
  [false, '0'],
  [0, '0'],
  [-1.5, '-1.5'],
])('the value %s is written as %s, without braces if it has no labels', (value, text) => {
  expect(format(value)).toBe(`${header}up ${text}\n`);
});

test.each<{ result: Result }>([{ result: null }, { result: undefined }, { result: [] }])(
  'a metric that reads $result is left out, with its header',
  ({ result }) => {
    expect(format(result)).toBe('');
  },
);

test("a series adds its labels to the subject's, and is left out if it is unknown", () => {
  const series = [
    { labels: { vantage: 'east' }, value: 1 },
    { labels: { vantage: 'north' }, value: null },
    { labels: { vantage: 'west' }, value: 0 },
  ];
  expect(format(series, { validator: 'a' })).toBe(
    `${header}up{validator="a",vantage="east"} 1\nup{validator="a",vantage="west"} 0\n`,
  );
});

test.each([
  ['"', String.raw`\"`],
  ['\\', String.raw`\\`],
  ['\n', String.raw`\n`],
  ['a "b"\n\\n', String.raw`a \"b\"\n\\n`],
])('the label value %j is escaped', (name, escaped) => {
  expect(format(1, { name })).toBe(`${header}up{name="${escaped}"} 1\n`);
});

test('help text keeps its quotes, but its backslashes and line breaks are escaped', () => {
  const [line] = format(1, {}, { ...up, help: 'A "b"\nc\\d' }).split('\n');
  expect(line).toBe(String.raw`# HELP up A "b"\nc\\d`);
});

test('each state has a series, and an unknown state has none', () => {
  expect(toStateSeries('phase', ['HELD', 'FENCED'], 'FENCED')).toEqual([
    { labels: { phase: 'HELD' }, value: false },
    { labels: { phase: 'FENCED' }, value: true },
  ]);
  expect(toStateSeries('phase', ['HELD', 'FENCED'], null)).toEqual([]);
});

test('the build info names the program and its version', () => {
  expect(buildInfo.read({ component: 'guard', version: '1.2.3' })).toEqual([
    { labels: { component: 'guard', version: '1.2.3' }, value: 1 },
  ]);
});
