import { join } from 'node:path';
import { beforeAll, expect, test, vi } from 'vitest';
import { root } from '../../../adapters/os/installation.ts';
import { buildArtifacts } from '../../../infra/build/artifacts.ts';
import { bundleGuard } from '../../../infra/build/bundle-guard.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';
import { buildAgave } from '../clients/solana-build.ts';
import type { AgaveScenario, EventCosts } from './agave/child.ts';
import { runIsolated } from './isolate.ts';
import { rootfs } from './rootfs.ts';

/**
 * Real agave nodes under real guards, whose command is the real `agave-validator`. After each event
 * one node must vote, above all earlier votes. The slots that an event cost are only printed.
 * Baton's own moves and the faults are steps of the life cycle.
 */
vi.setConfig({ testTimeout: 1_900_000 });

beforeAll(async () => {
  await buildAgave(console.error);
  await buildArtifacts();
}, 7_200_000);

/** @returns how often the clients of amber and birch started in each kind of event. */
const countStarts = async (scenario: AgaveScenario): Promise<Record<string, number[]>> => {
  const release = join(tempDirForTest('agave-'), 'guard');
  await bundleGuard({ outdir: release });
  const events = Object.entries(
    await runIsolated<EventCosts>({
      program: join(import.meta.dirname, 'agave', 'child.ts'),
      flags: { rootfs: rootfs(), release, scenario },
      timeoutMs: 1_800_000,
      logFolder: join(root, `.cache/rig/logs/agave-${scenario}`),
    }),
  );
  for (const [name, costs] of events) {
    for (const cost of costs) process.stderr.write(`${name}: ${JSON.stringify(cost)}\n`);
    // The script can vote twice, because agave casts one more vote after `set-identity`.
    if (name !== 'script')
      expect(
        costs.filter(({ conflicts }) => conflicts > 0),
        name,
      ).toEqual([]);
  }
  return Object.fromEntries(
    events.map(([name, costs]) => [
      name,
      ['amber', 'birch'].map((node) =>
        costs.reduce((sum, { starts }) => sum + (starts[node] ?? NaN), 0),
      ),
    ]),
  );
};

test("an operator's own script, with which the manual compares a switchover", async () => {
  expect(await countStarts('script')).toEqual({ script: [0, 0] });
});

test('the stake joins a cluster restart, and returns to Baton', async () => {
  expect(await countStarts('restart')).toEqual({ 'hand-over': [1, 0], return: [1, 0] });
});
