import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { testedClients } from '../../../chains/registries/tested-clients.ts';
import { clientTests } from './client-tests.ts';
import { pageFile, updatePage, findResult } from './table.ts';

const page = readFileSync(pageFile, 'utf8');

test('docs/reference/clients.md has the rows of the code; else run npm run clients -- --write', () => {
  expect(updatePage(page, clientTests, new Map())).toBe(page);
});

test('a run changes its own rows, and a new version has no result until it has run', () => {
  const [first, second, ...rest] = clientTests;
  if (!first || !second) throw new Error('too few clients');
  const all = [first, { ...second, version: 'v9.9.9' }, ...rest];
  const changed = updatePage(page, all, new Map([[first, 'failed']]))
    .split('\n')
    .filter((line) => !page.includes(line));
  expect(changed).toEqual([
    expect.stringMatching(/\| failed \|$/),
    expect.stringMatching(/\| 9\.9\.9 \|.*\| not run \|$/),
  ]);
});

test('baton doctor lists as tested exactly what the table has run', () => {
  const ofDoctor = Object.entries(testedClients).flatMap(([chain, clients]) =>
    clients.map(({ name, version, standIn = false }) => `${chain} ${name} ${version} ${standIn}`),
  );
  // lnd runs as chain kind systemd, whose guard knows no client. An SDK node reports its CometBFT.
  const ofTable = clientTests
    .filter(
      (clientTest) =>
        !['lightning', 'cosmos'].includes(clientTest.chain) &&
        findResult(page, clientTest) !== 'not run',
    )
    .map(
      ({ chain, client, version, standIn = false }) =>
        `${chain} ${client} ${version.replace(/^v/, '')} ${standIn}`,
    );
  expect(ofDoctor.toSorted()).toEqual(ofTable.toSorted());
});
