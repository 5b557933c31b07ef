import { expect, test } from 'vitest';
import { resolveFromEnv } from '../../../core/config/secret-reference.ts';
import { buildReply, makeBeaconState } from '../../../test/support/chains/beacon.ts';
import { chainRoot, publicKeys } from '../../../test/support/chains/ethereum.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { createChains, createConnect, openEndpoint, type Chains } from '../../queries/index.ts';
import { readEpochSilence } from '../observe/epoch-silence.ts';

/** A node whose head is at slot 40, and that reports no sync distance. */

const signal = new AbortController().signal;
const vantage = { name: 'east', url: 'https://east.example' };
const config = makeConfig({
  chain: {
    kind: 'ethereum',
    mode: 'signer',
    publicKeys: [...publicKeys],
    genesisValidatorsRoot: chainRoot,
    slotsPerEpoch: 8,
  },
  vantages: [vantage, { name: 'west', url: 'https://west.example' }],
});

const connectAt = (clockSlot: number, refusedPath = ''): Chains => {
  const clock = new VirtualClock();
  const world = {
    ...makeBeaconState(),
    keys: new Map(publicKeys.entries()),
    genesisSeconds: clock.epochMs() / 1_000 - clockSlot * 12 - 11,
  };
  return createChains(
    createConnect({
      clock,
      resolveSecret: resolveFromEnv({}),
      send: async ({ url, body = '' }) => {
        const reply = url.pathname === refusedPath ? null : buildReply(world, url, body);
        return { status: reply === null ? 404 : 200, text: JSON.stringify(reply) };
      },
    }),
  );
};

test.each([
  ['no gap', 40, '', 40],
  ['a gap', 47, '', 47],
  ['a clock that is behind', 30, '', 40],
  ['a clock that is a day ahead', 7_240, '', 40],
  ['a vantage without the specification', 47, '/eth/v1/config/spec', 40],
])('the slot for a watermark with %s', async (_, clockSlot, refusedPath, expected) => {
  const chains = connectAt(clockSlot, refusedPath);
  expect(await chains.getHead(config, signal)).toBe(expected);
  expect((await chains.findSignature(config, 'east', 10 ** 9, signal)).head).toBe(expected);
});

test.each([
  [40, 'silent'],
  [47, 'unknown'],
])('in slot %i, keys without a vote are %s', async (clockSlot, state) => {
  const endpoint = openEndpoint(connectAt(clockSlot), { config, vantage }, signal);
  expect(await readEpochSilence(config, endpoint, () => undefined)).toMatchObject({ state });
});
