import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { packNotes, surveyItem, unpackNotes } from '../../adapters/aws/stores/survey-item.ts';
import {
  makeOutage,
  makeSnapshot,
  nowMs,
  type SnapshotOverrides,
} from '../../test/support/console.ts';
import {
  amber,
  birch,
  cedar,
  fencing,
  makeConfig,
  makeLease,
  makeReport,
  robin,
  withCedar,
} from '../../test/support/core.ts';
import { makeIncident } from '../../test/support/lost-machine.ts';
import { makeReports } from '../../test/support/survey-reports.ts';
import type { Incident } from '../failover/fencing/incident.ts';
import { problemCodes, problemKinds } from '../problems/kinds.ts';
import { isObstacleCode } from '../problems/obstacles/kinds.ts';
import type { TrackedProblem } from '../problems/survey-notes.ts';
import { buildValidatorStatus } from '../view/status.ts';
import { getOutagePage, type Outage, type PagedState } from '../watch/outage.ts';
import { buildAlertNotice } from './messages.ts';
import { findDueAlerts, findEndedAlerts, type Told } from './plan.ts';
import { trackProblems } from './track.ts';

/** functions/survey/ tests the same with the sender and the table. */

const minuteMs = 60_000;
const untold: Told = { lostMachines: [], openStages: new Map() };

const observe = (change: SnapshotOverrides, tracked: readonly TrackedProblem[], atMs: number) => {
  const snapshot = makeSnapshot({ ...change, tracked });
  const status = buildValidatorStatus(snapshot);
  const { current, all } = trackProblems(tracked, status.problems, {
    isSigning: status.health === 'healthy',
    outagePage: snapshot.outage && getOutagePage(snapshot.validator, snapshot.outage),
    nowMs: atMs,
  });
  return { all, members: current.map((entry) => ({ snapshot, status, ...entry })) };
};

/** The messages about problems that began this long ago. */
const plan = (fleet: SnapshotOverrides[], agoMs: number, told: Partial<Told> = {}) => {
  const members = fleet.flatMap((change) => {
    const { all } = observe(change, [], nowMs - agoMs);
    return observe(change, all, nowMs).members;
  });
  return findDueAlerts(members, { ...untold, ...told, nowMs }).map((group) => ({
    ...buildAlertNotice(group).notice,
    codes: [...new Set(group.map(({ problem }) => problem.code))],
  }));
};
const listCodes = (...args: Parameters<typeof plan>) => plan(...args).flatMap(({ codes }) => codes);

const onChains = (count: number, change: SnapshotOverrides): SnapshotOverrides[] =>
  Array.from({ length: count }, (_, index) => {
    const validator = `hub-${index + 1}`;
    const config = makeConfig({ id: validator });
    const chain = { ...config.chain, chainId: `chain-${index}` };
    return { validator, config: { ...config, chain }, ...change };
  });

const down = { verdict: 'failing' } as const;
const pause = { by: robin, reason: 'Upgrade', atMs: nowMs };

test.each<[string, SnapshotOverrides, number, string[]]>([
  ['down at the first survey', down, 44_999, []],
  ['down at the second', down, 45_000, ['Down']],
  ['down in a pause', { ...down, pause }, minuteMs, []],
  ['silent at the second survey', { silent: [birch] }, minuteMs, []],
  ['silent at the third', { silent: [birch] }, 2 * minuteMs, ['GuardSilent']],
  ['silent for long', { silent: [birch] }, 10 * minuteMs, ['GuardSilent', 'StandbyNotReady']],
  ['being given a standby', { reports: makeReports(9, { birch: null }) }, 60 * minuteMs, []],
])('the alerts of a validator that is %s', (_, change, agoMs, codes) => {
  expect(listCodes([change], agoMs)).toEqual(codes);
});

describe("only the sender's record shows that operators know", () => {
  const own = getOutagePage('hub-1', makeOutage());
  const inState = (verdict: PagedState, change: Partial<Outage> = {}): SnapshotOverrides => ({
    verdict,
    samples: Array.from({ length: 6 }, () => ({ observations: { east: verdict } })),
    outage: makeOutage({ state: verdict, ...change }),
  });
  const shared = (pagedAs: PagedState) => ({ page: 'shared', pagedAs });

  test.each<[string, SnapshotOverrides, Record<string, number>, string[]]>([
    ['a failure', inState('failing'), { [own]: 4 }, []],
    ['only a request', inState('failing'), { [own]: 2 }, ['Down']],
    ["Watch's page about several", inState('failing', shared('failing')), { shared: 0 }, []],
    ['that page without a record', inState('failing', shared('failing')), {}, ['Down']],
    ['a page about less', inState('failing', shared('halted')), { shared: 0 }, ['Down']],
    ['a halt', inState('halted'), { [own]: 1 }, []],
    ['no halt', inState('halted'), { [own]: 0 }, ['Halted']],
    ['a loss of sight', inState('unobservable'), { [own]: 0 }, []],
    ['no loss of sight', inState('unobservable'), {}, ['Unobservable']],
    ['no single inconclusive probe', { ...inState('unobservable'), samples: [] }, {}, []],
    ['no restored table', { restored: true, verdict: 'healthy' }, {}, ['TableRestored']],
  ])('of %s', (_, change, stages, codes) => {
    const openStages = new Map(Object.entries(stages));
    expect(listCodes([change], minuteMs, { openStages })).toEqual(codes);
  });
});

describe('one cause is one alert', () => {
  test.each([2, 30])('a silent machine with %i chains', (count) => {
    const alerts = plan(onChains(count, { silent: [birch] }), 2 * minuteMs);
    expect(alerts).toHaveLength(1);
    expect(alerts[0]).not.toHaveProperty('scope');
    expect(`${alerts[0]?.subject}\n${alerts[0]?.message}`).toMatchSnapshot();
  });
  test('three validators that are down at once, but not two', () => {
    expect(plan(onChains(3, down), minuteMs)).toHaveLength(1);
    expect(plan(onChains(2, down), minuteMs).map(({ page }) => page)).toEqual(
      ['hub-1', 'hub-2'].map((validator) => getOutagePage(validator, makeOutage())),
    );
  });
  test('and a second silent machine is another', () => {
    const reports = { ...makeReports(9), [cedar]: makeReport({ node: cedar, signing: false }) };
    const config = makeConfig(withCedar);
    expect(plan([{ config, reports, silent: [birch, cedar] }], 2 * minuteMs)).toHaveLength(2);
  });
});

describe('the page of a lost machine inhibits', () => {
  const lost = makeIncident();
  const openStages = new Map([[lost.page, 0]]);
  test.each<[string, Incident, SnapshotOverrides, string[]]>([
    ['the outage of a member', lost, down, []],
    ['nothing until it is sent', { ...lost, page: 'unsent' }, down, ['Down']],
    ['its guard of another validator', lost, { validator: 'hub-9' }, []],
    ['no outage of another validator', lost, { ...down, validator: 'hub-9' }, ['Down']],
    [
      'no outage of a member that has moved',
      lost,
      { ...down, lease: makeLease({ holder: birch }) },
      ['Down'],
    ],
    ['no silent guard elsewhere', lost, { silent: [amber, birch] }, ['GuardSilent']],
  ])('%s', (_, incident, change, codes) => {
    const told = { lostMachines: [incident], openStages };
    expect(listCodes([{ silent: [amber], ...change }], 2 * minuteMs, told)).toEqual(codes);
  });
});

describe('an alert is resolved', () => {
  const sent = { page: 'p', atMs: 1, isShared: false };
  const paged: TrackedProblem = { code: 'Down', sinceMs: 1, sent };
  test.each<[string, SnapshotOverrides, boolean]>([
    ['once the validator signs', {}, true],
    ['also during a pause', { pause }, true],
    ['not while a failover runs', { ...down, lease: fencing() }, false],
    ['not while its state is unknown', { watchAlive: false }, false],
    ['not by a pause', { ...down, pause }, false],
  ])('%s', (_, change, isOver) => {
    const isOpen = observe(change, [paged], nowMs).all.some((tracked) => tracked.sent);
    expect(isOpen).toBe(!isOver);
  });
  test('with the last of its validators', () => {
    const first = { validator: 'hub-1', tracked: paged };
    const second = { validator: 'hub-2', tracked: paged };
    expect(findEndedAlerts([first, second], [second])).toEqual([]);
    expect(findEndedAlerts([second], [])).toEqual([[second]]);
  });
});

describe('the stored notes', () => {
  const note = { reports: { atMs: 1, nodes: {} }, heads: [] };
  const sentCodes = problemCodes.filter((code) => problemKinds[code].alert);

  test('keep every problem that the survey sends', async () => {
    const problem = fc.record({
      code: fc.constantFrom(...sentCodes),
      node: fc.constantFrom('amber', 'birch'),
      sinceMs: fc.nat(),
    });
    const problems = fc.uniqueArray(problem, { selector: ({ code, node }) => code + node });
    await fc.assert(
      fc.property(problems, (unsent) => {
        const tracked = unsent.map((entry) => ({
          ...entry,
          sent: { page: entry.node, atMs: entry.sinceMs, isShared: isObstacleCode(entry.code) },
        }));
        const item = surveyItem.parse(packNotes([['hub-1', { ...note, problems: tracked }]]));
        expect(new Set(unpackNotes(item)[0]?.[1].problems)).toEqual(new Set(tracked));
      }),
    );
  });

  test.each<[string, SnapshotOverrides]>([
    ['down', down],
    ['missing a guard', { silent: [birch] }],
    ['in distress', { reports: makeReports(9, { amber: { distress: 'Disk full' } }) }],
  ])('of 0.5.0 keep the page "%s" open until its problem ends', (concern, change) => {
    const problems = { [concern]: { sinceMs: 1, page: 'old' } };
    const item = surveyItem.parse({ notes: [{ validator: 'hub-1', ...note, problems }] });
    const stored = unpackNotes(item)[0]?.[1].problems ?? [];
    const { all, members } = observe(change, stored, nowMs);
    expect(findDueAlerts(members, { ...untold, nowMs })).toEqual([]);
    expect(all.flatMap(({ sent }) => sent?.page ?? [])).toEqual(['old']);
    expect(observe({}, all, nowMs).all).toEqual([]);
  });
});
