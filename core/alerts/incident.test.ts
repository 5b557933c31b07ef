import { describe, expect, test } from 'vitest';
import { makeSnapshot, type SnapshotOverrides } from '../../test/support/console.ts';
import { amber, birch, cedar, makeLease, makeReport, t } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { Incident, Member } from '../failover/fencing/incident.ts';
import type { ValidatorId } from '../safety/ids.ts';
import { outageStages } from '../watch/outage.ts';
import {
  buildIncidentPage,
  buildIncidentResolution,
  describePowerOff,
  listCoveredConcerns,
} from './incident.ts';
import { buildNodeViews } from '../problems/nodes.ts';

const member = (validator: string, change: Partial<Member> = {}): Member => ({
  validator: validator as ValidatorId,
  node: amber,
  term: t(1),
  sequence: 7,
  chain: 'cometbft hub',
  mode: 'auto',
  ...change,
});
const lost: Incident = {
  version: 1,
  id: 'a'.repeat(32),
  page: 'b'.repeat(32),
  machine: amber,
  name: 'amber',
  openedMs: 0,
  members: [
    member('hub-1'),
    member('hub-2', { mode: 'approve' }),
    member('hub-3', { mode: 'watch' }),
    member('hub-4'),
  ],
  isPaged: true,
};

test('the page says what happens to the validators of each mode', () => {
  expect(buildIncidentPage(lost)).toEqual({
    kind: 'trouble',
    runbook: 'ValidatorFailing',
    page: lost.page,
    subject: wording('amber'),
    message: wording(
      'amber',
      'hub-1, hub-2, hub-3, hub-4',
      'hub-1, hub-4',
      'baton failover VALIDATOR',
      'baton status',
    ),
  });
});

test('the resolution closes the same page', () => {
  expect(buildIncidentResolution(lost)).toEqual({
    kind: 'trouble',
    page: lost.page,
    stage: outageStages.failing,
    over: true,
    subject: wording('amber'),
    message: wording('amber', 'hub-1, hub-2, hub-3, hub-4'),
  });
});

test('a power-off names the validators that it stops and that do not move', () => {
  const cut = wording('amber');
  expect(describePowerOff('amber', [])).toEqual(cut);
  expect(describePowerOff('amber', ['hub-9'])).toEqual(wording(cut, 'hub-9'));
});

describe('the page of a lost machine covers', () => {
  const all = ['down', 'stuck', 'missing a guard'];
  const elsewhere: Incident = { ...lost, members: [member('hub-8', { node: cedar })] };
  test.each<[string, Incident[], SnapshotOverrides, string[]]>([
    ['the outage and the silent guard of a member', [elsewhere, lost], {}, all],
    ['nothing until it is sent', [{ ...lost, isPaged: false }], { silent: [] }, []],
    ['only the guard of another validator', [lost], { validator: 'hub-9' }, ['missing a guard']],
    [
      'only the guard of a member that has moved',
      [lost],
      { lease: makeLease({ holder: birch }) },
      ['missing a guard'],
    ],
    ['no silent guard elsewhere', [lost], { silent: [amber, birch] }, ['down', 'stuck']],
    [
      'no guard elsewhere that never reported',
      [lost],
      { reports: { [amber]: makeReport() } },
      ['down', 'stuck'],
    ],
  ])('%s', (_, incidents, change, concerns) => {
    const snapshot = makeSnapshot({ silent: [amber], ...change });
    const nodes = buildNodeViews(snapshot);
    expect(listCoveredConcerns(incidents, snapshot, { nodes })).toEqual(concerns);
  });
});
