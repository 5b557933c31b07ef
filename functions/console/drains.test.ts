import { expect, test } from 'vitest';
import { makeDrainViews, makeSnapshot, nowMs } from '../../test/support/console.ts';
import type { FleetView } from '../../core/view/failover.ts';
import { buildFleetView } from './fleet-view.ts';
import { renderDocument } from './page.ts';
import { defaultFilter } from './search-form.ts';

const render = (drains: FleetView['drains']): string => {
  const view = buildFleetView([makeSnapshot()], {
    watchAlive: true,
    atMs: nowMs,
    dryRun: false,
    drains,
  });
  return renderDocument({ page: 'fleet', view, filter: defaultFilter }, null);
};

test('the fleet page shows each drain with its progress and commands', () => {
  const page = render(makeDrainViews());
  for (const expected of [
    'The drain of cedar is in wave 2 of 3: 5 of 12 validators moved.',
    'baton cancel cccccccccccc',
    'birch is drained and safe to reboot.',
    'baton drain birch --undo',
    'amber is excluded, but not safe to reboot.',
    'Kernel &lt;6.12&gt;',
  ]) {
    expect(page).toContain(expected);
  }
  expect(page).toMatch(/<progress\s+max="12"\s+value="5"/);
  expect(page).not.toContain('Nothing needs attention');
});

test('it has no such section without drains, and says when they cannot be read', () => {
  expect(render([])).not.toContain('bt-machines');
  expect(render(null)).toContain('The drained machines cannot be read.');
});
