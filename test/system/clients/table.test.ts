import { expect, test } from 'vitest';
import { testedClients } from '../../../chains/registries/tested-clients.ts';
import { clientTests } from './client-tests.ts';
import { describeResult, formatName } from './table.ts';

test('a new version has no pass until it has run', () => {
  const known = clientTests[0] ?? expect.unreachable();
  const clients = [formatName(known)];
  const entry = { part: '', inputs: '', commit: '0123abcd', clients, result: 'passed', seconds: 1 };
  expect(describeResult(known, entry)).toMatch(/^passed.*0123abcd/);
  expect(describeResult({ ...known, version: 'v9.9.9' }, entry)).not.toMatch(/^passed/);
  expect(describeResult(known, undefined)).not.toMatch(/^passed/);
});

test('baton doctor lists as tested exactly the clients of the table', () => {
  const ofDoctor = Object.entries(testedClients).flatMap(([chain, clients]) =>
    clients.map(({ name, version, standIn = false }) => `${chain} ${name} ${version} ${standIn}`),
  );
  // lnd runs as chain kind systemd, whose guard knows no client. An SDK node reports its CometBFT.
  const ofTable = clientTests
    .filter(({ chain }) => !['lightning', 'cosmos'].includes(chain))
    .map(
      ({ chain, client, version, standIn = false, hasRealLifeCycle }) =>
        `${chain} ${client} ${version.replace(/^v/, '')} ${standIn && !hasRealLifeCycle}`,
    );
  expect(ofDoctor.toSorted()).toEqual(ofTable.toSorted());
});
