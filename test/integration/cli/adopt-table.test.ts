import { readFileSync } from 'node:fs';
import { beforeEach, describe, expect, test } from 'vitest';
import { TableCheck } from '../../../adapters/aws/stores/table.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import { chainSignedBy } from '../../support/cli/admission-harness.ts';
import {
  baton,
  client,
  dynamo,
  enrolled,
  file,
  hub,
  batonText,
  records,
  set,
  text,
  printedJson,
  typed,
  useCli,
  expectError,
  errorText,
} from '../../support/cli/cli-harness.ts';
import { amber, birch, makeReport, t } from '../../support/core.ts';
import { linesWith } from '../../support/cli/messages.ts';

useCli();
beforeEach(() => {
  chainSignedBy();
});

const readTableId = async (): Promise<string> =>
  (await new TableCheck({ client, table: 'baton' }).identity())?.id ?? '';
const writeReports = async (
  ...all: (Partial<NodeReport> & Pick<NodeReport, 'node'>)[]
): Promise<void> => {
  const rest = { table: await readTableId(), term: 1 };
  for (const overrides of all) {
    const report = makeReport({ signing: false, ...overrides });
    await records().writeReport(report);
    await records().writeRest(report, rest);
  }
};
const restoreTable = async (): Promise<string> => {
  const path = await enrolled();
  await dynamo.restore(await dynamo.backup(), 'baton');
  return path;
};
const statement = 'birch was terminated, and its disks are deleted';

describe('a restored table', () => {
  test('is reported first by status, doctor and apply, with the next command', async () => {
    const path = await restoreTable();
    await batonText('status');
    expect(
      text
        .split('\n')
        .slice(0, 3)
        .join('\n')
        .replaceAll(/\d{4}-\S+ \S+ UTC/g, '<time>'),
    ).toMatchSnapshot();
    expect(text.split('\n')[1]).toBe('  next: baton adopt-table validators.yaml');
    await batonText('doctor');
    expect(text).toContain('next: baton adopt-table validators.yaml');
    expect(await batonText('explain', 'gates', 'hub-1')).toBe(0);
    expect(linesWith(text, /FAILS +table: /)).toMatchSnapshot();
    await baton('adopt-table', path, '--yes');
    await batonText('status');
    expect(text.split('\n')[0]).toMatchSnapshot();
  });
  test('is adopted after a prompt that shows which nodes use it', async () => {
    const path = await restoreTable();
    await writeReports({ node: amber, relinquished: { term: t(1), watermark: null } });
    expect(await baton('adopt-table', path)).toBe(4);
    expect(printedJson).toMatchObject({ restored: true, adopted: false });
    set({ onConfirm: async () => true });
    expect(await baton('adopt-table', path)).toBe(0);
    expect(printedJson).toEqual({
      table: await readTableId(),
      restored: true,
      adopted: true,
      validators: [
        {
          validator: hub,
          nodes: [
            { name: 'amber', place: 'here', without: false },
            { name: 'birch', place: 'unknown', without: false },
          ],
          next: expect.stringMatching(/birch.*baton status hub-1$/) as string,
        },
      ],
    });
    await writeReports({ node: birch });
    expect(await batonText('adopt-table', path)).toBe(0);
    expect(text).toContain('baton failover hub-1 --to amber --reason');
    expect(text.split('\n').at(-2)).toMatchSnapshot();
  });
  test('is not adopted with a different file, because the backup may lack a node', async () => {
    const path = await restoreTable();
    const other = file(
      'other.yaml',
      readFileSync(path, 'utf8').replace('name: birch', 'name: beech'),
    );
    expect(await baton('adopt-table', other, '--yes')).toBe(4);
    expectError({ code: 'TableReplaced', fix: `baton apply ${other}` });
    expect(await new TableCheck({ client, table: 'baton' }).adoption()).toBe(undefined);
  });
});

describe('a machine that is permanently gone', () => {
  const without = (path: string, node: string, text = statement) =>
    baton('adopt-table', path, '--yes', '--without', node, '--statement', text);
  test('is excluded by an operator who types its id', async () => {
    const path = await restoreTable();
    await writeReports({ node: amber });
    typed.word = 'birch';
    expect(await without(path, 'birch')).toBe(2);
    expectError({ code: 'InputInvalid', field: '--without' });
    expect(errorText()).toMatchSnapshot();
    typed.word = birch;
    expect(await without(path, 'birch')).toBe(0);
    const found = await new TableCheck({ client, table: 'baton' }).adoption();
    expect(found?.without).toMatchObject([{ validator: hub, node: birch, statement }]);
  });
  test.each(['short', 'what you did with the machine …', 'it is somewhere else now ...'])(
    'is not excluded with the statement %j',
    async (text) => {
      const path = await restoreTable();
      typed.word = birch;
      expect(await without(path, 'birch', text)).toBe(2);
      expectError({ field: '--statement' });
    },
  );
  test('cannot be one that reports to this table, or one that is not in the file', async () => {
    const path = await restoreTable();
    await writeReports({ node: birch });
    typed.word = birch;
    expect(await without(path, 'birch')).toBe(2);
    expect(await without(path, 'cedar')).toBe(2);
  });
});

test('lists the validators that are only in the file, or only in the table', async () => {
  const path = await restoreTable();
  const other = file('other.yaml', readFileSync(path, 'utf8').replace('id: hub-1', 'id: hub-9'));
  expect(await batonText('adopt-table', other, '--yes')).toBe(0);
  expect(linesWith(text, `baton apply ${other}`)).toMatchSnapshot();
  expect(linesWith(text, /^hub-1: .*\.yaml/)).toMatchSnapshot();
  await batonText('explain', 'gates', 'hub-1');
  expect(linesWith(text, /FAILS +table: /)).toMatchSnapshot();
});

test('a table that was never restored needs no adoption', async () => {
  const path = await enrolled();
  expect(await baton('adopt-table', path)).toBe(0);
  expect(printedJson).toMatchObject({ restored: false, adopted: false });
});
