import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  amber,
  birch,
  cedar,
  makeConfig,
  makeLease,
  proof,
  run,
  t,
} from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { failoverName } from '../failover/execution-names.ts';
import { validatorId, type ValidatorId } from '../safety/ids.ts';
import { epochMs } from '../safety/time.ts';
import { findDueDrills, type DrillSubject } from './drills-due.ts';

const day = 86_400_000;
const at = (text: string) => epochMs(Date.parse(`2026-03-04T${text}Z`));
const inWindow = at('03:00:00');
const id = (name: string): ValidatorId => validatorId.parse(name);

interface Overrides extends Partial<Omit<DrillSubject, 'config'>> {
  readonly policy?: Record<string, unknown>;
  readonly nodes?: number;
}
const drillPolicy = {
  approvers: ['role/approver'],
  drill: { everyDays: 30, window: { from: '02:00', to: '04:00' } },
};
const subject = (name = 'hub-1', overrides: Overrides = {}): DrillSubject => {
  const { policy, nodes, ...rest } = overrides;
  const config = makeConfig((item) => {
    Object.assign(item, { id: name, policy: { ...drillPolicy, ...policy } });
    if (nodes !== undefined) item['nodes'] = (item['nodes'] as unknown[]).slice(0, nodes);
  });
  return {
    config,
    lease: makeLease({ validator: id(name) }),
    verdict: 'healthy',
    history: [],
    concern: null,
    ...rest,
  };
};
const findDue = (
  list: readonly DrillSubject[],
  options: Partial<Parameters<typeof findDueDrills>[0]> = {},
) => findDueDrills({ seen: list, unseen: [], running: [], nowMs: inWindow, ...options });
const ago = (days: number, nowMs: number = inWindow): DrillSubject['history'] => [
  { atMs: nowMs - days * day },
  { atMs: nowMs - (days + 9) * day },
];
/** After a drill's first leg: birch is the holder, and amber was fenced. */
const away = (overrides: Overrides = {}, name = 'hub-1'): DrillSubject =>
  subject(name, {
    lease: makeLease({
      validator: id(name),
      term: t(4),
      holder: birch,
      claim: run(`${name}.t3.drill-there-20260304`),
      evidence: proof({ term: t(4) }),
    }),
    history: ago(0),
    ...overrides,
  });

const there = {
  validator: 'hub-1',
  way: 'there',
  execution: 'hub-1.t1.drill-there-20260304',
  reason: wording('30'),
};
const back = {
  validator: 'hub-1',
  way: 'back',
  execution: 'hub-1.t4.drill-back-20260304',
  reason: wording(amber),
  to: amber,
};
const noDrill = (sentence: string) => ({ starts: [], sentence });

describe('the first leg of a drill', () => {
  test('is due for a validator that was never moved', () => {
    expect(findDue([subject()])).toStrictEqual({ starts: [there], sentence: wording('hub-1') });
  });
  test.each<[string, Overrides, boolean]>([
    ['was moved so many days ago', { history: ago(30) }, true],
    ['was moved a moment less ago', { history: [{ atMs: inWindow - 30 * day + 1 }] }, false],
    ['was moved today, and long ago', { history: [...ago(200), { atMs: inWindow }] }, false],
    ['has no drills configured', { policy: { drill: undefined } }, false],
    ['has one node', { nodes: 1 }, false],
  ])('when it %s', (_, overrides, due) => {
    const found = findDue([subject('hub-1', overrides)]);
    expect(found).toEqual(
      due ? { starts: [there], sentence: wording('hub-1') } : noDrill(wording()),
    );
  });
  test.each<[string, string, number, string | null]>([
    ['before its window', '01:59:59', 900_000, null],
    ['at its beginning', '02:00:00', 900_000, '20260304'],
    ['while approvers have time to decide', '03:44:59', 900_000, '20260304'],
    ['when they no longer have', '03:45:00', 900_000, null],
    ['after its window', '04:00:00', 1_000, null],
  ])('%s', (_, now, approvalMs, suffix) => {
    const { starts } = findDue([subject('hub-1', { policy: { approvalMs } })], { nowMs: at(now) });
    expect(starts.map(({ execution }) => execution)).toEqual(
      suffix === null ? [] : [`hub-1.t1.drill-there-${suffix}`],
    );
  });
  test('is named for the day on which the window opened', () => {
    const policy = { drill: { everyDays: 30, window: { from: '23:00', to: '03:00' } } };
    expect(
      findDue([subject('hub-1', { policy })], { nowMs: at('01:00:00') }).starts[0]?.execution,
    ).toBe('hub-1.t1.drill-there-20260303');
    expect(
      findDue([subject('hub-1', { policy })], { nowMs: at('23:10:00') }).starts[0]?.execution,
    ).toBe('hub-1.t1.drill-there-20260304');
  });
  test('prefers validators that were never moved, then the least recently moved', () => {
    const list = [
      subject('hub-1', { history: ago(31) }),
      subject('hub-2', { history: ago(90) }),
      subject('hub-3'),
      subject('hub-4', { history: ago(40) }),
    ];
    const found = findDue(list);
    expect(found.starts.map(({ validator }) => validator)).toEqual([
      'hub-3',
      'hub-2',
      'hub-4',
      'hub-1',
    ]);
    expect(found.sentence).toBe('Due: hub-3, hub-2, hub-4, hub-1.');
  });
  test('names at most five validators', () => {
    const list = Array.from({ length: 7 }, (_, index) => subject(`hub-${index}`));
    expect(findDue(list)).toMatchObject({
      starts: { length: 7 },
      sentence: 'Due: hub-0, hub-1, hub-2, hub-3, hub-4.',
    });
  });
});

describe('the return leg', () => {
  test('is due after the first leg, unless the validator was moved since', () => {
    expect(findDue([away()])).toEqual({ starts: [back], sentence: wording('hub-1') });
  });
  test('comes before every other drill', () => {
    expect(findDue([subject('hub-2'), away(), away({}, 'hub-3')])).toMatchObject({
      starts: [back, { validator: 'hub-3', way: 'back' }],
      sentence: wording('hub-1, hub-3'),
    });
  });
  test('waits for its window, and blocks every other drill', () => {
    const policy = { drill: { everyDays: 30, window: { from: '12:00', to: '14:00' } } };
    expect(findDue([subject('hub-2'), away({ policy })])).toEqual(noDrill(wording('hub-1')));
  });
  const lease = away().lease;
  test.each<[string, Overrides]>([
    ['an operator moved it', { lease: { ...lease, claim: run('hub-1.t3.by-hand-ab') } }],
    [
      'an operator drills requested by an operator',
      { lease: { ...lease, claim: run('hub-1.t3.drill-real-ab') } },
    ],
    ['it has come back', { lease: { ...lease, claim: run('hub-1.t3.drill-back-20260304') } }],
    ['it was never away', { lease: { ...lease, holder: amber } }],
    ['the node is gone', { lease: { ...lease, evidence: proof({ node: cedar, term: t(4) }) } }],
    ['its drills are no longer configured', { policy: { drill: undefined } }],
  ])('is not due when %s', (_, overrides) => {
    expect(findDue([away(overrides)])).toEqual(noDrill(wording()));
  });
  test("is not due without the first leg's proof", () => {
    const { evidence: _, ...bare } = lease;
    expect(findDue([away({ lease: bare })])).toEqual(noDrill(wording()));
  });
});

describe('no drill starts', () => {
  test.each<[string, Overrides, string]>([
    ['one with a problem', { concern: 'stuck' }, wording('stuck')],
    [
      'one that is being moved',
      { lease: makeLease({ term: t(2), phase: 'FENCING' }) },
      wording('term 2', 'FENCING'),
    ],
    ['a suspicion', { verdict: 'suspect' }, wording()],
    ['a halted chain', { verdict: 'halted' }, wording()],
  ])('next to %s, anywhere in the fleet', (_, overrides, reason) => {
    for (const other of [subject(), away()]) {
      const expected = noDrill(wording('hub-9', reason));
      expect(findDue([other, subject('hub-9', overrides)])).toEqual(expected);
      expect(findDue([subject('hub-9', overrides), other])).toEqual(expected);
    }
  });
  test('while any execution runs', () => {
    const running = ['a', 'b', 'c', 'd', 'e', 'f'];
    expect(findDue([subject()], { running: ['one'] })).toEqual(noDrill(wording()));
    expect(findDue([away()], { running })).toEqual(noDrill(wording('a, b, c, d, e')));
  });
  test('while any validator could not be surveyed', () => {
    const unseen = ['a', 'b', 'c', 'd', 'e', 'f'].map(id);
    expect(findDue([subject()], { unseen })).toEqual(noDrill(wording('a, b, c, d, e')));
    expect(findDue([subject()], { unseen: unseen.slice(5) })).toEqual(noDrill(wording()));
  });
  test('in an empty fleet', () => {
    expect(findDue([])).toEqual(noDrill(wording()));
  });
});

test('the same input gives the same names, and the two legs never share one', async () => {
  const arbitrary = fc.record({ moved: fc.nat(100), isAway: fc.boolean(), minute: fc.nat(1_439) });
  await fc.assert(
    fc.property(
      fc.array(arbitrary, { minLength: 1, maxLength: 4 }),
      fc.nat(1_439),
      (list, minute) => {
        const nowMs = epochMs(Date.parse('2026-03-04T00:00:00Z') + minute * 60_000);
        const fleet = list.map(({ moved, isAway }, index) =>
          isAway
            ? away({}, `hub-${index}`)
            : subject(`hub-${index}`, { history: ago(moved, nowMs) }),
        );
        const found = findDue(fleet, { nowMs });
        expect(findDue(fleet, { nowMs })).toEqual(found);
        const names = found.starts.map(({ execution }) => execution);
        expect(new Set(names).size).toBe(names.length);
        expect(new Set(found.starts.map(({ way }) => way)).size).toBeLessThanOrEqual(1);
        for (const { validator, way, to } of found.starts) {
          expect(way === 'back').toBe(to !== undefined);
          const { lease } = fleet.find(({ config }) => config.id === validator) as DrillSubject;
          expect(to).not.toBe(lease.holder);
        }
      },
    ),
  );
  expect(
    failoverName({
      validator: id('h'.repeat(40)),
      term: t(Number.MAX_SAFE_INTEGER),
      episode: 'drill-there-20260304',
    }).length,
  ).toBe(79);
});

test('a validator with a node on a drained machine has no drill, there or back', () => {
  expect(findDue([subject()], { drains: { [birch]: 'draining' } }).starts).toEqual([]);
  expect(findDue([away()], { drains: { [amber]: 'drained' } }).starts).toEqual([]);
  expect(findDue([subject()], { drains: { [cedar]: 'drained' } }).starts).toHaveLength(1);
});
