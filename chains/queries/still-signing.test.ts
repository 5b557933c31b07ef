import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { durationMs } from '../../core/safety/time.ts';
import { probeForSignatures } from '../../functions/queries/still-signing.ts';
import { makeBeaconState, serveBeacon } from '../../test/support/chains/beacon.ts';
import { makeConfig } from '../../test/support/core.ts';
import { chainRoot, publicKeys } from '../../test/support/chains/ethereum.ts';
import { VirtualClock } from '../../test/support/virtual-clock.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { chains } from './index.ts';
import { getRequiredSilence } from './still-signing.ts';

/**
 * Whether a key is signing that votes once per epoch, in slot 3 of 8. The latest blocks alone would
 * not show its vote.
 */

const world = makeBeaconState();
const [key] = publicKeys;
let close: () => Promise<void>;
let config: ValidatorConfig;
beforeAll(async () => {
  const served = await serveBeacon(world);
  close = served.close;
  config = makeConfig({
    chain: {
      kind: 'ethereum',
      mode: 'signer',
      publicKeys: [key],
      genesisValidatorsRoot: chainRoot,
      slotsPerEpoch: 8,
    },
    vantages: [{ name: 'east', url: served.url }],
  });
});
afterAll(() => close());
beforeEach(() => {
  Object.assign(world, makeBeaconState(), { keys: new Map([[3, key]]) });
});
const never = new AbortController().signal;
/** Probes at each of these heads in turn. */
const probeHeads = async (...heads: number[]) => {
  const deps = { chains, clock: new VirtualClock() };
  let found: Awaited<ReturnType<typeof probeForSignatures>> | undefined;
  for (const head of heads) {
    world.head = head;
    found = await probeForSignatures(
      deps,
      { config, compared: found?.compared, forMs: durationMs(0) },
      never,
    );
  }
  return found?.signs;
};

describe('a vote once per epoch', () => {
  test('that is included means signing, until the next one is due', async () => {
    world.voted.add(35);
    expect(await probeHeads(40, 42, 44)).toMatchObject({
      state: 'signs',
      sentence: wording('35'),
    });
  });
  test('that is missed means stopped, but not after a single probe', async () => {
    world.voted.add(35);
    expect(await probeHeads(46)).toMatchObject({ state: 'open' });
    expect(await probeHeads(40, 45, 46)).toMatchObject({ state: 'stopped' });
  });
  test('that is not included but was seen live means signing', async () => {
    world.live = true;
    expect(await probeHeads(45, 46)).toMatchObject({ state: 'signs' });
  });
  test('is not searched for on another chain', async () => {
    world.chain = `0x${'09'.repeat(32)}`;
    expect(await probeHeads(45, 46)).toMatchObject({ state: 'unseen' });
  });
  test('is inconclusive while the chain is stalled', async () => {
    expect(await probeHeads(46, 46)).toMatchObject({ state: 'open' });
  });
});

describe('the required silence', () => {
  test('is three blocks if every block is signed, or else the time that Watch takes to call it failing', () => {
    expect(getRequiredSilence(makeConfig())).toEqual({ blocks: 3, ms: 0 });
    expect(getRequiredSilence(config)).toEqual({ blocks: 1, ms: 0 });
    const paths = {
      progressPath: '/own',
      progressPointer: '/duty',
      headPath: '/head',
      headPointer: '/height',
    };
    expect(getRequiredSilence(makeConfig({ chain: { kind: 'systemd', ...paths } }))).toEqual({
      blocks: 1,
      ms: 15_000,
    });
  });
});
