import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import {
  applyAttested,
  baton,
  batonText,
  enrolled,
  hub,
  printedJson,
  records,
  text,
  useCli,
  writeValidators,
  errorText,
  expectError,
} from '../../support/cli/cli-harness.ts';
import { findRecords, seedIncident, writeBundle } from '../../support/incident.ts';

useCli();

const vantages = [
  { name: 'basic', url: 'https://ops:made-up-password@a.example.com' },
  { name: 'query', url: 'https://b.example.com/?key=made-up-key' },
  { name: 'path', url: 'https://c.example.com/v1/made-up-token' },
];
const writeFile = (list: readonly object[]): string =>
  writeValidators((validator) => {
    validator['vantages'] = list;
  });

test('credentials in a URL are accepted with a warning, and no command shows them', async () => {
  await enrolled();
  const file = writeFile(vantages);
  expect(await baton('plan', file)).toBe(0);
  expect(JSON.stringify(printedJson)).toContain('https://***@a.example.com');
  expect(JSON.stringify(printedJson)).not.toContain('made-up');
  for (const command of [['plan', file], ['apply', file, '--yes'], ['doctor']]) {
    await batonText(...command);
    expect(text).toMatch(/auth\.basic[^]*auth\.query[^]*auth\.path/);
    expect(text).not.toContain('made-up');
  }
  expect((await records().readConfig(hub))?.config.vantages).toEqual(vantages);
  for (const command of [
    ['status'],
    ['status', hub],
    ['explain', 'policy', hub],
    ['undo', hub, '--yes'],
  ]) {
    await batonText(...command);
    expect(text).toContain(hub);
    expect(text).not.toContain('made-up');
  }
});

test('a bundle leaves them out', async () => {
  await seedIncident();
  const stored = await records().readConfig(hub);
  await records().writeConfig({ ...stored!.config, vantages });
  const { file, records: all } = await writeBundle();
  expect(readFileSync(file, 'utf8')).not.toContain('made-up');
  expect(findRecords(all, 'config')).toMatchObject([{ redacted: true }]);
});

test('apply stores a reference to a parameter, and refuses one to a variable alone', async () => {
  await enrolled();
  const withKey = (key: object) => [
    { name: 'one', url: 'https://a.example.com', auth: { query: { key } } },
    { name: 'two', url: 'https://b.example.com' },
  ];
  expect(await applyAttested(writeFile(withKey({ env: 'RPC_KEY' })))).toBe(2);
  expectError({ code: 'ConfigInvalid' });
  expect(errorText()).toMatchSnapshot();
  const list = withKey({ env: 'RPC_KEY', parameter: 'provider' });
  expect(await applyAttested(writeFile(list))).toBe(0);
  expect((await records().readConfig(hub))?.config.vantages).toEqual(list);
});
