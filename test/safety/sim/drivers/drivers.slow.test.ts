import { expect, test } from 'vitest';
import { listEvents } from './events.ts';
import { driverNames, models, type DriverName } from './models.ts';
import { drawPlan, planEvent } from './plan.ts';
import { simulateDriver } from './simulate.ts';
import { listKeyEvents } from './key-events.ts';

const plan = (name: DriverName, id: string, setup: 'plain' | 'unanswered' = 'unanswered') => {
  const event = [...listEvents(models[name]), ...listKeyEvents(models[name])].find(
    (candidate) => candidate.id === id,
  );
  if (!event) throw new Error(`there is no event ${id}`);
  return planEvent(models[name], event, { seed: 2, setup });
};

test.each(driverNames)('%s misses nothing while its guard restarts or crashes', async (name) => {
  const restart = plan(name, 'guard-restart');
  const steps = [...restart.steps, ...plan(name, 'guard-crash').steps];
  const outcome = await simulateDriver({ ...restart, steps });
  expect(outcome).toMatchObject({ findings: [], starts: 0 });
  // A guard that is the signer is away for a second.
  const maxMissedMs: Partial<Record<DriverName, number>> = {
    cometbft: 4_000,
    'ethereum-signer': 12_000,
  };
  expect(outcome.missedMs).toBeLessThanOrEqual(maxMissedMs[name] ?? 0);
});

test('a planned move waits for a client that restarts to prove the deletion of its keys', async () => {
  const { findings, lines } = await simulateDriver(plan('ethereum-keymanager', 'move'));
  expect([findings, lines.filter((line) => /EC2|SSM (fences|stops)/.test(line))]).toEqual([[], []]);
});

test.each(driverNames)('a seed of %s replays exactly', async (name) => {
  const drawn = drawPlan(models[name], 2);
  expect((await simulateDriver(drawn)).hash).toBe((await simulateDriver(drawn)).hash);
});

test.each([
  ['polkadot-insert-key', 'crash-without-finality'],
  ['systemd', 'client-crash'],
] as const)('a fast %s client signs twice after %s, but not under Baton', async (name, id) => {
  const pace = { ...models[name].pace, loadMs: 100, replayMs: 0 };
  const run = (setup: 'plain' | 'unanswered') => simulateDriver({ ...plan(name, id, setup), pace });
  expect((await run('plain')).findings).toMatchObject([{ code: 'SignedTwice' }]);
  expect((await run('unanswered')).findings).toEqual([]);
});

test('with distinct keys, a switchover waits for the chain and misses nothing', async () => {
  const outcome = await simulateDriver(plan('polkadot-distinct-keys', 'early-switchover'));
  expect(outcome).toMatchObject({ findings: [], missedMs: 0 });
});

test.each(['rotation', 'keys-before-guard'])(
  'with distinct keys, all is well after %s',
  async (id) => {
    expect((await simulateDriver(plan('polkadot-distinct-keys', id))).findings).toEqual([]);
  },
);
