import { expect, test } from 'vitest';
import { makeDrainViews, makeSnapshot, nowMs } from '../../test/support/console.ts';
import type { FleetView } from '../../core/view/failover.ts';
import { findTexts } from '../../test/support/page-text.ts';
import { wording } from '../../test/support/message-matchers.ts';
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
  expect(findTexts(page, 'class="card ')).toMatchSnapshot();
  for (const part of [
    'baton cancel cccccccccccc',
    'baton drain birch --undo',
    'Kernel &lt;6.12&gt;',
  ]) {
    expect(page).toContain(part);
  }
  expect(page).toMatch(/<progress\s+max="12"\s+value="5"/);
  expect(page).not.toContain('class="rest"');
});

test('it has no such section without drains, and says when they cannot be read', () => {
  expect(render([])).not.toContain('bt-machines');
  expect(findTexts(render(null), 'class="banner')).toEqual([wording()]);
});
