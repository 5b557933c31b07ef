import { beforeEach, expect, test } from 'vitest';
import { itemKeys, putItem } from '../../../adapters/aws/stores/items.ts';
import { pause } from '../../../cli/operations/pause/pause.ts';
import { createSilentOutput } from '../../../cli/operations/sandbox/enrol.ts';
import { toMonitored } from '../../../core/config/monitored.ts';
import type { Pause } from '../../../core/failover/limits/pause.ts';
import { nodeId, validatorId, type ValidatorId } from '../../../core/safety/ids.ts';
import {
  baton,
  batonTable,
  batonText,
  createTestContext,
  expectError,
  printedJson,
  records,
  text,
  useCli,
  errorText,
} from '../../support/cli/cli-harness.ts';
import { makeConfig } from '../../support/core.ts';
import { linesWith } from '../../support/cli/messages.ts';

useCli();

const v = (id: string) => validatorId.parse(id);
const ids = ['hub-1', 'hub-2', 'hub-3', 'solo'];

/** hub-1 signs in fra, hub-2 has its standby there, hub-3 is elsewhere, and solo has no nodes. */
beforeEach(async () => {
  const base = makeConfig();
  const sites = { 'hub-1': ['fra', 'ams'], 'hub-2': ['ams', 'fra'], 'hub-3': ['ams', 'ams'] };
  for (const [id, labels] of Object.entries(sites)) {
    const nodes = base.nodes.map((node, index) => ({
      ...node,
      id: nodeId.parse(`i-${id.at(-1)}000000${index}`),
      labels: { site: labels[index] ?? '' },
    }));
    await records().writeConfig({ ...base, id: v(id), nodes });
  }
  await records().writeFleet(Object.keys(sites).map(v));
  await records().monitored.write(toMonitored({ ...base, id: v('solo') }), { over: null, atMs: 1 });
  await records().monitored.addToList([v('solo')]);
});

const listPaused = async () => {
  const pauses = await Promise.all(ids.map((id) => records().readPause(v(id))));
  return ids.filter((_, index) => pauses[index] !== undefined);
};

test.each([
  [
    ['hub-1', 'solo', 'hub-1'],
    ['hub-1', 'solo'],
  ],
  [
    ['--label', 'site=fra'],
    ['hub-1', 'hub-2'],
  ],
  [['--all'], ids],
])('pause and resume %j', async (selection, selected) => {
  expect(await baton('pause', ...selection, '--for', '2h', '--reason', 'Network work')).toBe(0);
  expect(printedJson).toMatchObject({
    validators: selected.map((validator) => ({ validator, reason: 'Network work', kept: false })),
  });
  expect(await listPaused()).toEqual(selected);
  expect(await baton('resume', ...selection)).toBe(0);
  expect(printedJson).toEqual({
    validators: selected.map((validator) => ({ validator, paused: false, wasPaused: true })),
  });
  expect(await listPaused()).toEqual([]);
});

test('one validator keeps the short JSON', async () => {
  await baton('pause', 'hub-1');
  expect(Object.keys(printedJson)).toEqual(['validator', 'paused', 'by', 'reason', 'untilMs']);
  await baton('resume', 'hub-1');
  expect(printedJson).toEqual({ validator: 'hub-1', paused: false });
});

test.each([
  [[], 'InputInvalid'],
  [['hub-1', '--all'], 'InputInvalid'],
  [['hub-1', 'hub-9'], 'ValidatorUnknown'],
  [['--label', 'site=far'], 'InputInvalid'],
  [['--label', 'fra'], 'InputInvalid'],
  [['--all', '--for', 'ever'], 'InputInvalid'],
])('pause %j pauses nothing', async (selection, code) => {
  expect(await baton('pause', ...selection)).toBe(2);
  expectError({ code });
  expect(errorText()).toMatchSnapshot();
  expect(await listPaused()).toEqual([]);
});

test('a pause of several extends a shorter pause and keeps a longer one', async () => {
  await baton('pause', 'hub-1', '--for', '5m');
  await baton('pause', 'hub-2', '--reason', 'Disk is corrupt');
  await batonText('pause', '--label', 'site=fra', '--for', '1h', '--reason', 'Network work');
  expect(await records().readPause(v('hub-1'))).toMatchObject({ reason: 'Network work' });
  expect(await records().readPause(v('hub-2'))).not.toHaveProperty('untilMs');
  expect(text).toMatch(/baton resume hub-1\n?$/);
  expect(linesWith(text, /Disk is corrupt|baton resume/)).toMatchSnapshot();

  await batonText('resume', '--all');
  expect(text).toMatchSnapshot();
});

test('a malformed pause does not stop the others', async () => {
  await putItem(batonTable(), itemKeys.pause('hub-2'), { by: 7 }, null);
  expect(await baton('pause', '--all')).toBe(0);
  expect(await listPaused()).toEqual(ids);
});

test('a failed write names the validators that are left', async () => {
  const progress: string[] = [];
  const output = {
    ...createSilentOutput(() => undefined),
    progress: (line: string) => progress.push(line),
  };
  const context = createTestContext(output);
  const write = (id: ValidatorId, record: Pause) =>
    id === 'hub-2' ? Promise.reject(new Error('throttled')) : records().pause(id, record);
  const failing = { ...context, records: { ...context.records, pause: write } };
  await expect(pause(failing, [], { all: true, reason: 'Work' })).rejects.toThrow('throttled');
  expect(progress).toMatchSnapshot();
  expect(await listPaused()).toEqual(['hub-1', 'hub-3', 'solo']);
});
