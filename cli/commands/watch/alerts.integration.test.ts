import { expect, onTestFinished, test } from 'vitest';
import type { Selection } from '../../../adapters/alerts/index.ts';
import { createNotifier } from '../../../adapters/alerts/notifier.ts';
import type { Send } from '../../../adapters/os/http-client.ts';
import { createChains, createConnect } from '../../../chains/queries/index.ts';
import type { Notice } from '../../../core/approvals/notice.ts';
import { findNetwork } from '../../../core/config/networks.ts';
import { resolveFromEnv } from '../../../core/config/secret-reference.ts';
import { epochMs, monotonicMs, type Clock } from '../../../core/safety/time.ts';
import { HealthMonitor } from '../../../functions/watch/duty-health/health-monitor.ts';
import { Receivers } from '../../../test/support/alerts/relay.ts';
import { makeConfig, v } from '../../../test/support/core.ts';
import { never } from '../../../test/support/deps.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { createCosmosNetwork } from '../../../test/system/watch/cosmos-network.ts';
import { dayStartMs } from '../../../test/system/watch/network.ts';
import { parseFleet } from '../../operations/discovery/fleet.ts';
import { listRoutingWarnings } from './alerts.ts';
import { Outbox } from './outbox.ts';

const minuteMs = 60_000;

/** The outbox of a watch, with real requests to the fake services. */
const setUp = async () => {
  const time = { nowMs: 0 };
  const clock: Clock = {
    epochMs: () => epochMs(dayStartMs + time.nowMs),
    monotonicMs: () => monotonicMs(time.nowMs),
    sleep: async () => undefined,
    timeout: () => new AbortController().signal,
  };
  const receivers = new Receivers();
  await receivers.start();
  onTestFinished(() => receivers.close());
  const settings = receivers.settings();
  const { recipients } = createNotifier({ settings, clock, env: {}, hosts: receivers.hosts() });
  const outbox = new Outbox(
    { clock, recipients, save: () => undefined, report: () => undefined },
    [],
  );
  const flush = async (): Promise<void> => {
    outbox.flush();
    await expect.poll(() => outbox.countPending(), { interval: 2 }).toBe(0);
  };
  return { time, clock, receivers, outbox, flush };
};

test('a validator that dies, is jailed and returns has one alert open at each pager', async () => {
  const { time, clock, receivers, outbox, flush } = await setUp();
  const network = createCosmosNetwork();
  const send: Send = async ({ url }) =>
    network.respond({ path: `${url.pathname}${url.search}`, body: undefined }, time.nowMs);
  const monitor = new HealthMonitor({
    clock,
    chains: createChains(createConnect({ clock, resolveSecret: resolveFromEnv({}), send })),
    notify: {
      send: async (notice) => {
        outbox.add(notice);
        return true;
      },
    },
    load: async () => undefined,
  });
  const entry = {
    ...network.validators.find(({ id }) => id === 'dead'),
    vantages: [{ name: 'own', url: 'http://own.invalid' }],
    health: { mute: ['UpgradePlanned'] },
  };
  const fleet = parseFleet({ version: 1, validators: [entry] });
  const faults = network.faults.filter(({ validator }) => validator === 'dead');
  const diedMs = Math.min(...faults.map(({ fromMs }) => fromMs));
  const { fromMs: jailedMs = 0, untilMs: backMs = 0 } =
    faults.find(({ name }) => name === 'jailed') ?? {};
  const open: number[][] = [];
  // Skips the hours in which nothing changes.
  for (const fromMs of [
    diedMs - minuteMs,
    jailedMs - 20 * minuteMs,
    jailedMs + 10 * minuteMs,
    backMs,
  ]) {
    for (time.nowMs = fromMs; time.nowMs < fromMs + 6 * minuteMs; time.nowMs += 15_000) {
      await monitor.round(fleet, never);
      await monitor.sendAlerts(never);
      await flush();
    }
    open.push([receivers.pagerduty.size, receivers.opsgenie.size]);
  }
  expect(open).toEqual([1, 1, 1, 0].map((count) => [count, count]));
  expect(receivers.paged.pagerduty).toHaveLength(3);
  expect(receivers.paged.opsgenie).toEqual(receivers.paged.pagerduty);
  expect(receivers.telegram.map(({ text }) => text)).toMatchSnapshot();
});

const stopped: Notice = { kind: 'trouble', page: 'a', subject: 'Down', message: 'It is down.' };

test('an update pages where it replaces a page that has not arrived', async () => {
  const { receivers, outbox, flush } = await setUp();
  outbox.add(stopped);
  outbox.add({ ...stopped, update: true });
  await flush();
  expect(receivers.pagerduty.size).toBe(1);
});

test('a new outage pages although it replaces the resolution of the last', async () => {
  const { receivers, outbox, flush } = await setUp();
  outbox.add({ ...stopped, stage: 2 });
  await flush();
  outbox.add({ ...stopped, stage: 2, over: true });
  outbox.add(stopped);
  await flush();
  outbox.add({ ...stopped, over: true });
  await flush();
  expect([receivers.paged.pagerduty.length, receivers.pagerduty.size]).toEqual([2, 0]);
});

test.each<[Selection, string[]]>([
  [{}, []],
  [{ validators: [v], chains: ['hoodi'] }, []],
  [{ chains: ['hub', 'hoody'] }, [wording('hoody', 'ethereum hoodi'), wording('staker')]],
])('the warnings about the selection %j', (selection, expected) => {
  const staker = makeConfig({ id: 'staker' });
  const fleet = [makeConfig(), { ...staker, chain: findNetwork('hoodi')?.chain ?? staker.chain }];
  const recipients = [{ name: 'pager', selection, deliver: async () => null }];
  expect(listRoutingWarnings({ recipients }, fleet)).toEqual(expected);
});
