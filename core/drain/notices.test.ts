import { describe, expect, test } from 'vitest';
import { drainId, makeBatch, proposeMove } from '../../test/support/batch.ts';
import { alex, amber, birch, makeConfig } from '../../test/support/core.ts';
import { makeDrain, makeDrainRecord } from '../../test/support/drain.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { hashJson } from '../canonical.ts';
import type { BatchId, NodeId, ValidatorId } from '../safety/ids.ts';
import { buildDrainNotice, buildUndoNotice, getNoticeKey } from './notices.ts';
import type { Drain, DrainEnd } from './record.ts';

const dayMs = 86_400_000;
const endMs = 3_600_000;
const onAmber = { id: amber, name: 'amber' };
const onBirch = { id: birch, name: 'birch' };
const asReturn: Partial<Drain> = { kind: 'return', machines: [] };
const laterDrainOf = (machine: typeof onAmber): Drain =>
  makeDrain({ id: 'b'.repeat(12) as BatchId, machines: [machine] });
const endAs = (state: DrainEnd['state']): { end: DrainEnd } => ({
  end: { state, atMs: endMs, message: 'What happened.', next: 'baton next' },
});
const getPage = (...nodes: NodeId[]): string => hashJson(['drain', ...nodes]).slice(0, 32);
const inThread = { execution: `hub-1.t1.drain-${drainId}` };

const build = (
  changes: Partial<Drain>,
  { moves = 3, isAuto = false, nowMs = endMs, later = [] as Drain[] } = {},
) => {
  const config = makeConfig(isAuto ? { policy: { mode: 'auto' } } : {});
  const batch = makeBatch({
    moves: Array.from({ length: moves }, (_, index) =>
      proposeMove({ ...config, id: `hub-${index + 1}` as ValidatorId }),
    ),
  });
  const drain = makeDrain(changes);
  return buildDrainNotice({ record: makeDrainRecord(drain, ...later), drain, batch, nowMs });
};
const notice = (subject: string, lines: string[], rest: object = {}) => ({
  kind: 'trouble',
  severity: 'info',
  page: getPage(amber),
  subject: wording(subject),
  message: wording(...lines),
  ...rest,
});

describe('the key of the notice that is due', () => {
  const safe = { ...endAs('safe'), notified: 'end' };
  test.each<[string, Partial<Drain>, number, string]>([
    ['without moves', { started: 0 }, 0, 'wave-0'],
    ['for the lead', { started: 1 }, 0, 'wave-1'],
    ['until the second wave is full', { started: 101 }, 0, 'wave-2'],
    ['from the third wave', { started: 102 }, 0, 'wave-3'],
    ['at an end before any notice', endAs('safe'), dayMs, 'end'],
    ['at an end after a wave', { ...safe, notified: 'wave-2' }, dayMs, 'end'],
    ['for the rest of that day', safe, dayMs - 1, 'end'],
    ['a day after the end', safe, dayMs, 'day-1'],
    ['on each further day', { ...safe, notified: 'day-1' }, 2 * dayMs, 'day-2'],
    ['long after a return', { ...safe, ...asReturn }, dayMs, 'end'],
  ])('%s', (_, changes, afterMs, key) => {
    const drain = makeDrain(changes);
    expect(getNoticeKey(makeDrainRecord(drain), drain, endMs + afterMs)).toBe(key);
  });

  test('stays once a later drain has taken over the machine', () => {
    const drain = makeDrain({ ...safe, notified: 'day-1' });
    const record = makeDrainRecord(drain, laterDrainOf(onAmber));
    expect(getNoticeKey(record, drain, endMs + 3 * dayMs)).toBe('day-1');
  });
});

describe('the first notice', () => {
  test.each([
    [{ moves: 102 }, wording('102')],
    [{ moves: 1, isAuto: true }, wording()],
    [{ moves: 0 }, wording()],
  ])('of a drain gives the plan and warns against a reboot: %j', (options, plan) => {
    expect(build({ started: Math.min(1, options.moves) }, options)).toEqual(
      notice(wording('amber'), [wording('robin', 'amber', 'Kernel update.'), plan, wording()]),
    );
  });

  test('of a return mentions no reboot', () => {
    expect(build({ ...asReturn, started: 1, reason: 'Back home' }, { isAuto: true })).toEqual(
      notice(wording(), [wording('robin', 'Back home'), wording()], { page: getPage() }),
    );
  });
});

describe('the notice of a wave', () => {
  test('names its validators, in the thread of the approval', () => {
    expect(build({ started: 3 })).toEqual(
      notice(wording('amber'), [wording(), wording('hub-2, hub-3')], inThread),
    );
  });

  test('has no thread if nobody had to approve', () => {
    expect(build({ started: 102 }, { moves: 102, isAuto: true })).toEqual(
      notice(wording('amber'), [wording('101', '102'), wording('hub-102')]),
    );
  });
});

describe('the notice of the end', () => {
  const next = 'Next: baton next';
  const unsafe = wording('amber');
  const [over, warning] = [{ over: true }, { severity: 'warning' }];

  test.each<[DrainEnd['state'], string[], object]>([
    ['safe', [wording('baton next')], over],
    ['blocked', [next, wording('baton drain amber')], warning],
    ['stopped', [unsafe, next], { ...warning, runbook: 'FailoverFailed' }],
    ['cancelled', [unsafe, next], over],
  ])('of a drain that is %s', (state, lines, rest) => {
    expect(build({ ...endAs(state), started: 1 })).toEqual(
      notice(wording('amber'), ['What happened.', ...lines], { ...inThread, ...rest }),
    );
  });

  test.each<[DrainEnd['state'], string[], object]>([
    ['done', [next], over],
    ['stopped', [wording(), next], { ...warning, runbook: 'FailoverFailed' }],
  ])('of a return that is %s', (state, lines, rest) => {
    expect(build({ ...asReturn, ...endAs(state) }, { isAuto: true })).toEqual(
      notice(wording(), ['What happened.', ...lines], {
        page: getPage(),
        ...rest,
      }),
    );
  });
});

test('the daily reminder leaves out a machine that was drained again since', () => {
  const changes = { ...endAs('safe'), notified: 'end', atMs: endMs, machines: [onBirch, onAmber] };
  expect(build(changes, { nowMs: endMs + 2 * dayMs, later: [laterDrainOf(onBirch)] })).toEqual(
    notice(
      'amber',
      ['robin', '2 d', 'Kernel update.', wording(), wording('baton drain amber --undo')],
      { page: getPage(amber, birch) },
    ),
  );
});

test('an undo names its own machines, and resolves the incident of the whole drain', () => {
  expect(buildUndoNotice(makeDrain({ machines: [onAmber, onBirch] }), [onBirch], alex)).toEqual(
    notice(wording('birch'), [wording('alex', 'birch'), wording('baton switchover --preferred')], {
      page: getPage(amber, birch),
      over: true,
    }),
  );
});
