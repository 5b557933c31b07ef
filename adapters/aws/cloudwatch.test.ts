import { CloudWatchClient } from '@aws-sdk/client-cloudwatch';
import type { NodeHttpHandler } from '@smithy/node-http-handler';
import { describe, expect, test } from 'vitest';
import { createWire, someSignal, type FakeResponse } from '../../test/support/chains/wire.ts';
import { CloudWatch, createCloudWatchClient } from './cloudwatch.ts';

const metric = {
  Namespace: 'Baton',
  MetricName: 'Probes',
  Dimensions: [{ Name: 'Stack', Value: 'prod' }],
};
const range = { fromMs: 60_000, toMs: 180_000 };
const topic = 'arn:aws:sns:us-east-1:123456789012:alerts';

const cloudWatchWith = (...responses: FakeResponse[]) => {
  const { sent, options } = createWire((_, index) => responses[index] ?? new Error('unexpected'));
  return { sent, cloudWatch: new CloudWatch(new CloudWatchClient(options)), signal: someSignal() };
};

test('the client has a timeout and a limit on attempts', async () => {
  const client = createCloudWatchClient();
  const handler = client.config.requestHandler as NodeHttpHandler;
  // The handler resolves its limits on first use. An aborted request is never sent.
  await expect(
    handler.handle({} as never, { abortSignal: AbortSignal.abort() }),
  ).rejects.toMatchObject({ name: 'AbortError' });
  expect(handler.httpHandlerConfigs()).toMatchObject({ requestTimeout: 5_000 });
  expect(await client.config.maxAttempts()).toBe(3);
  client.destroy();
});

test.each([
  [{}, 0],
  [{ Datapoints: [{ Sum: 2 }, {}, { Sum: 5 }] }, 7],
])('the sum of %j is %i', async (response, total) => {
  const { cloudWatch, signal } = cloudWatchWith(response);
  expect(await cloudWatch.sum(metric, range, signal)).toBe(total);
});

describe('the result of an alarm’s action', () => {
  const success = `Successfully executed action ${topic}`;
  const failure = `Failed to execute action ${topic}`;
  test.each([{}, { AlarmHistoryItems: [] }])(
    'is unknown while the history is %j',
    async (response) => {
      const { cloudWatch, signal } = cloudWatchWith(response);
      expect(await cloudWatch.readAction('idle', signal)).toBeUndefined();
    },
  );
  test.each([
    ['a success in the data', '{"actionState":"Succeeded","error":null}', 'Done', true, 'Done'],
    ['an error in the data', '{"actionState":"Failed","error":"Denied"}', failure, false, 'Denied'],
    ['the summary if the data is unfamiliar', '{"state":"Done"}', success, true, success],
    ['the summary if the data is not JSON', 'text', failure, false, failure],
    ['an empty item as a failure', undefined, undefined, false, ''],
  ])('is read from %s', async (_, HistoryData, HistorySummary, succeeded, summary) => {
    const { cloudWatch, signal } = cloudWatchWith({
      AlarmHistoryItems: [{ HistoryData, HistorySummary }],
    });
    expect(await cloudWatch.readAction('idle', signal)).toEqual({ succeeded, summary });
  });
});

test('only named alarms that were configured before the given time are listed', async () => {
  const MetricAlarms = [
    { AlarmName: 'prod-before', AlarmConfigurationUpdatedTimestamp: 59 },
    { AlarmName: 'prod-at', AlarmConfigurationUpdatedTimestamp: 60 },
    { AlarmName: 'prod-after', AlarmConfigurationUpdatedTimestamp: 61 },
    { AlarmName: 'prod-undated' },
    { AlarmConfigurationUpdatedTimestamp: 59 },
  ];
  const { cloudWatch, signal } = cloudWatchWith({ MetricAlarms });
  expect(await cloudWatch.listAlarmsBefore('prod-', 60_000, signal)).toEqual(['prod-before']);
});
