import type { KeymanagerEndpoint } from '../../../chains/ethereum/node/keymanager-api.ts';
import { chains, createChains, type PreviousProbe } from '../../../chains/queries/index.ts';
import { ethereumClients } from './prysm/install.ts';
import type { PrysmNet } from './prysm/net.ts';
import { makeConfig } from '../../support/core.ts';
import { keymanagerExchanges } from '../../support/chains/keymanager-exchanges.ts';
import { createRecorder, writeFixture } from './recording.ts';
import { derivePublicKeys } from './team.ts';

/** Runs the probe against the real beacon node, and records both APIs. */

const never = new AbortController().signal;

export const describeSource = (script: string): string =>
  `${ethereumClients}: npm run ${script} -- --record`;

export const watched = async (net: PrysmNet, indices: readonly number[], url: string) => {
  const { genesisValidatorsRoot, slotsPerEpoch } = net;
  const publicKeys = await derivePublicKeys(indices);
  return makeConfig({
    chain: {
      kind: 'ethereum',
      mode: 'signer',
      publicKeys,
      genesisValidatorsRoot,
      slotsPerEpoch,
    },
    vantages: ['east', 'west'].map((name) => ({ name, url })),
  });
};

/** Probes once per slot, and counts each observation. */
export const observedUntil = async (net: PrysmNet, indices: readonly number[], end: number) => {
  const config = await watched(net, indices, net.url);
  const counts: Record<string, number> = {};
  let before: PreviousProbe | null = null;
  for (let slot = await net.nowSlot(); slot < end; slot += 1) {
    await net.untilSlot(slot);
    const seen = await chains.probe(config, 'east', before, never);
    before = { memory: seen.memory, agoMs: 2_000 };
    counts[seen.result.observation] = (counts[seen.result.observation] ?? 0) + 1;
  }
  return counts;
};

/**
 * Records the replies to one probe and one search, for the quick tests and the fuzzer.
 * @param duties the slots of what the keys published, according to the recorders and not the probe.
 */
export const recordProbe = async (
  net: PrysmNet,
  indices: readonly number[],
  duties: () => number[],
) => {
  const { replies, request } = createRecorder();
  const recording = createChains(() => request);
  const config = await watched(net, indices, net.url);
  const { lastSigned, sentence } = (await recording.probe(config, 'east', null, never)).result;
  if (lastSigned === null) throw new Error(`the recorded keys do not sign: ${sentence}`);
  await recording.findSignature(config, 'east', lastSigned - 1, never);
  writeFixture('prysm.json', {
    source: describeSource('chains:ethereum-watch'),
    duties: duties(),
    replies,
  });
};

/** Records a real client's responses, for the test of its fake. */
export const recordKeymanager = async (net: PrysmNet, api: KeymanagerEndpoint): Promise<void> => {
  const exchanges = await keymanagerExchanges(api, net.genesisValidatorsRoot);
  writeFixture('prysm-keymanager.json', { source: describeSource('chains:ethereum'), exchanges });
};
