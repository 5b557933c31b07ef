import { expect, test } from 'vitest';
import type { Chains } from '../../../chains/queries/index.ts';
import type { Notice } from '../../../core/approvals/notice.ts';
import {
  type PreviousProbe,
  type ProbeReading,
  advancedHead,
  notInSet,
  unchangedHead,
  unobservable,
} from '../../../chains/interface/probe.ts';
import { toMonitored } from '../../../core/config/monitored.ts';
import { healthRecord, type HealthRecord } from '../../../core/health/record.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { never } from '../../../test/support/deps.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { HealthMonitor, type HealthMonitorDeps } from './health-monitor.ts';

/** The verdict of a validator without nodes. Each chain's folder tests its duty health. */

const readings = {
  signing: (head) => advancedHead(head, head, true, 'Signed.'),
  failing: (head) => advancedHead(head, null, false, 'Missed.'),
  jailed: (head) => notInSet(head, null, 'Not in the set.'),
  blind: (_, previous) => unobservable('HTTP 429', previous),
  still: (_, previous) =>
    unchangedHead(previous as PreviousProbe, Number(previous?.memory.head), 60_000),
} satisfies Record<string, (head: number, previous: PreviousProbe | null) => ProbeReading>;
type Reading = keyof typeof readings;

/** Restarts the monitor every `restartSeconds`, from its saved record. */
const watchFor = async (
  seconds: number,
  observe: (second: number, vantage: number) => Reading,
  { vantages = 2, restartSeconds = 20 } = {},
) => {
  const base = makeConfig();
  const config = toMonitored({ ...base, vantages: base.vantages.slice(0, vantages) });
  const clock = new VirtualClock();
  const getSecond = () => clock.monotonicMs() / 1_000;
  const sent: (Notice & { second: number })[] = [];
  let record: HealthRecord | undefined;
  const deps: HealthMonitorDeps = {
    clock,
    chains: {
      probe: async (_, vantage, previous) =>
        readings[
          observe(
            getSecond(),
            config.vantages.findIndex(({ name }) => name === vantage),
          )
        ](getSecond(), previous),
    } as Pick<Chains, 'probe'> as Chains,
    notify: { send: async (notice) => sent.push({ ...notice, second: getSecond() }) > 0 },
    load: async () => record && healthRecord.parse(JSON.parse(JSON.stringify(record))),
  };
  let monitor = new HealthMonitor(deps);
  while (getSecond() < seconds) {
    if (getSecond() % restartSeconds === 0) monitor = new HealthMonitor(deps);
    await monitor.round([config], never);
    await monitor.sendAlerts(never);
    record = monitor.list()[0]?.record;
    await clock.run(clock.sleep(durationMs(5_000)));
  }
  return { sent, record, id: config.id, startMs: clock.epochMs() - clock.monotonicMs() };
};

const during = (from: number, to: number, reading: Reading) => (second: number) =>
  second >= from && second < to ? reading : 'signing';

test('an outage alerts once, resolves, and is recorded as a failover that Baton would have started', async () => {
  const { sent, record, id, startMs } = await watchFor(400, during(30, 200, 'failing'));
  expect(sent).toMatchObject([
    { second: 40, severity: 'critical', over: false, subject: wording(id) },
    { second: 270, severity: 'critical', over: true, subject: wording(id) },
  ]);
  expect(sent[0]?.message).toEqual(wording());
  expect(record?.shadowFailovers).toEqual([
    { atMs: startMs + 40_000, head: 40, endedMs: startMs + 210_000 },
  ]);
});

test('one vantage is enough to alert, and the alert says that a failover needs two', async () => {
  const { sent } = await watchFor(60, () => 'failing', { vantages: 1 });
  expect(sent).toMatchObject([{ message: wording() }]);
});

test('lost sight warns after 5 minutes and pages after 20', async () => {
  expect((await watchFor(900, during(30, 320, 'blind'))).sent).toEqual([]);
  const { sent } = await watchFor(1_300, during(30, Infinity, 'blind'));
  expect(sent).toMatchObject([
    { second: 330, severity: 'warning' },
    { second: 1_230, severity: 'critical' },
  ]);
});

test('the evidence has a sentence for each message, with the vantages that reported it', async () => {
  const same = await watchFor(5, () => 'blind');
  expect(same.record?.probe?.details).toMatch(/\. [\w-]+, [\w-]+: HTTP 429\.$/);
  const different = await watchFor(30, (_, vantage) => (vantage === 0 ? 'blind' : 'failing'));
  expect(different.record?.probe?.details).toMatch(/: HTTP 429\. [\w-]+: Missed\.$/);
});

test('lost sight does not resolve an outage', async () => {
  const { sent } = await watchFor(280, (second) => (second < 60 ? 'failing' : 'blind'));
  expect(sent.map(({ over }) => over)).toEqual([false]);
});

test('a halt is found although no watcher lives as long as it takes', async () => {
  const { sent, record, id } = await watchFor(200, during(30, Infinity, 'still'));
  expect(sent).toMatchObject([{ second: 85, severity: 'critical', subject: wording(id) }]);
  expect(record?.probe?.state).toBe('halted');
  expect(record?.shadowFailovers).toBeUndefined();
});

test('a validator out of the set is inactive, and not unobservable', async () => {
  const { sent, record } = await watchFor(1_500, () => 'jailed');
  expect([sent, record?.probe?.state]).toEqual([[], 'inactive']);
});

test('misses alert although the other vantage is down', async () => {
  const { sent } = await watchFor(600, (_, vantage) => (vantage === 0 ? 'failing' : 'blind'));
  expect(sent).toMatchObject([{ second: 10, severity: 'critical' }]);
  expect(sent[0]?.message).toEqual(wording());
});

test('a stuck vantage is no halt, even while a request to the other one fails', async () => {
  const { sent } = await watchFor(300, (second, vantage) => {
    if (vantage === 0) return second < 30 ? 'signing' : 'still';
    return second === 200 ? 'blind' : 'signing';
  });
  expect(sent).toEqual([]);
});
