import { describe, expect, test } from 'vitest';
import { makeDrainViews, makeSnapshot, nowMs, states } from '../../test/support/console.ts';
import {
  amber,
  birch,
  cedar,
  makeConfig,
  makeReport,
  run,
  withCedar,
} from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { dayMs } from '../safety/time.ts';
import { summarizeAway } from './preferred.ts';
import { buildValidatorStatus } from './status.ts';

describe('a validator with a node on a drained machine', () => {
  test.each([
    ['is silent', { silent: [birch] }],
    ['is in quarantine', { quarantined: [birch] }],
    [
      'reports distress',
      {
        reports: {
          [amber]: makeReport(),
          [birch]: makeReport({ node: birch, signing: false, distress: 'Disk' }),
        },
      },
    ],
  ])('needs no attention if that standby %s', (_, change) => {
    expect(buildValidatorStatus(makeSnapshot(change)).level).toBe('look');
    const status = buildValidatorStatus(
      makeSnapshot({ ...change, drains: { [birch]: 'drained' } }),
    );
    expect(status.remarks).toMatchObject([
      { level: 'note', concern: 'short of a standby', command: 'baton drain birch --undo' },
    ]);
    expect(status.couldMove.answer).toBe('no');
    expect(status.problems.map(({ severity }) => severity)).toEqual(['info']);
  });

  test('still reports a silent guard on the holder, and on a standby that is not drained', () => {
    const config = makeConfig(withCedar);
    const drains = { [amber]: 'draining', [birch]: 'drained' } as const;
    const { remarks } = buildValidatorStatus(
      makeSnapshot({ config, drains, silent: [amber, birch, cedar] }),
    );
    expect(remarks.map(({ text }) => text)).toEqual([wording('amber'), wording('cedar')]);
  });

  test('that is down still needs an operator', () => {
    const snapshot = { ...states['failing']?.('hub-1'), drains: { [birch]: 'drained' } } as const;
    expect(buildValidatorStatus(makeSnapshot(snapshot))).toMatchObject({
      level: 'act',
      remarks: [{ concern: 'down', command: 'baton drain birch --undo' }],
    });
  });
});

test.each([
  ['hub-1.t1.drain-0123456789ab', 'healthy', 'note'],
  ['hub-1.t1.drain-0123456789ab', 'failing', 'look'],
  ['hub-1.t1.9c2e', 'healthy', 'look'],
] as const)('while %s moves a %s validator, its level is %s', (execution, verdict, level) => {
  const snapshot = makeSnapshot({ verdict, running: [run(execution)] });
  expect(buildValidatorStatus(snapshot).level).toBe(level);
});

describe('a validator that is away', () => {
  const base = makeConfig();
  const config = { ...base, nodes: base.nodes.map((node, priority) => ({ ...node, priority })) };

  test('needs no attention, and gets the command only if it can return', () => {
    const ready = buildValidatorStatus(makeSnapshot({ config }));
    const stuck = buildValidatorStatus(
      makeSnapshot({ validator: 'hub-2', config, silent: [birch] }),
    );
    expect(ready.level).toBe('calm');
    expect(summarizeAway([stuck])).toMatchObject({ command: null });
    expect(summarizeAway([ready, stuck])).toEqual({
      text: wording('hub-1, hub-2'),
      command: 'baton switchover --preferred',
    });
  });
});

test('a machine that has been drained for a day needs a look', () => {
  const findSafe = (atMs: number) => makeDrainViews(atMs).find(({ state }) => state === 'safe');
  expect(findSafe(nowMs)).toMatchObject({ level: 'note', notes: [] });
  expect(findSafe(nowMs + dayMs)).toMatchObject({
    level: 'look',
    notes: [wording('1 d')],
  });
});
