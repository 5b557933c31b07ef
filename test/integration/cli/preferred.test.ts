import { beforeEach, describe, expect, test } from 'vitest';
import { itemKeys, putItem } from '../../../adapters/aws/stores/items.ts';
import type { Finding } from '../../../cli/operations/checks/finding.ts';
import {
  baton,
  batonTable,
  batonText,
  expectError,
  hub,
  printedJson,
  records,
  set,
  started,
  text,
  useCli,
} from '../../support/cli/cli-harness.ts';
import { amber, birch, cedar } from '../../support/core.ts';
import {
  endList,
  finishList,
  hubs,
  onEachPoll,
  putLease,
  putValidator,
  readLatestList,
  requestApproval,
  settleMoves,
  startAllWaves,
} from '../../support/cli/drain-harness.ts';

/** `baton switchover --preferred`, and what `status` and `doctor` show of drains and preferred nodes. */

useCli({ inMemory: true });

beforeEach(async () => {
  for (const id of hubs) await putValidator(id);
  onEachPoll();
});

describe('switchover --preferred', () => {
  beforeEach(async () => {
    await putLease('hub-1', { holder: birch });
    await putLease('hub-3', { holder: cedar });
  });

  test('it returns every validator that is away, in one list', async () => {
    onEachPoll(() => finishList('done'));
    expect(await batonText('switchover', '--preferred', '--yes')).toBe(0);
    expect(text.split('\n')[0]).toMatchSnapshot();
    expect(text.split('\n').at(-2)).toMatchSnapshot();
    expect((await readLatestList()).batch).toMatchObject({
      kind: 'return',
      moves: [
        { validator: 'hub-1', from: birch, to: amber },
        { validator: 'hub-3', from: cedar, to: amber },
      ],
    });
    expect(await records().drains.readExcluded()).toEqual({});
  });

  test('names and labels select validators', async () => {
    expect(await baton('switchover', '--preferred', 'hub-2', 'hub-3', '--dry-run')).toBe(0);
    expect(printedJson['moves']).toMatchObject([{ validator: 'hub-3' }]);
    await putValidator('hub-3', (config) => ({
      ...config,
      nodes: config.nodes.slice(1).map((node, index) => ({ ...node, priority: 1 - index })),
    }));
    await putLease('hub-3', { holder: cedar });
    expect(await baton('switchover', '--preferred', '--label', 'site=fra', '--dry-run')).toBe(0);
    expect(printedJson['moves']).toMatchObject([{ validator: 'hub-1' }]);
  });

  test('with nothing to move it requests nothing', async () => {
    expect(await baton('switchover', '--preferred', 'hub-2')).toBe(0);
    expect(printedJson).toMatchObject({ id: null, state: 'done', moves: [] });
    expect(await baton('switchover', '--preferred', 'hub-9')).toBe(2);
    expectError({ code: 'ValidatorUnknown' });
    expect(started).toEqual([]);
  });

  test('a drained preferred node is in the way until --undo', async () => {
    await baton('drain', 'amber', '--yes', '--no-wait');
    await finishList();
    expect(await baton('switchover', '--preferred', '--yes')).toBe(6);
    expect(printedJson).toMatchObject({ state: 'blocked', next: 'baton drain amber --undo' });
  });

  test('a validator that could not be listed makes the exit code 6', async () => {
    await baton('pause', 'hub-3');
    onEachPoll(() => finishList('done'));
    expect(await baton('switchover', '--preferred', '--yes')).toBe(6);
    expect(printedJson).toMatchObject({
      moves: [{ validator: 'hub-1', state: 'moved' }],
      obstacles: [{ validator: 'hub-3', code: 'Paused' }],
    });
  });

  test('a validator that cannot be read is in the way only if it is selected', async () => {
    await putItem(batonTable(), itemKeys.lease(hub), { term: 'x' }, null);
    expect(await baton('switchover', '--preferred', 'hub-1')).toBe(6);
    expect(printedJson).toMatchObject({ obstacles: [{ code: 'Unreadable' }] });
    expect(await baton('switchover', '--preferred', 'hub-2')).toBe(0);
  });

  test('a second run attaches, and reports the validators outside that list', async () => {
    await baton('switchover', '--preferred', 'hub-1', '--yes', '--no-wait');
    onEachPoll(() => finishList('done'));
    expect(await baton('switchover', '--preferred')).toBe(6);
    expect(printedJson).toMatchObject({ attached: true, obstacles: [{ validator: 'hub-3' }] });
    expect(started).toHaveLength(1);
  });
});

describe('switchover without --preferred', () => {
  test.each([
    [[]],
    [['hub-1', 'hub-2']],
    [['--label', 'site=fra']],
    [['hub-1', '--dry-run']],
    [['--preferred', '--to', 'birch']],
  ])('%j is a usage error', async (args) => {
    await expect(batonText('switchover', ...args)).rejects.toThrowErrorMatchingSnapshot();
    expect(started).toEqual([]);
  });
});

test('doctor warns of a drained machine, and does not fail because it is down', async () => {
  const listStates = async (node: string): Promise<string[]> => {
    set({ onSleep: async () => undefined });
    await baton('doctor', 'hub-1');
    return (printedJson['findings'] as Finding[])
      .filter(
        (finding) => finding.node === node && ['drain', 'guard', 'ready'].includes(finding.check),
      )
      .map(({ check, state }) => `${check} ${state}`);
  };
  expect(await listStates('cedar')).toEqual(['guard fail', 'ready unknown']);
  await baton('drain', 'amber', 'cedar', '--yes', '--no-wait');
  expect(await listStates('cedar')).toEqual(['drain warn', 'guard warn', 'ready warn']);
  // The holder still matters.
  expect(await listStates('amber')).toEqual(['drain warn', 'guard fail', 'ready unknown']);
});

describe('status', () => {
  test('a fleet without drains and priorities has no new fields', async () => {
    await baton('status');
    expect(JSON.stringify(printedJson)).not.toMatch(/drain|awayFrom/);
  });

  test('it follows a drain from the approval to safe to reboot', async () => {
    await baton('drain', 'amber', '--yes', '--no-wait', '--reason', 'Kernel');
    await requestApproval();
    await batonText('status');
    const { id } = (await readLatestList()).drain;
    expect(text.split('\n\n').at(-1)?.replace(id, 'ID')).toMatchSnapshot();
    expect(text).toContain('baton approve hub-1 --plan ffffffffffff');

    await settleMoves(1);
    await startAllWaves();
    await baton('status');
    expect(printedJson['drains']).toMatchObject([
      { state: 'moving', reason: 'Kernel', progress: { moved: 1, total: 3, wave: 2, waves: 2 } },
    ]);

    await finishList();
    await batonText('status');
    expect(text).toContain('baton drain amber --undo');
    expect(text.split('\n\n').slice(-2).join('\n\n')).toMatchSnapshot();
    await baton('status', 'hub-1');
    expect(printedJson['validators']).toMatchObject([
      { awayFrom: { name: 'amber' }, nodes: [{ drain: 'drained' }, {}, {}] },
    ]);

    await baton('drain', 'amber', '--undo');
    await batonText('status');
    expect(text).not.toContain('baton drain amber --undo');
    expect(text).toContain('hub-1, hub-2, hub-3.\n  next: baton switchover --preferred\n');
  });

  test('a drain that stopped shows why, and what still signs there', async () => {
    await baton('drain', 'amber', '--yes', '--no-wait');
    await endList('stopped', 'alex denied it.');
    await batonText('status');
    expect(text).toMatch(/alex denied it\.\n.*hub-1, hub-2, hub-3/);
    expect(text.split('\n\n').at(-1)).toMatchSnapshot();
  });

  test('a machine is no longer shown as safe once a validator signs there', async () => {
    await baton('drain', 'amber', '--yes', '--no-wait');
    await finishList();
    await putValidator('hub-4');
    await baton('status');
    expect(printedJson['drains']).toMatchObject([
      { state: 'blocked', safeToReboot: false, obstacles: [{ validator: 'hub-4' }] },
    ]);
  });

  test('a malformed record of drains hides no validator', async () => {
    await putItem(batonTable(), itemKeys.drains(), { version: 'x' }, null);
    await baton('status');
    expect(printedJson).toMatchObject({ drains: null, validators: [{}, {}, {}] });
  });
});
