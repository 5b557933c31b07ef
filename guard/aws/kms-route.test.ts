import { expect, onTestFinished, test } from 'vitest';
import type { GuardFacts } from '../../core/guard/facts.ts';
import { dayMs, durationMs } from '../../core/safety/time.ts';
import { birch, v } from '../../test/support/core.ts';
import { VirtualClock } from '../../test/support/virtual-clock.ts';
import { FactsPublisher } from '../reporting/facts-publisher.ts';
import { watchKmsRoute } from './kms-route.ts';

const minuteMs = 60_000;

const start = () => {
  const clock = new VirtualClock();
  const aws = { reachesKms: true, reachesTable: true, requests: 0, writes: 0 };
  let stored: GuardFacts | undefined;
  const facts = new FactsPublisher(clock, async (all) => {
    aws.writes += 1;
    if (!aws.reachesTable) throw new Error('no route');
    stored = all;
  });
  const checkRoute = async (): Promise<null> => {
    aws.requests += 1;
    if (!aws.reachesKms) throw new Error('no route');
    return null;
  };
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const route = { config: { validator: v, node: birch }, keys: { checkRoute }, clock };
  void watchKmsRoute({ ...route, publish: facts.publish, log: () => undefined }, stop.signal);
  void facts.run(stop.signal);
  const after = async (lengthMs: number) => {
    await clock.run(clock.sleep(durationMs(lengthMs)), Infinity);
    return stored?.kmsRoute?.state;
  };
  return { aws, after };
};

test('a route that closes later is published within a day, and its repair within a minute', async () => {
  const { aws, after } = start();
  expect(await after(1_000)).toBe('proven');
  aws.reachesKms = false;
  expect(await after(dayMs)).toBe('failed');
  await after(dayMs);
  aws.reachesKms = true;
  expect(await after(minuteMs + 1_000)).toBe('proven');
});

test('an open route costs one request and one write a day', async () => {
  const { aws, after } = start();
  await after(minuteMs);
  Object.assign(aws, { requests: 0, writes: 0 });
  await after(10 * dayMs);
  expect(aws).toMatchObject({ requests: 10, writes: 10 });
});

test('a fact that could not be written is written when the table is back', async () => {
  const { aws, after } = start();
  await after(1_000);
  Object.assign(aws, { reachesKms: false, reachesTable: false });
  expect(await after(dayMs + 60 * minuteMs)).toBe('proven');
  aws.reachesTable = true;
  expect(await after(minuteMs)).toBe('failed');
});
