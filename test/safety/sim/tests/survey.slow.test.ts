import { expect, test } from 'vitest';
import { swarmOptions } from '../faults/swarm.ts';
import { World } from '../world.ts';

/**
 * The real survey runs during failovers with random faults. No duty is signed twice there, so it
 * must never suspect two signers.
 */

const everyMs = 1_700;
const untilMs = 90_000;

/** The summaries of one run's successful surveys. Empty if a node is made to lie. */
const collectSummaries = async (seed: number): Promise<string[]> => {
  const world = new World(swarmOptions(seed));
  const { scheduler, checker, scenario } = world;
  if (scenario.liar || world.switches.activeLies) return [];
  const summaries: string[] = [];
  const survey = (): void => {
    void world.lambda.invoke('Survey', {}, undefined).then((reply) => {
      if (reply.ok)
        summaries.push((reply.result as { Payload: { sentence: string } }).Payload.sentence);
    });
    scheduler.after(everyMs, 'schedule', survey);
  };
  for (const machine of world.machines.values()) machine.boot();
  world.chain.start();
  scenario.begin(world);
  survey();
  await scheduler.run(
    untilMs,
    () => false,
    () => {
      checker.afterEvent();
    },
  );
  scheduler.end();
  expect(checker.violations).toEqual([]);
  return summaries;
};

test('the survey never suspects two signers during a failover', async () => {
  const summaries: string[] = [];
  for (let seed = 1; seed <= 25; seed += 1) summaries.push(...(await collectSummaries(seed)));
  expect(
    summaries.filter((summary) => summary.startsWith('Looked at 1 of 1')).length,
  ).toBeGreaterThan(300);
  expect(summaries.filter((summary) => summary.includes('Two signers'))).toEqual([]);
});
