import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { KeymanagerEndpoint } from '../../../chains/ethereum/keymanager-api.ts';
import { chains, type PreviousProbe } from '../../../chains/index.ts';
import { closeServer, listen } from '../../../local/loopback.ts';
import { ethereumClients } from './prysm/install.ts';
import type { PrysmNet } from './prysm/net.ts';
import { root } from '../../../adapters/os/installation.ts';
import { makeConfig } from '../../support/core.ts';
import { keymanagerExchanges } from '../../support/keymanager-exchanges.ts';
import { derivePublicKeys } from './team.ts';

/** Runs the probe against the real beacon node, and records both APIs. */

const never = new AbortController().signal;

const source = `${ethereumClients}: npm run chains:ethereum -- --record`;

const watched = async (net: PrysmNet, indices: readonly number[], url: string) => {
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
 * Records the replies to one probe, for the quick tests and the fuzzer.
 * @param duties the slots of what the keys published, according to the recorders and not the probe.
 */
export const recordProbe = async (
  net: PrysmNet,
  indices: readonly number[],
  duties: () => number[],
) => {
  const replies: Record<string, { status: number; body: unknown }> = {};
  const server = createServer((request, response) => {
    const { method = 'GET', url = '' } = request;
    void text(request).then(async (body) => {
      const reply = await fetch(net.url + url, {
        method,
        body: body || null,
        headers: { accept: 'application/json', 'content-type': 'application/json' },
      });
      const text = await reply.text();
      replies[`${method} ${url}`] = { status: reply.status, body: text ? JSON.parse(text) : null };
      response.writeHead(reply.status).end(text);
    });
  });
  await chains.probe(await watched(net, indices, await listen(server)), 'east', null, never);
  await closeServer(server);
  writeFileSync(
    join(root, 'chains/ethereum/fixtures/prysm.json'),
    `${JSON.stringify({ source, duties: duties(), replies }, null, 2)}\n`,
  );
};

/** Records a real client's responses, for the test of its fake. */
export const recordKeymanager = async (net: PrysmNet, api: KeymanagerEndpoint): Promise<void> => {
  const exchanges = await keymanagerExchanges(api, net.genesisValidatorsRoot);
  writeFileSync(
    join(root, 'chains/ethereum/fixtures/prysm-keymanager.json'),
    `${JSON.stringify({ source, exchanges }, null, 2)}\n`,
  );
};
