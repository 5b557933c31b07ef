import { expect, test } from 'vitest';
import {
  findFreeze,
  createOperatorStop,
  addSuspicion,
} from '../../core/failover/limits/breaker.ts';
import { nowMs, makeSnapshot } from '../../test/support/console.ts';
import { robin } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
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
  expect(view.headline).toEqual(wording());
  expect(view.frozen).toEqual(wording('robin'));
  expect(view.rows[0]?.remarks).toMatchObject([
    {
      text: wording('robin'),
      command: 'baton breaker',
    },
  ]);
});
