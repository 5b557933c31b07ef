import { expect, test } from 'vitest';
import { makeSnapshot, type SnapshotOverrides } from '../../test/support/console.ts';
import { birch, cedar, makeLease, makeReport } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { makePlaced } from '../../test/support/placement.ts';
import { endClaim } from '../safety/lease.ts';
import { buildNodeViews } from '../problems/nodes.ts';
import { findAway, summarizeAway, type Away } from './preferred.ts';

const ready: Away = { preferred: { id: birch, name: 'birch' }, notReady: null };
const stuck: Away = { ...ready, notReady: 'its guard is silent' };

test.each<[string, SnapshotOverrides, Away | null]>([
  ['the first preferred node', {}, ready],
  ['one that is ready', { silent: [birch] }, { ...ready, preferred: { id: cedar, name: 'cedar' } }],
  ['the first one if none is ready', { silent: [birch, cedar] }, { ...ready, notReady: wording() }],
  ['none for a holder that is preferred', { lease: makeLease({ holder: cedar }) }, null],
  ['none without a configuration', { config: undefined }, null],
  ['none without a lease', { lease: undefined }, null],
  ['none after retirement', { lease: makeLease({ phase: 'FENCED', claim: endClaim }) }, null],
])('finds %s', (_, change, away) => {
  const snapshot = makeSnapshot({
    config: makePlaced('hub-1', { amber: {}, birch: { priority: 1 }, cedar: { priority: 1 } }),
    reports: { [birch]: makeReport({ node: birch }), [cedar]: makeReport({ node: cedar }) },
    ...change,
  });
  expect(findAway(snapshot, buildNodeViews(snapshot))).toEqual(away);
});

const text = wording('hub-2');

test.each([
  [null, null],
  [ready, { text, command: 'baton switchover --preferred' }],
  [stuck, { text: wording(text), command: null }],
])('the summary counts only the validators that are away: %j', (away, summary) => {
  const home = { validator: 'hub-1', away: null };
  expect(summarizeAway([home, { validator: 'hub-2', away }])).toEqual(summary);
});
