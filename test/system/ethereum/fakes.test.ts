import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { tryParseAnyJson } from '../../../core/parse.ts';
import keymanagerRecording from '../../../chains/ethereum/fixtures/prysm-keymanager.json' with { type: 'json' };
import beaconRecording from '../../../chains/ethereum/fixtures/prysm.json' with { type: 'json' };
import { ethereumClients } from './prysm/install.ts';
import { findUnexpected } from '../clients/shape.ts';
import {
  recordedBeaconVersion,
  makeBeaconState,
  serveBeacon,
} from '../../support/chains/beacon.ts';
import { chainRoot, folder, publicKeys, useEthereumFolder } from '../../support/chains/ethereum.ts';
import {
  keymanagerExchanges,
  type KeymanagerExchange,
} from '../../support/chains/keymanager-exchanges.ts';
import { recordedKeymanagerVersion, TestClient, token } from '../../support/chains/keymanager.ts';

/** The fakes against real Prysm responses, recorded by `npm run chains:ethereum -- --record`. */

useEthereumFolder();

test.each([
  ['beacon node', recordedBeaconVersion, beaconRecording.source],
  ['keymanager', recordedKeymanagerVersion, keymanagerRecording.source],
])('the %s fakes the client that is built and recorded', (_, standsFor, source) => {
  expect(ethereumClients).toContain(`${standsFor},`);
  expect(source).toContain(ethereumClients);
});

test('the keymanager gives the same statuses and values, and no field that Prysm lacks', async () => {
  const client = new TestClient(folder);
  await client.listen();
  onTestFinished(() => client.close());
  await client.unit.start();
  const tokenFile = join(folder, 'token');
  writeFileSync(tokenFile, token);
  const exchanges = await keymanagerExchanges({ url: client.url, tokenFile }, chainRoot);
  const summarize = ({ what, status, body }: KeymanagerExchange) => ({
    what,
    status,
    values: JSON.stringify(body).match(
      /"(status|validating_pubkey|ethaddress|gas_limit|graffiti)":"\w*"/g,
    ),
  });
  expect(exchanges.map(summarize)).toEqual(keymanagerRecording.exchanges.map(summarize));
  expect(
    exchanges.flatMap(({ what, body }, at) =>
      findUnexpected(body, keymanagerRecording.exchanges[at]?.body, what),
    ),
  ).toEqual([]);
});

test('the beacon node responds to each recorded request alike, with no field that Prysm lacks', async () => {
  const replies = Object.entries<{ status: number; body: unknown }>(beaconRecording.replies);
  const slotsWithStatus = (status: number): number[] =>
    replies
      .filter(([request, reply]) => request.includes('blocks/') && reply.status === status)
      .map(([request]) => Number(request.split('/').at(-1)));
  const { url, close } = await serveBeacon({
    ...makeBeaconState(),
    electra: true,
    head: Math.max(...slotsWithStatus(200)),
    empty: new Set(slotsWithStatus(404)),
    keys: new Map(publicKeys.entries()),
  });
  onTestFinished(close);
  expect(replies.length).toBeGreaterThan(5);
  for (const [request, real] of replies) {
    const [method = '', path = ''] = request.split(' ');
    const reply = await fetch(url + path, { method, body: method === 'POST' ? '["0"]' : null });
    const strange = findUnexpected(tryParseAnyJson(await reply.text()) ?? null, real.body);
    expect({ request, status: reply.status, strange }).toEqual({
      request,
      status: real.status,
      strange: [],
    });
  }
});
