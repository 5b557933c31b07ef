import { describe, expect, test } from 'vitest';
import {
  findDrift,
  readRecording,
  findRecorded,
  recordScene,
  sceneNames,
  type Scene,
} from '../clients/cometbft-recording.ts';
import { fullNodeVersions } from '../clients/cometbft.ts';
import { findUnexpected } from '../clients/shape.ts';
import * as round from '../../support/chains/cometbft-round.ts';
import * as rpc from '../../support/chains/cometbft-rpc.ts';

/** The probe, the node health check and the fakes against responses recorded from real nodes. */

describe.each(fullNodeVersions)('CometBFT %s', (version) => {
  const recording = readRecording(version);
  const replayed = (scene: Scene) => async (path: string) =>
    recording.exchanges.find((exchange) => exchange.scene === scene && exchange.path === path) ?? {
      status: 404,
      body: null,
    };

  test('the recorded node reported this release line', () => {
    expect(recording.version).toBe(version);
    expect(findRecorded(recording, '/status')).toMatchObject({
      result: {
        node_info: { version: expect.stringContaining(version.replace(/^v|\d+$/g, '')) as string },
      },
    });
  });

  test.each(sceneNames)('Baton reads the scene %s', async (scene) => {
    expect(await recordScene(scene, recording, replayed(scene))).not.toBeNull();
  });

  test.each([
    ['signing', 'failing'],
    ['failing', 'signing'],
    ['slashed', 'signing'],
  ] as const)('Baton does not read %s if the node shows %s', async (scene, shown) => {
    expect(await recordScene(scene, recording, replayed(shown))).toBeNull();
  });

  test.each([
    ['"catching_up":false', '"catching_up":"no"', 'catching_up: string and boolean'],
    ['"catching_up":false', '"catching_up":false,"more":1', 'more is in one only'],
    [',"catching_up":false', '', 'catching_up is in one only'],
  ])('a live reply with %s changed to %j is reported', (from, to, expected) => {
    const text = JSON.stringify(recording.exchanges);
    expect(findDrift(recording.exchanges, recording)).toEqual([]);
    expect(findDrift(JSON.parse(text.replace(from, to)) as [], recording)).toContain(
      `/status .result.sync_info.${expected}`,
    );
  });
});

test.each([
  ['/status', rpc.makeStatus({ head: 3 })],
  ['/commit', rpc.makeCommit({ height: 3, signer: 'AB', evidence: true })],
  ['/commit', rpc.makeCommit({ height: 3, signer: null })],
  ['/validators', rpc.makeValidators(['AB'])],
  ['/block', rpc.makeBlock({ vote_a: { validator_address: 'AB' } })],
])('the fake of %s has no field that the real node lacks', (route, result) => {
  const real = findRecorded(readRecording(rpc.recordedClient.version), route);
  expect(findUnexpected({ result }, real)).toEqual([]);
});

test('the fake of /consensus_state has the real fields, and formats votes as the node does', () => {
  const real = findRecorded(readRecording(round.recordedClient.version), '/consensus_state');
  const shown = round.consensusState({ height: 9, step: 4, prevotes: round.voterAddresses });
  expect(findUnexpected(shown, real)).toEqual([]);
  for (const reply of [real, shown].map((item) => JSON.stringify(item))) {
    expect(reply).toMatch(
      /"Vote\{\d:\w{12} \d+\/\d\d\/SIGNED_MSG_TYPE_PREVOTE\(Prevote\)( \w{12}){3} @ [^ ]+Z\}"/,
    );
    expect(reply).toMatch(/"BA\{4:[x_]{4}\} 20\/\d\d = 0\.\d\d"/);
  }
});
