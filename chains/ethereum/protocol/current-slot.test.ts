import { expect, test } from 'vitest';
import { resolveFromEnv } from '../../../core/config/secret-reference.ts';
import { buildReply, makeBeaconState } from '../../../test/support/chains/beacon.ts';
import { chainRoot, publicKeys } from '../../../test/support/chains/ethereum.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { createChains, createConnect, openEndpoint, type Chains } from '../../queries/index.ts';
import { readEpochSilence } from '../observe/epoch-silence.ts';

/** A node whose head is at slot 40, and that by default reports no sync distance. */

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

const connectAt = (clockSlot: number, refusedPath = '', distance = 0): Chains => {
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
        if (url.pathname.endsWith('/health')) return { status: 200, text: '' };
        if (url.pathname.endsWith('/syncing')) {
          const data = { head_slot: '40', sync_distance: String(distance), is_syncing: false };
          return { status: 200, text: JSON.stringify({ data }) };
        }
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
  ['four hours ahead', 1_200, 40, '', 40],
  ['an hour ahead during a gap', 300, 47, '', 47],
  ['four hours ahead, without the specification', 1_200, 40, '/eth/v1/config/spec', 40],
  ['right during a gap of four hours', 1_200, 1_240, '', 1_240],
  ['right during a gap, when ours is behind', 7, 30, '', 47],
])('the slot from a node whose clock is %s', async (_, distance, clockSlot, refused, expected) => {
  const chains = connectAt(clockSlot, refused, distance);
  expect(await chains.getHead(config, signal)).toBe(expected);
  expect((await chains.findSignature(config, 'east', 10 ** 9, signal)).head).toBe(expected);
});

test('a vantage whose clock is hours ahead observes what any other does', async () => {
  const probe = (distance: number) =>
    connectAt(40, '', distance).probe(config, 'east', null, signal);
  expect(await probe(1_200)).toEqual(await probe(0));
});

test.each([
  [40, 'silent'],
  [47, 'unknown'],
])('in slot %i, keys without a vote are %s', async (clockSlot, state) => {
  const endpoint = openEndpoint(connectAt(clockSlot), { config, vantage }, signal);
  expect(await readEpochSilence(config, endpoint, () => undefined)).toMatchObject({ state });
});
