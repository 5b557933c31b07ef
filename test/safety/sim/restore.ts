import { itemKeys } from '../../../adapters/aws/items.ts';
import { getAdoption, locateGuard } from '../../../core/safety/table-identity.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { validator } from './enrolment.ts';
import type { World } from './world.ts';

/**
 * The table is deleted while everything runs, and restored under its name from a copy of before.
 */

const readMs = durationMs(4_000);

/** @param at when the copy is made, and when it takes the place of the table. */
export const restoreAfter = (
  world: World,
  at: { readonly copyMs: number; readonly restoreMs: number },
): void => {
  const { scheduler, table } = world;
  scheduler.after(at.copyMs, 'backup', () => {
    const [copy, copiedMs] = [table.copy(), scheduler.nowMs];
    scheduler.after(at.restoreMs - at.copyMs, 'restore', () => {
      world.say('The table is restored from a copy.');
      table.restore(copy, copiedMs);
    });
  });
};

/** What `baton adopt-table` says and writes; what fails is left to the next time. */
export const adoptRestored = async (world: World, by: string): Promise<void> => {
  const { tableCheck, clock, records } = world.people.contextOf(by);
  try {
    const facts = await tableCheck.identity(clock.timeout(readMs));
    const found = await tableCheck.adoption(clock.timeout(readMs));
    if (!facts?.restored) return;
    for (const machine of world.machines.values()) {
      const report = await records.readPlaced(validator, machine.options.node.id);
      // A guard that had nothing to write meanwhile has not noticed it.
      if (locateGuard(report, facts) === 'elsewhere') machine.killGuard();
    }
    if (getAdoption(facts, found)) return;
    await tableCheck.adopt(
      { table: facts.id, validators: [validator], without: [], by, atMs: clock.epochMs() },
      found,
    );
    world.say(`${itemKeys.table()} ${facts.id} is adopted.`);
  } catch (error) {
    world.say(`Nobody adopts the table: ${(error as Error).name}.`);
  }
};
