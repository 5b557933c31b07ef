import { expect, test } from 'vitest';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import { durationMs } from '../../core/safety/time.ts';
import { makeReport, v } from '../../test/support/core.ts';
import { FakeWorld, never } from '../../test/support/deps.ts';
import { makeProviderPower } from '../../test/support/power/providers.ts';
import { noteGuardStart, readGuardAgeMs } from './guard-start.ts';

test('every guard, also the first, is only as old as the first sweep that saw it', async () => {
  const world = new FakeWorld();
  const { clock } = world;
  for (const writer of ['a'.repeat(16), 'b'.repeat(16)]) {
    const report = makeReport({ writer });
    const deps = { clock, records: { ...world.records, readReport: async () => report } };
    for (const node of world.config.nodes) {
      await noteGuardStart(deps, v, { ...node, power: makeProviderPower('ovh', 1) }, never);
    }
    await clock.run(clock.sleep(durationMs(60_000)));
    expect(await readGuardAgeMs(deps, report, never)).toBe(60_000);
  }
});

test('a guard whose note is malformed counts as new, and ages from then on', async () => {
  const world = new FakeWorld();
  const report = makeReport();
  world.table.put(itemKeys.guardStart(v, report.node), { sinceMs: 'long ago' });
  expect(await readGuardAgeMs(world, report, never)).toBe(0);
  await world.clock.run(world.clock.sleep(durationMs(60_000)));
  expect(await readGuardAgeMs(world, report, never)).toBe(60_000);
});
