import { describe, expect, test } from 'vitest';
import { amber, birch, makeConfig, makeReport } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { appendProtocols } from '../guard/builds.ts';
import type { NodeReport } from '../safety/report.ts';
import {
  crossCheck,
  fillInForBlind,
  findNoDuty,
  hasPassedUpgrade,
  isIdle,
  needsReports,
  noReports,
  type VantageView,
} from './cross-check.ts';
import { evaluateSample } from './verdict.ts';

type View = Partial<VantageView>;
type Node = Partial<NodeReport>;

const { policy } = makeConfig();
const signing: View = { observation: 'signing' };
const missing: View = { observation: 'failing' };
const dead: View = { observation: 'unobservable', head: null };
const idle: View = { observation: 'unobservable', stillMs: 2_000 };
const halted: View = { observation: 'halted', stillMs: 60_000 };
const waiting: View = { observation: 'failing', stillMs: 8_000, waitsFor: 'validator' };
const crashed: Node = { distress: 'ValidatorDown: it is down.', synced: false, height: null };
const oldBinary: Node = { distress: 'BlockNotApplied: it is stuck.', synced: false };

const toViews = (views: readonly View[]): VantageView[] =>
  views.map((view, index) => ({
    name: `v${index}`,
    observation: 'signing',
    sentence: '',
    head: 100,
    stillMs: 0,
    ...view,
  }));

/** The round's observation, and `network` if a halt is put down to the whole network. */
const check = (views: readonly View[], holder: Node, standby: Node, rules = policy): string => {
  const build = appendProtocols('b');
  const guards = {
    holder: makeReport({ node: amber, signing: true, height: 100, build, ...holder }),
    standbys: [makeReport({ node: birch, signing: false, height: 100, build, ...standby })],
  };
  const seen = toViews(views);
  const checked = crossCheck(seen, needsReports(seen) ? guards : noReports, rules).views;
  const observations = Object.fromEntries(checked.map((view) => [view.name, view.observation]));
  const isNetwork = checked.some(({ waitsFor }) => waitsFor === 'network');
  return `${evaluateSample({ observations }, rules.verdict)}${isNetwork ? ', network' : ''}`;
};
const both = (view: View): View[] => [view, view];

type Case = [title: string, views: View[], holder: Node, standby: Node, expected: string];
const testCases = (cases: Case[]): void => {
  test.each(cases)('%s', (_, views, holder, standby, expected) => {
    expect(check(views, holder, standby)).toBe(expected);
  });
};

describe('vantages that are behind', () => {
  const ahead = { height: 102 };
  const finality = { ...halted, tip: 140 };
  testCases([
    ['hang in a round while the nodes advance', both(waiting), ahead, ahead, 'unobservable'],
    ['hang together with the standby', both(waiting), ahead, {}, 'unobservable'],
    ['show no halt while the nodes advance', both(halted), {}, ahead, 'unobservable'],
    ['wait for a block that the standby has', both(waiting), {}, { height: 101 }, 'unobservable'],
    ['are believed if only the holder has it', both(waiting), { height: 101 }, {}, 'failing'],
    ['do not excuse a holder that reports its crash', both(halted), crashed, ahead, 'halted'],
    ['replay old misses', both(missing), {}, { height: 121 }, 'unobservable'],
    ['are believed at a small lag', both(missing), {}, { height: 120 }, 'failing'],
    [
      "are not overruled by the suspect's own height",
      both(missing),
      { height: 999 },
      {},
      'failing',
    ],
    ['are compared by their newest block', both(finality), {}, { height: 140 }, 'halted'],
    [
      'show no halt while another advances',
      [halted, { observation: 'unobservable', head: 110 }],
      {},
      {},
      'unobservable',
    ],
    [
      'do not hide misses behind an old signature',
      [{ ...signing, head: 90, stillMs: 5_000 }, missing, missing],
      {},
      {},
      'failing',
    ],
  ]);
});

describe('with one of two vantages dead', () => {
  testCases([
    ["the holder's report of a crash confirms a miss", [missing, dead], crashed, {}, 'failing'],
    ['and a round that waits for it', [waiting, dead], crashed, {}, 'failing'],
    ['so does a node that is out of sync', [missing, dead], { synced: false }, {}, 'failing'],
    ['a holder that reports no problem does not', [missing, dead], {}, {}, 'unobservable'],
    ['a report alone is not enough', [idle, dead], crashed, {}, 'unobservable'],
    ['nor with both dead', both(dead), crashed, {}, 'unobservable'],
    ['a signature outweighs the report', [signing, dead], crashed, {}, 'signing'],
    ['a halt stays a halt', [halted, dead], crashed, {}, 'halted'],
  ]);
  test.each([
    [1, [idle, dead]],
    [3, [missing, dead, dead]],
  ])('the report replaces one vantage and never the last: %i needed', (vantages, views) => {
    const rules = { ...policy, verdict: { ...policy.verdict, vantages } };
    expect(check(views, crashed, {}, rules)).toBe('unobservable');
  });
});

describe('absent votes on a chain that is in a bad state', () => {
  const absent: View = { observation: 'unobservable', noDuty: 'not-due', absentAt: 99 };
  const unsynced: Node = { synced: false };
  testCases([
    ['are excused while the holder seems well', both(absent), {}, {}, 'unobservable'],
    ['are misses if it is down', both(absent), crashed, {}, 'failing'],
    ['or out of sync', both(absent), unsynced, {}, 'failing'],
    ['also with one vantage dead', [absent, dead], unsynced, {}, 'failing'],
    ["but not for a standby's fault", both(absent), {}, crashed, 'unobservable'],
    ['a signature outweighs the report', [absent, signing], crashed, {}, 'signing'],
  ]);
});

describe('at an upgrade height', () => {
  const stuck = { ...halted, upgrade: true };
  const gathering = { ...waiting, upgrade: true, decisive: false };
  const needed = { ...gathering, decisive: true };
  const excused = 'unobservable, network';
  const oldGuard = { build: 'b (protocols 1-2)' };
  testCases([
    ['a holder that is down is normal', both(stuck), crashed, {}, 'halted, network'],
    ['so is a vote that would not end the halt', both(gathering), crashed, {}, excused],
    ['also with one vantage restarting', [gathering, dead], crashed, {}, excused],
    ['an upgraded standby gives the vote that ends it', both(needed), crashed, {}, 'failing'],
    ['also for a holder with the old binary', both(needed), oldBinary, {}, 'failing'],
    ['a standby with the old binary cannot', both(needed), crashed, oldBinary, excused],
    ['nor one that is migrating', both(needed), crashed, { synced: false, height: null }, excused],
    ['nor one that is short of the height', both(needed), crashed, { height: 99 }, excused],
    ["an old guard's `synced` shows nothing", both(needed), crashed, oldGuard, excused],
    ['a guard reveals `halt-height`, which has no plan', both(waiting), oldBinary, {}, excused],
    ['vantages may stay behind at it', both(stuck), crashed, { height: 110 }, 'halted'],
    [
      'a long wait for an old standby is a halt',
      both({ ...needed, stillMs: 60_000 }),
      crashed,
      oldBinary,
      'halted, network',
    ],
  ]);
  test('an ordinary halt still counts against a crashed holder, whatever its weight', () => {
    expect(check(both({ ...waiting, decisive: false }), crashed, oldGuard)).toBe('failing');
  });
});

test('a healthy validator costs no read of its reports', () => {
  expect([both(signing), [signing, dead], both(idle)].map(toViews).some(needsReports)).toBe(false);
});

const notDue: View = { observation: 'unobservable', noDuty: 'not-due' };
const inactive: View = { observation: 'unobservable', noDuty: 'inactive' };

test.each<[View[], boolean]>([
  [[signing, missing], true],
  [[signing, halted], true],
  [[{ upgrade: true }, signing], true],
  [[idle, dead], true],
  [[idle, signing], false],
])('the round %j needs the reports: %s', (views, expected) => {
  expect(needsReports(toViews(views))).toBe(expected);
});

test('a vantage is idle if it responds, and has no new block or no duty to show', () => {
  const others = [inactive, { ...idle, head: null }, halted];
  expect(toViews([idle, notDue]).map(isIdle)).toEqual([true, true]);
  expect(toViews(others).map(isIdle)).toEqual([false, false, false]);
});

test.each<[View[], string | null]>([
  [[inactive, notDue], 'not-due'],
  [[inactive, dead], 'inactive'],
  [[inactive, signing], null],
  [[idle, dead], null],
])('the round %j has no duty because of %s', (views, expected) => {
  expect(findNoDuty(toViews(views))).toBe(expected);
});

describe('where nothing fails over, a blind vantage', () => {
  const blind = { ...dead, sentence: 'It timed out.' };
  test.each<[string, View[], View]>([
    ['adopts a miss', [idle, missing], missing],
    ['adopts a wait for the next block', [signing, idle], idle],
    ['stays blind otherwise', [signing], dead],
  ])('%s, and keeps its name and message', (_, others, adopted) => {
    expect(fillInForBlind(toViews([...others, blind]))).toEqual(
      toViews([...others, { ...adopted, sentence: blind.sentence }]),
    );
  });
});

test.each<[Node, boolean]>([
  [{ height: 101, build: 'old' }, true],
  [{ height: 100, build: 'old' }, false],
  [{ height: 100 }, true],
  [{ height: 99 }, false],
  [{ height: null }, false],
  [{ height: 101, synced: false }, false],
  [{ height: 101, distress: 'BlockNotApplied: it is stuck.' }, false],
])('a node with %j has passed an upgrade at 100: %s', (fields, expected) => {
  const report = makeReport({ build: appendProtocols('b'), ...fields });
  expect(hasPassedUpgrade(report, 100)).toBe(expected);
});

describe('the checked views', () => {
  const checkViews = (views: readonly View[], holder?: Node, ...standbys: Node[]) =>
    crossCheck(
      toViews(views),
      { holder: holder && makeReport(holder), standbys: standbys.map((node) => makeReport(node)) },
      policy,
    );
  const upgrading = { ...waiting, upgrade: true };
  const stopped = wording('100');

  test.each<[View, View]>([
    [{ ...signing, stillMs: 5_000 }, { head: 102 }],
    [{ observation: 'halted' }, { ...dead, lastHead: 102 }],
  ])('discard %j as stuck behind %j', (view, other) => {
    expect(checkViews([view, other]).views).toEqual(
      toViews([{ ...dead, sentence: wording(100, 102) }, other]),
    );
  });

  test('discard an accusation from behind the nodes', () => {
    const sentence = wording(100, 102);
    expect(checkViews([waiting], {}, { height: 102 }).views).toEqual(
      toViews([{ ...dead, sentence }]),
    );
    expect(checkViews([waiting], crashed, { height: 102 }).views).toEqual(
      toViews([{ ...missing, stillMs: 8_000, sentence }]),
    );
  });

  test.each<[string, View[], Node | undefined, Node[]]>([
    ['a vantage is one block behind another', [halted, { head: 101 }], {}, []],
    ['a vantage has only just fallen behind', [{ stillMs: 4_999 }, { head: 110 }], {}, []],
    ['a vantage without a head stands still', [{ ...halted, head: null }, signing], {}, [{}]],
    ['a vantage behind the nodes accuses nobody', [signing, idle], {}, [{ height: 999 }]],
    ['a standby is one block past a halt', [halted], {}, [{ height: 101 }]],
    ['the holder has never reported', [halted, dead], undefined, []],
    ['a new chain has no block yet', [{ ...waiting, head: 0 }], { height: 0 }, []],
    ['blocks still arrive at an upgrade height', [{ ...missing, upgrade: true }], {}, []],
    ['a node cannot apply another block', [waiting], { ...oldBinary, height: 99 }, []],
    ['a crashed holder has no witness', [signing, dead], crashed, []],
    ['a crashed holder has no blind vantage', [missing, idle], crashed, []],
    ['a vantage without a head still sees a signature', [missing, { head: null }], crashed, []],
    ['another vantage reports a halt', [missing, halted, dead], crashed, []],
  ])('are unchanged if %s', (_, views, holder, standbys) => {
    expect(checkViews(views, holder, ...standbys)).toEqual({
      views: toViews(views),
      upgradeHeight: null,
    });
  });

  test.each<[View, string, string]>([
    [{ upgradeName: 'v2' }, 'unobservable', wording(stopped, '"v2"')],
    [{ decisive: true, stillMs: 60_000 }, 'halted', wording(stopped)],
    [signing, 'signing', wording(stopped)],
  ])('explain the upgrade for %j', (fields, observation, sentence) => {
    const [view] = toViews([{ ...upgrading, ...fields }]);
    expect(checkViews([{ ...upgrading, ...fields }], {})).toEqual({
      views: [{ ...view, observation, sentence, waitsFor: 'network' }],
      upgradeHeight: 100,
    });
  });

  test.each<View>([dead, { head: 101 }, { ...halted, waitsFor: 'others' }])(
    'do not put %j down to an upgrade',
    (other) => {
      expect(checkViews([other, upgrading], {}).views[0]).toEqual(toViews([other])[0]);
    },
  );

  test('need only one upgraded standby for the vote that ends the halt', () => {
    const needed = { ...upgrading, decisive: true };
    const upgraded = { build: appendProtocols('b') };
    expect(checkViews([needed], {}, oldBinary, upgraded).views).toEqual(toViews([needed]));
  });

  test('show an upgrade until a standby is two blocks past it', () => {
    const findHeight = (height: number) =>
      checkViews([{ ...halted, upgrade: true, tip: 110 }], {}, { height }).upgradeHeight;
    expect([101, 102].map(findHeight)).toEqual([100, null]);
  });

  test.each<[View, Node, 'validator' | null]>([
    [waiting, crashed, 'validator'],
    [idle, { signing: false }, null],
  ])(
    "count a holder's report in place of a blind vantage, next to %j",
    (witness, holder, waitsFor) => {
      expect(checkViews([{ ...dead, sentence: 'It timed out.' }, witness], holder).views).toEqual(
        toViews([
          {
            ...dead,
            observation: 'failing',
            waitsFor,
            sentence: wording('It timed out.', holder.distress ?? ''),
          },
          witness,
        ]),
      );
    },
  );
});
