import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { systemClock } from '../../../adapters/os/clock.ts';
import { control } from './control.ts';
import { reportAndExit } from './isolate.ts';
import { runScenario } from './run.ts';
import type { Removal, RigScenario } from './scenario.ts';
import { scenarios } from './scenarios.ts';
import { withoutWatchdog } from './scenarios/faults.ts';
import { makeWorld, type RigWorld } from './world.ts';

/** One run of one scenario, started by `runIsolated`. */

const { values } = parseArgs({
  options: {
    scenario: { type: 'string', default: '' },
    dir: { type: 'string', default: '' },
    rootfs: { type: 'string', default: '' },
    group: { type: 'string', default: '' },
    control: { type: 'boolean', default: false },
  },
});
const { dir, rootfs, group } = values;

const writeJournals = async (world: RigWorld | null): Promise<void> => {
  if (world === null) return;
  for (const node of [world.amber, world.birch]) {
    writeFileSync(join(dir, `${node.name}.journal`), await node.journal());
  }
};

/** How a control changes the fence document, if at all. */
const getFenceEdit = (removed: readonly Removal[]): ((script: string) => string) | null => {
  if (removed.includes('stop')) return control.stop;
  return removed.includes('search') ? control.search : null;
};

const main = async (scenario: RigScenario): Promise<unknown> => {
  const removed = values.control ? scenario.control : [];
  const guarded = !removed.includes('proof');
  // If the control falsifies the command's result, no other proof may come first on a slow host.
  const power = scenario.power && getFenceEdit(removed) === null;
  const world = await makeWorld({
    dir,
    rootfs,
    group,
    clock: systemClock,
    scenario: { ...scenario, power },
    guarded,
    fence: getFenceEdit(removed),
  });
  try {
    if (!guarded) return await control.naive(world, scenario);
    world.amber.powerLies = removed.includes('power');
    // A late fence command would stop what the gate fails to stop.
    if (removed.includes('gate')) world.amber.agent = false;
    // A node that wrongly keeps signing looks healthy to Watch, so an operator requests the
    // failover.
    const by = values.control && scenario.by === 'watch' ? 'person' : scenario.by;
    const before = async (): Promise<void> => {
      await scenario.before?.(world);
      // The watchdog would kill a guard that was frozen for long or whose clock has stopped, and so
      // hide the failure that the control must show.
      if (removed.includes('gate') || removed.includes('clock')) await withoutWatchdog(world);
    };
    return await runScenario(world, { ...scenario, by, before }, removed);
  } finally {
    await writeJournals(world).catch(() => undefined);
    await world.close().catch(() => undefined);
  }
};

const scenario = scenarios.find(({ name }) => name === values.scenario);
if (!scenario) throw new Error(`no scenario ${values.scenario}`);
await reportAndExit(dir, main(scenario));
