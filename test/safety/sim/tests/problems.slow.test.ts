import { afterEach, describe, expect, test } from 'vitest';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import { buildValidatorStatus, type ValidatorStatus } from '../../../../core/view/status.ts';
import { readSnapshot } from '../../../../functions/queries/snapshot.ts';
import { amber, birch } from '../../../support/core.ts';
import { never } from '../../../support/deps.ts';
import { isPage } from '../../../support/pages.ts';
import { listLoneAlarms } from '../checks/alarms.ts';
import { isAbout } from '../checks/paging.ts';
import { decays, prepareDecays } from '../decay/decays.ts';
import { runMinutes } from '../decay/schedules.ts';
import { listHolders, startFleet, type FleetOptions } from '../fleet.ts';
import { robin } from '../operators.ts';
import { Prng } from '../prng.ts';
import { advance } from '../unattended.ts';
import type { World } from '../world.ts';

/** The status, the messages and the alarms of a fleet agree. BATON_SEEDS=FROM-TO runs other seeds. */

let current: World | undefined;
afterEach(() => {
  current?.scheduler.end();
  expect(current?.violations).toEqual([]);
  expect(current && listLoneAlarms(current)).toEqual([]);
});

const start = async (options: FleetOptions): Promise<World> => {
  // Lambda keeps the clocks of its functions in step.
  const switches = { drift: 0, maxSkewMs: 10, lateDutyChance: 0 };
  current = await startFleet({ timing: {}, switches, ...options });
  await runMinutes(current, 1);
  return current;
};

describe('a lost machine with 30 validators on 30 chains is one page', () => {
  test.each([
    ['as the standby', birch, 'auto', 'amber'],
    ['as the holder', amber, 'auto', 'birch'],
    ['as the holder, with an approval', amber, 'approve', 'birch'],
  ] as const)('%s', async (_, machine, mode, holder) => {
    const world = await start({ validators: 30, mode, approveAfterMs: 20_000 });
    world.injectFault(machine, 'crash', 0);
    await runMinutes(world, 5);
    expect(new Set(listHolders(world))).toEqual(new Set([holder]));
    expect(world.published.filter(isPage).map(({ subject }) => subject)).toHaveLength(1);
  });
});

describe('a failover whose release would fail pages once, and asks nobody', () => {
  test.each([
    ['the sealed key is deleted'],
    ['the sealed key is damaged'],
    ['the custody key is disabled'],
  ])('%s', async (name) => {
    const world = await start({ validators: 1 });
    const repair = decays.find((decay) => decay.name === name)?.begin(world);
    world.machine(amber).disableNode();
    await runMinutes(world, 10);
    const pages = world.published.filter(isPage).map(({ attributes }) => attributes);
    expect(pages.map(({ kind }) => kind)).not.toContain('waiting');
    expect(new Set(pages.map(({ page, stage }) => `${page} ${stage}`)).size).toBe(1);

    repair?.();
    await runMinutes(world, 11, () => listHolders(world)[0] === 'birch');
    expect(listHolders(world)).toEqual(['birch']);
  });
});

const readStatus = async (world: World, index: number): Promise<ValidatorStatus> => {
  const sources = { ...world.operators.createContext(robin), watchShards: 1 };
  const snapshot = readSnapshot(sources, world.validators[index]!.id, never);
  await advance(world, 500);
  return buildValidatorStatus(await snapshot);
};

const faults: readonly ((world: World) => unknown)[] = [
  (world) => world.injectFault(amber, 'crash', 0),
  (world) => world.injectFault(birch, 'crash', 0),
  (world) => world.machine(amber).disableNode(),
  (world) => world.machine(birch).disableNode(),
  ({ table, config }) =>
    table.items.set(itemKeys.history(config.id), { pk: { S: itemKeys.history(config.id) } }),
  ...decays
    .filter(({ cause }) => cause !== 'WatchStopped' && cause !== 'FleetFrozen')
    .map(({ begin }) => begin),
];

const [from = 1, to = 12] = process.env['BATON_SEEDS']?.split('-').map(Number) ?? [];
const seeds = Array.from({ length: to - from + 1 }, (_, index) => from + index);

test.each(seeds)('whatever pages is in the status, and the reverse: seed %i', async (seed) => {
  const random = new Prng(seed);
  const mode = random.pick(['auto', 'approve', 'watch'] as const);
  const world = await start({ seed, validators: 2, mode, answerers: [] });
  prepareDecays(world);
  for (const fault of [random.pick(faults.slice(0, 5)), random.pick(faults)]) fault(world);

  let known = 0;
  const checkNewPages = async (): Promise<void> => {
    const pages = world.published.slice(known).filter(isPage);
    known = world.published.length;
    for (const { message, attributes } of pages) {
      const commands = [...message.matchAll(/^Next: (.*)$/gm)].map(([, command]) => command);
      // The workflow reports how it ended, and a lost machine's page sends its reader to the status.
      if (attributes['kind'] !== 'trouble' || commands[0] === 'baton status') continue;
      const shown = [await readStatus(world, 0), await readStatus(world, 1)]
        .flatMap(({ remarks }) => remarks)
        .map(({ command }) => command);
      // A retry may have ended since.
      const strip = (command?: string | null) => command?.replace(/^(baton explain) .*/, '$1');
      expect(shown.map(strip), message).toEqual(expect.arrayContaining(commands.map(strip)));
    }
  };
  for (let step = 0; step < 8 * 30; step += 1) {
    if (step % 30 === 20) void world.lambda.invoke('Survey', {}, undefined);
    await advance(world, 2_000);
    await checkNewPages();
  }

  for (const [index, validator] of world.validators.entries()) {
    const { remarks } = await readStatus(world, index);
    const critical = remarks.filter(
      ({ severity, expectedUntilMs }) => severity === 'critical' && expectedUntilMs === null,
    );
    const hasPage = world.topic.listOpenPages().some((page) => isAbout(page, validator.inspect()));
    expect(hasPage ? [] : critical).toEqual([]);
  }
});
