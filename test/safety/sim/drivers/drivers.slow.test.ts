import { expect, test } from 'vitest';
import { listEvents } from './events.ts';
import { driverNames, models } from './models.ts';
import { drawPlan, planEvent } from './plan.ts';
import { simulateDriver } from './simulate.ts';

test.each(driverNames)('a seed of %s replays exactly', async (name) => {
  const plan = drawPlan(models[name], 2);
  expect((await simulateDriver(plan)).hash).toBe((await simulateDriver(plan)).hash);
});

test.each([
  ['polkadot-insert-key', 'crash-without-finality'],
  ['systemd', 'client-crash'],
] as const)('a fast %s client signs twice after %s, but not under Baton', async (name, id) => {
  const model = models[name];
  const event = listEvents(model).find((candidate) => candidate.id === id);
  if (!event) throw new Error(`there is no event ${id}`);
  const pace = { ...model.pace, loadMs: 100, replayMs: 0 };
  const run = (setup: 'plain' | 'unanswered') =>
    simulateDriver({ ...planEvent(model, event, { seed: 2, setup }), pace });
  expect((await run('plain')).findings).toMatchObject([{ code: 'SignedTwice' }]);
  expect((await run('unanswered')).findings).toEqual([]);
});
