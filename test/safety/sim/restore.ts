import { itemKeys } from '../../../adapters/aws/stores/items.ts';
import { getAdoption, locateGuard } from '../../../core/safety/table-identity.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { validator } from './enrolment.ts';
import type { World } from './world.ts';

/**
 * The table is deleted while everything runs, and restored under the same name from an earlier
 * backup.
 */

const readMs = durationMs(4_000);

/** @param times when the backup is made, and when it replaces the table. */
export const restoreAfter = (
  world: World,
  times: { readonly copyMs: number; readonly restoreMs: number },
): void => {
  const { scheduler, table } = world;
  scheduler.after(times.copyMs, 'backup', () => {
    const [copy, copiedMs] = [table.copy(), scheduler.nowMs];
    scheduler.after(times.restoreMs - times.copyMs, 'restore', () => {
      world.log('The table is restored from a copy.');
      table.restore(copy, copiedMs);
    });
  });
};

/** Does what `baton adopt-table` advises and writes. A failure is left to the next try. */
export const adoptRestored = async (world: World, by: string): Promise<void> => {
  const { tableCheck, clock, records } = world.operators.createContext(by);
  try {
    const facts = await tableCheck.identity(clock.timeout(readMs));
    const adoption = await tableCheck.adoption(clock.timeout(readMs));
    if (!facts?.restored) return;
    for (const machine of world.machines.values()) {
      const report = await records.readPlaced(validator, machine.options.node.id);
      // A guard that has not written since the restore has not noticed it.
      if (locateGuard(report, facts) === 'elsewhere') machine.killGuard();
    }
    if (getAdoption(facts, adoption)) return;
    await tableCheck.adopt(
      { table: facts.id, validators: [validator], without: [], by, atMs: clock.epochMs() },
      adoption,
    );
    world.log(`${itemKeys.table()} ${facts.id} is adopted.`);
  } catch (error) {
    world.log(`Nobody adopts the table: ${(error as Error).name}.`);
  }
};
