import { expect, test } from 'vitest';
import { itemKeys, toItem } from '../../../../adapters/aws/stores/items.ts';
import { hashJson } from '../../../../core/canonical.ts';
import { homeVantage } from '../../../../core/watch/shard.ts';
import { amber, birch } from '../../../support/core.ts';
import { getScenario } from '../scenarios.ts';
import { World } from '../world.ts';

/**
 * The real function `Drill` with the real workflow, in virtual time. Invoked every ten seconds, it
 * runs both legs and then nothing more.
 */

const everyMs = 10_000;
const untilMs = 600_000;

const worldWith = (seed: number): World => {
  const world = new World({
    seed,
    scenario: { ...getScenario('switchover'), begin: () => undefined },
  });
  const drill = { everyDays: 1, window: { from: '00:00', to: '23:59' } };
  const config = { ...world.config, policy: { ...world.config.policy, drill } };
  const pk = itemKeys.config(config.id);
  world.table.items.set(
    pk,
    toItem({ config: JSON.parse(JSON.stringify(config)) as object, hash: hashJson(config), pk }),
  );
  return world;
};

/** @returns the message of each successful invocation, and the holder after each. */
const run = async (world: World): Promise<{ said: string[]; holders: string[] }> => {
  const { scheduler, checker } = world;
  const messages: string[] = [];
  const holders: string[] = [];
  const invokeDrill = (): void => {
    void world.lambda.invoke('Drill', {}, undefined).then((reply) => {
      if (reply.ok)
        messages.push((reply.result as { Payload: { sentence: string } }).Payload.sentence);
      const { holder } = world.lease();
      if (holders.at(-1) !== holder) holders.push(holder);
    });
    scheduler.after(everyMs, 'schedule', invokeDrill);
  };
  const invokeSurvey = (): void => {
    void world.lambda.invoke('Survey', {}, undefined);
    scheduler.after(60_000, 'schedule', invokeSurvey);
  };
  // The holder misses the first blocks, while its client starts.
  world.startWatch(homeVantage, 20_000);
  scheduler.after(2_000, 'schedule', invokeSurvey);
  for (const machine of world.machines.values()) machine.boot();
  world.chain.start();
  scheduler.after(5_000, 'schedule', invokeDrill);
  await scheduler.run(
    untilMs,
    () => false,
    () => {
      checker.afterEvent();
    },
  );
  scheduler.end();
  return { said: messages, holders };
};

test.each([1, 2, 4])('runs each leg once, with seed %i', async (seed) => {
  const world = worldWith(seed);
  const { said: messages, holders } = await run(world);
  expect(world.checker.violations).toEqual([]);
  expect(
    [...world.states.executions.values()].map(
      ({ name, status }) => `${name.replace(/\d{8}$/, 'DAY')} ${status}`,
    ),
  ).toEqual(['hub-1.t1.drill-there-DAY SUCCEEDED', 'hub-1.t2.drill-back-DAY SUCCEEDED']);
  expect(holders).toEqual([amber, birch, amber]);
  expect(messages.filter((message) => message.startsWith('Started ')).length).toBe(2);
  // The functions' clocks drift apart, so Drill at times takes Watch for stopped and decides nothing.
  // It does the same just after one of the chain's late votes.
  const decided = messages.filter((message) => !/could not be checked|is suspect/.test(message));
  expect(decided.at(-1)).toBe('No drill is due now.');
});
