import { expect, test } from 'vitest';
import { amber } from '../../../support/core.ts';
import { isListOver } from '../drain-requests.ts';
import { listHolders, startFleet } from '../fleet.ts';
import { startDrain, startReturn, type Command } from '../machines/commands.ts';
import { advance } from '../unattended.ts';
import type { World } from '../world.ts';

const finish = async (world: World, command: Command): Promise<Command> => {
  await advance(world, 700_000, () => command.isOver);
  return command;
};

/** amber hangs while its second validator leaves it. */
const drainWithCut = async (powerOn: boolean): Promise<{ world: World; drain: Command }> => {
  const world = await startFleet({
    validators: 2,
    nodes: () => [{ name: 'amber', priority: 1 }, 'birch'],
    policy: { powerOn },
    timing: {},
  });
  const drain = startDrain(world, ['amber']);
  await advance(world, 120_000, () => world.validator('hub-2').lease().phase === 'FENCING');
  world.machine(amber).crash('it is overloaded');
  return { world, drain: await finish(world, drain) };
};

test.each([
  ['the undo', true],
  ['the return', false],
])('a drain reports its power cut, and %s waits for the machine', async (_, wait) => {
  const { world, drain } = await drainWithCut(true);
  expect(drain.json).toMatchObject({ safeToReboot: true, moves: [{}, { poweredOff: true }] });
  const undo = await finish(world, startDrain(world, ['amber'], { undo: true, wait }));
  expect(world.published.find(isListOver)?.message).toContain('policy.powerOn');
  expect(Object.hasOwn(undo.json as object, 'rejoinPending')).toBe(!wait);

  expect((await finish(world, startReturn(world))).exitCode).toBe(0);
  expect(listHolders(world)).toEqual(['amber', 'amber']);
  expect(world.lines.filter((line) => /--(undo|preferred): .*readmit/s.test(line))).toEqual([]);
  expect(world.violations).toEqual([]);
});

test('the undo gives up on a machine that stays off', async () => {
  const { world } = await drainWithCut(false);
  const undo = await finish(world, startDrain(world, ['amber'], { undo: true }));
  expect(undo).toMatchObject({ exitCode: 0, json: { rejoinPending: true } });
});
