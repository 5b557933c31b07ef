import { expect, test } from 'vitest';
import { createRecords } from '../../adapters/aws/stores/records.ts';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import type { Chains } from '../../chains/queries/index.ts';
import { advancedHead, unobservable } from '../../chains/interface/probe.ts';
import { type ValidatorConfig } from '../../core/config/config.ts';
import { toMonitored } from '../../core/config/monitored.ts';
import { durationMs } from '../../core/safety/time.ts';
import { makeConfig } from '../../test/support/core.ts';
import { MemoryTable } from '../../test/support/memory-table.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { VirtualClock } from '../../test/support/virtual-clock.ts';
import { checkVantages, type VantageDeps } from './check-vantages.ts';

const base = makeConfig();
const validator = (id: string, ...vantages: object[]): ValidatorConfig =>
  ({ ...base, id, vantages }) as unknown as ValidatorConfig;

/** The probe is a fake, so no address here is contacted. Validators named `solo…` have no nodes. */
const run = async (
  configs: ValidatorConfig[],
  answers: (url: string, attempt: number) => boolean = () => true,
) => {
  const clock = new VirtualClock();
  const probed: string[] = [];
  const probe: Chains['probe'] = async (config, name) => {
    const url = config.vantages.find((vantage) => vantage.name === name)?.url ?? '';
    probed.push(url);
    if (answers(url, probed.filter((item) => item === url).length))
      return advancedHead(7, 7, true, 'Signed.');
    await clock.sleep(durationMs(2_000));
    return unobservable('no response within 2000 ms', null);
  };
  const table = new MemoryTable();
  const records = createRecords(table.connect());
  const ids = configs.map(({ id }) => id);
  const isSolo = (id: string): boolean => id.startsWith('solo');
  for (const config of configs) {
    if (isSolo(config.id))
      await records.monitored.write(toMonitored(config), { over: null, atMs: 0 });
    else await records.writeConfig(config);
  }
  await records.writeFleet(ids.filter((id) => !isSolo(id)));
  await records.monitored.addToList(ids.filter(isSolo));
  table.put(itemKeys.config('broken'), { config: 'by hand' });
  const deps = { clock, records, chains: { probe } } as unknown as VantageDeps;
  const checks = await clock.run(checkVantages(deps, new AbortController().signal));
  return { checks, probed, tookMs: clock.monotonicMs() };
};

const east = { name: 'east', url: 'http://127.0.0.2:1' };

test('probes a shared vantage once, and again with other credentials', async () => {
  const { checks, probed } = await run([
    validator('hub-1', east),
    validator('solo-1', east),
    validator('solo-2', { ...east, auth: { basic: { parameter: 'other' } } }),
  ]);
  expect(probed).toHaveLength(2);
  expect(checks).toMatchObject([
    { name: 'validators', state: 'passed' },
    {
      name: 'vantage:hub-1/east',
      message: wording(east.url, 7),
    },
    { name: 'vantage:solo-2/east', state: 'passed' },
  ]);
});

test('tolerates one lost request', async () => {
  const { checks } = await run([validator('hub-1', east)], (_, attempt) => attempt > 1);
  expect(checks[1]?.state).toBe('passed');
});

test.each([
  ['http://user:hunter2@10.0.0.5:26657/hunter2?key=hunter2', 'PrivateAddress'],
  ['http://[fd00::1]/', 'PrivateAddress'],
  ['http://localhost:26657', 'LoopbackAddress'],
  ['https://1.2.3.4/hunter2', 'VantageUnusable'],
])('%s without a response is %s', async (url, reason) => {
  const { checks } = await run([validator('hub-1', { name: 'east', url })], () => false);
  expect(checks[1]).toMatchObject({ state: 'failed', reason });
  expect(JSON.stringify(checks)).not.toContain('hunter2');
});

test('an unreadable configuration does not hide the other vantages', async () => {
  const { checks } = await run([validator('broken', east), validator('hub-1', east)]);
  expect(checks).toMatchObject([
    { name: 'validators', state: 'failed', reason: 'LeaseInvalid' },
    { name: 'vantage:hub-1/east', state: 'passed' },
  ]);
});

test('600 dead endpoints end in time and in a short table, and the unprobed are unknown', async () => {
  const configs = Array.from({ length: 600 }, (_, index) =>
    validator(`hub-${index}`, { name: 'east', url: `http://10.0.0.5:${index + 1_000}` }),
  );
  const { checks, tookMs } = await run(configs, () => false);
  expect(tookMs).toBeLessThan(90_000);
  expect(checks).toHaveLength(27);
  expect(checks.filter(({ name }) => name.startsWith('vantages:'))).toMatchObject([
    { state: 'failed', reason: 'PrivateAddress' },
    { state: 'unknown', reason: 'OutOfTime' },
  ]);
});
