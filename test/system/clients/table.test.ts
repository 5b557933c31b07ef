import { expect, test } from 'vitest';
import { testedClients } from '../../../chains/registries/tested-clients.ts';
import { read } from '../../repo/docs/extract-commands.ts';
import { clientTests } from './client-tests.ts';

test('the reference names each version', () => {
  const page = read('docs/reference/clients.md');
  const versions = clientTests.map(({ version }) => version.replace(/^v/, ''));
  expect(versions.filter((version) => !page.includes(version))).toEqual([]);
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
