import { expect, test } from 'vitest';
import {
  findFreeze,
  createOperatorStop,
  addSuspicion,
} from '../../core/failover/limits/breaker.ts';
import { nowMs, makeSnapshot } from '../../test/support/console.ts';
import { robin } from '../../test/support/core.ts';
import { buildFleetView } from './fleet-view.ts';

test('the page starts with the reason why all failovers are stopped, shown once for the fleet', () => {
  const none = { suspicions: undefined, clearance: undefined };
  const stop = createOperatorStop({ by: robin, reason: 'A wrong view.', atMs: nowMs });
  const frozen = findFreeze({ ...none, suspicions: addSuspicion(none, stop) ?? undefined });
  const view = buildFleetView([makeSnapshot({ frozen }), makeSnapshot({ frozen })], {
    watchAlive: true,
    atMs: nowMs,
    dryRun: false,
  });
  expect(view.headline).toBe(
    'All 2 validators sign. 2 that sign need attention. All failovers are stopped.',
  );
  expect(view.frozen).toBe('robin stopped all failovers (2026-11-28 04:12:33 UTC): A wrong view.');
  expect(view.rows[0]?.remarks).toMatchObject([
    {
      text: expect.stringContaining('robin stopped all failovers') as string,
      command: 'baton breaker',
    },
  ]);
});
