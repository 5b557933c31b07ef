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
import { publicKeysOf } from './team.ts';

/** The watch's probe at the real beacon node, and the recordings of both APIs. */

const never = new AbortController().signal;

const source = `${ethereumClients}: npm run chains:ethereum -- --record`;

const watched = async (net: PrysmNet, indices: readonly number[], url: string) => {
  const { genesisValidatorsRoot, slotsPerEpoch } = net;
  const publicKeys = await publicKeysOf(indices);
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

/** Looks once a slot, and counts each observation. */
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
 * Keeps the replies to one look, for the quick tests and the fuzzer.
 * @param duties slots of what the keys published, by the recorders and not by the probe.
 */
export const recordLook = async (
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
      const told = await reply.text();
      replies[`${method} ${url}`] = { status: reply.status, body: told ? JSON.parse(told) : null };
      response.writeHead(reply.status).end(told);
    });
  });
  await chains.probe(await watched(net, indices, await listen(server)), 'east', null, never);
  await closeServer(server);
  writeFileSync(
    join(root, 'chains/ethereum/fixtures/prysm.json'),
    `${JSON.stringify({ source, duties: duties(), replies }, null, 2)}\n`,
  );
};

/** Keeps what a real client answers, for the test of its stand-in. */
export const recordKeymanager = async (net: PrysmNet, api: KeymanagerEndpoint): Promise<void> => {
  const exchanges = await keymanagerExchanges(api, net.genesisValidatorsRoot);
  writeFileSync(
    join(root, 'chains/ethereum/fixtures/prysm-keymanager.json'),
    `${JSON.stringify({ source, exchanges }, null, 2)}\n`,
  );
};
