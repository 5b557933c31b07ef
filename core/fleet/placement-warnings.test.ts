import { expect, test } from 'vitest';
import { birch, makeLease } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { makePlaced, type Nodes } from '../../test/support/placement.ts';
import type { ValidatorId } from '../safety/ids.ts';
import { listPlacementWarnings } from './placement-warnings.ts';

const warn = (fleet: Nodes[], onBirch: string[] = []): string[] =>
  listPlacementWarnings(
    fleet.map((nodes, index) => makePlaced(`v${index + 1}`, nodes)),
    new Map(onBirch.map((id) => [id as ValidatorId, makeLease({ holder: birch })])),
  ).map(({ code, message }) => `${code}: ${message}`);

const spare = (capacity: number): Nodes => ({ amber: {}, birch: { capacity } });

test('a spare that can take over from any one machine gets no warning', () => {
  const onCedar = { cedar: {}, birch: { capacity: 2 } };
  expect(warn([spare(2), spare(2), onCedar, onCedar, { daisy: {} }])).toEqual([]);
});

test('warns if a lost machine would leave validators without a place', () => {
  expect(warn([spare(2), spare(2), spare(2)])).toEqual([
    wording('SpareTooSmall', 'amber', 'birch'),
  ]);
  expect(warn([{ ...spare(2), cedar: {} }, spare(2), spare(2)])).toEqual([]);
});

test('counts where the leases show the validators', () => {
  expect(warn([spare(1), spare(1)], ['v1', 'v2'])).toEqual([wording('OverCapacity', 'birch')]);
});

test('warns of different and missing capacities', () => {
  expect(warn([spare(8), spare(4), { amber: {}, birch: {} }])).toEqual([
    wording('CapacityConflict', 'birch', 'v1', 'v2', 'v3'),
  ]);
});

test('warns of different values of a label, and of a missing site', () => {
  const labelled = (labels: object): Nodes => ({ amber: { labels } });
  expect(warn([labelled({ rack: '1' }), labelled({})])).toEqual([]);
  expect(warn([labelled({ rack: '1', site: 'fra' }), labelled({ rack: '2' })])).toEqual([
    wording('rack=1', 'v1', 'rack=2', 'v2'),
    wording('site=fra', 'v1', 'v2'),
  ]);
});
