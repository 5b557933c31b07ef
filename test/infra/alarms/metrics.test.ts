import { describe, expect, test } from 'vitest';
import { console as contract } from '../../../functions/contract.ts';
import { metricTable, type MetricName } from '../../../functions/middleware/metrics.ts';
import type { Metric } from './definition.ts';
import { toMetricKey } from './evaluator.ts';
import { listAlarms, vantageStack, home, homeWith, type Stack } from './stack.ts';

/** The AWS metrics in use, with the dimensions under which AWS publishes them. */
const awsMetrics: Readonly<Record<string, readonly string[]>> = {
  'AWS/States ExecutionsStarted': ['StateMachineArn'],
  'AWS/States ExecutionsSucceeded': ['StateMachineArn'],
  'AWS/States ExecutionsFailed': ['StateMachineArn'],
  'AWS/States ExecutionsTimedOut': ['StateMachineArn'],
  'AWS/States ExecutionsAborted': ['StateMachineArn'],
  'AWS/Lambda Errors': ['FunctionName'],
  'AWS/Lambda Throttles': ['FunctionName'],
  'AWS/DynamoDB ReadThrottleEvents': ['TableName'],
  'AWS/DynamoDB WriteThrottleEvents': ['TableName'],
  'AWS/SQS ApproximateNumberOfMessagesVisible': ['QueueName'],
};

const values: Readonly<Record<string, readonly string[]>> = {
  Step: ['Assess', 'TakeTerm', 'Fence', 'ReleaseKey', 'Verify', 'Settle', 'Rejoin', 'Reinstate'],
  Evidence: ['relinquished', 'stopped', 'powered-off', 'lapsed', 'attested'],
};

const listFilteredMetrics = ({ resolved }: Stack): string[] =>
  Object.values(resolved.resources)
    .flatMap(
      ({ Properties }) => (Properties['MetricTransformations'] ?? []) as { MetricName: string }[],
    )
    .map(({ MetricName }) => MetricName);

/** Reports a metric that nothing publishes, or that is published under other dimensions. */
const findMetricErrors = (
  stack: Stack,
  { namespace, name, dimensions }: Pick<Metric, 'namespace' | 'name' | 'dimensions'>,
): string[] => {
  const names = Object.keys(dimensions).sort();
  const wrong = (expected: readonly string[]): string[] =>
    [...expected].sort().join() === names.join()
      ? []
      : [`${namespace} ${name}: dimensions ${names.join(', ')} instead of ${expected.join(', ')}`];
  if (namespace !== 'Baton') {
    const known = awsMetrics[`${namespace} ${name}`];
    const physical = [...Object.values(dimensions)].filter(
      (value) => !resourceNames(stack).has(value),
    );
    return known
      ? [
          ...wrong(known),
          ...physical.map((value) => `${namespace} ${name}: nothing is called ${value}`),
        ]
      : [`${namespace} ${name} is not known`];
  }
  if (listFilteredMetrics(stack).includes(name)) return wrong([]);
  if (!Object.hasOwn(metricTable, name)) return [`Baton ${name} is never published`];
  const dimension = (metricTable[name as MetricName] as { by?: string }).by;
  const value = dimension === undefined ? undefined : dimensions[dimension];
  const foreign =
    dimension !== undefined && value !== undefined && !(values[dimension] ?? []).includes(value)
      ? [`Baton ${name}: ${dimension} ${value}`]
      : [];
  const service =
    dimensions['service'] === 'baton' ? [] : [`Baton ${name}: service ${dimensions['service']}`];
  return [
    ...wrong(dimension === undefined ? ['service'] : ['service', dimension]),
    ...foreign,
    ...service,
  ];
};

const resourceNames = ({ resolved }: Stack): ReadonlySet<string> => {
  const listByType = (type: string): string[] =>
    Object.entries(resolved.resources)
      .filter(([, { Type }]) => Type === type)
      .map(([id]) =>
        type === 'AWS::SQS::Queue' ? resolved.attribute(id, 'QueueName') : resolved.ref(id),
      );
  return new Set(
    [
      'AWS::SQS::Queue',
      'AWS::Serverless::Function',
      'AWS::Serverless::StateMachine',
      'AWS::DynamoDB::GlobalTable',
    ].flatMap(listByType),
  );
};

describe('the metrics of the alarms', () => {
  test.each([
    ['home', home, 40],
    ['vantage', vantageStack, 3],
  ] as const)('%s: each is published, under exactly these dimensions', (_mode, stack, count) => {
    const metrics = [...listAlarms(stack).values()].flatMap((alarm) =>
      alarm.kind === 'metric' ? alarm.metrics : [],
    );
    expect(new Set(metrics.map(toMetricKey)).size).toBe(count);
    expect(metrics.flatMap((metric) => findMetricErrors(stack, metric))).toEqual([]);
  });
  test('errors are detected', () => {
    const service = { service: 'baton' };
    expect(
      findMetricErrors(home, { namespace: 'Baton', name: 'WatchRound', dimensions: service }),
    ).toEqual(['Baton WatchRound is never published']);
    expect(
      findMetricErrors(home, { namespace: 'Baton', name: 'WatchRounds', dimensions: {} }),
    ).toHaveLength(2);
    expect(
      findMetricErrors(home, { namespace: 'Baton', name: 'StepMs', dimensions: service }),
    ).toHaveLength(1);
    expect(
      findMetricErrors(home, {
        namespace: 'Baton',
        name: 'FenceMs',
        dimensions: { ...service, Evidence: 'guessed' },
      }),
    ).toHaveLength(1);
    expect(
      findMetricErrors(home, {
        namespace: 'AWS/States',
        name: 'ExecutionsFailed',
        dimensions: { StateMachineArn: 'other' },
      }),
    ).toHaveLength(1);
    expect(
      findMetricErrors(home, { namespace: 'AWS/Lambda', name: 'Errors', dimensions: {} }),
    ).toHaveLength(1);
    expect(
      findMetricErrors(home, { namespace: 'AWS/EC2', name: 'CPUUtilization', dimensions: {} }),
    ).toHaveLength(1);
  });
  test("none of Baton's own alarms has a name that starts a failover", () => {
    const names = [...listAlarms(home).values()].map(({ name }) => name);
    expect(names.filter((name) => name.startsWith('baton-failover-'))).toEqual([]);
    expect([...listAlarms(home)].filter(([id, { name }]) => name !== `baton-${id}`)).toEqual([]);
  });
});

interface Widget {
  readonly type: string;
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
  readonly properties: Readonly<Record<string, unknown>>;
}

const parseDashboard = (stack: Stack): { readonly widgets: readonly Widget[] } => {
  const dashboard = stack.resolved.resources['Dashboard'];
  return JSON.parse(dashboard?.Properties['DashboardBody'] as string) as { widgets: Widget[] };
};

const searchPattern =
  /^SEARCH\('\{Baton,service,Validator\} MetricName="([A-Za-z]+)" service="baton"', '(Maximum)', 60\)$/;

/**
 * Parses one metric line of a widget: namespace, name, alternating dimension names and values, then
 * options.
 */
const parseMetricLine = (
  line: readonly unknown[],
): Pick<Metric, 'namespace' | 'name' | 'dimensions'> => {
  const [namespace, name, ...rest] = line.filter(
    (item): item is string => typeof item === 'string',
  );
  const pairs = rest.flatMap((item, at) =>
    at % 2 === 0 ? [[item, rest[at + 1] ?? ''] as const] : [],
  );
  return { namespace: namespace ?? '', name: name ?? '', dimensions: Object.fromEntries(pairs) };
};

describe('the dashboard', () => {
  const { widgets } = parseDashboard(home);
  const lines = widgets.flatMap(({ type, properties }) =>
    type === 'metric' ? (properties['metrics'] as readonly unknown[][]) : [],
  );
  const expressions = lines.flatMap(([first]) =>
    first !== null && typeof first === 'object'
      ? [(first as { expression: string }).expression]
      : [],
  );

  test('its metrics are all published', () => {
    const plain = lines.filter(([first]) => typeof first === 'string').map(parseMetricLine);
    expect(plain.length).toBe(45);
    expect(plain.flatMap((metric) => findMetricErrors(home, metric))).toEqual([]);
  });
  test("its searches are limited to this stack's validators", () => {
    const names = expressions.map((expression) => searchPattern.exec(expression)?.[1]);
    expect(names).toEqual(['Verdict', 'LeaseTerm', 'LeasePhase']);
    expect(
      names.filter(
        (name) => (metricTable[name as MetricName] as { by?: string }).by !== 'Validator',
      ),
    ).toEqual([]);
  });
  test('it shows every alarm that each stack has', () => {
    const always = [...homeWith({ SlackEnabled: 'false' }).properties.keys()];
    expect([...home.properties.keys()].filter((id) => !always.includes(id))).toEqual([
      'SlackFailing',
    ]);
    const shown = widgets.flatMap(({ type, properties }) =>
      type === 'alarm' ? (properties['alarms'] as string[]) : [],
    );
    expect([...shown].sort()).toEqual(
      always.map((id) => home.resolved.attribute(id, 'Arn')).sort(),
    );
  });
  test('it is named after the stack, as the link in the outputs expects, and a vantage has none', () => {
    expect(home.resolved.ref('Dashboard')).toBe('baton');
    expect(home.resolved.outputs['DashboardLink']?.Value).toMatch(/#dashboards:name=baton$/);
    expect(vantageStack.resolved.resources['Dashboard']).toBe(undefined);
  });
  test('widgets fit the grid and do not overlap', () => {
    const cells = widgets.flatMap(({ x, y, width, height }) =>
      Array.from(
        { length: width * height },
        (_, at) => `${x + (at % width)},${y + Math.floor(at / width)}`,
      ),
    );
    expect(new Set(cells).size).toBe(cells.length);
    expect(widgets.filter(({ x, width }) => x + width > 24)).toEqual([]);
    const kinds = widgets.map(({ type }) => type);
    expect(kinds.filter((type) => !['metric', 'alarm', 'text', 'custom'].includes(type))).toEqual(
      [],
    );
  });
  test('the console comes before all graphs, with parameters that its function accepts', () => {
    const [console] = widgets.filter(({ type }) => type === 'custom');
    expect(console?.y).toBe(2);
    expect(console?.properties).toMatchObject({
      endpoint: expect.stringMatching(/:function:baton-console$/) as string,
      updateOn: { refresh: true },
    });
    const { params, endpoint } = console!.properties as { params: unknown; endpoint: string };
    expect(endpoint).toBe(home.resolved.attribute('ConsoleFunction', 'Arn'));
    expect(contract.input.parse(params)).toMatchObject({
      page: 'fleet',
      find: '',
      show: 'all',
      sort: 'attention',
    });
  });
  test('every graph has a title, a Region, a period and supported statistics', () => {
    for (const { type, properties } of widgets.filter(({ type }) => type === 'metric')) {
      expect(properties, type).toMatchObject({
        title: expect.stringMatching(/.{4}/) as string,
        region: 'eu-central-1',
        period: expect.any(Number) as number,
      });
    }
    const statistics = lines.flatMap((line) =>
      typeof line[0] === 'string' ? [(line.at(-1) as { stat: string }).stat] : [],
    );
    expect([...new Set(statistics)].sort()).toEqual(['Maximum', 'Sum', 'p50', 'p90', 'p99']);
  });
});
