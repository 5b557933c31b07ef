import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { ValidatorConfig } from '../core/config/config.ts';
import { durationMs } from '../core/safety/time.ts';
import { probeForSignatures } from '../functions/queries/still-signing.ts';
import { beaconWorld, serveBeacon } from '../test/support/beacon.ts';
import { configOf } from '../test/support/core.ts';
import { chainRoot, publicKeys } from '../test/support/ethereum.ts';
import { VirtualClock } from '../test/support/virtual-clock.ts';
import { chains } from './index.ts';
import { getRequiredSilence } from './still-signing.ts';

/**
 * Whether one key signs that votes once an epoch, in slot 3 of 8: blocks that are only the newest
 * would not show it.
 */

const world = beaconWorld();
const [key = ''] = publicKeys;
let close: () => Promise<void>;
let config: ValidatorConfig;
beforeAll(async () => {
  const served = await serveBeacon(world);
  close = served.close;
  config = configOf((one) => {
    one['chain'] = {
      kind: 'ethereum',
      mode: 'signer',
      publicKeys: [key],
      genesisValidatorsRoot: chainRoot,
      slotsPerEpoch: 8,
    };
    one['vantages'] = [{ name: 'east', url: served.url }];
  });
});
afterAll(() => close());
beforeEach(() => {
  Object.assign(world, beaconWorld(), { keys: new Map([[3, key]]) });
});
const never = new AbortController().signal;
/** Looks at each of these heads in turn. */
const at = async (...heads: number[]) => {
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

describe('a vote an epoch', () => {
  test('that landed shows that it signs, until the next one is due', async () => {
    world.voted.add(35);
    expect(await at(40, 42, 44)).toMatchObject({
      state: 'signs',
      sentence: 'The chain shows its signature at 35, seen from east.',
    });
  });
  test('that is missed shows that it has stopped, and one look does not', async () => {
    world.voted.add(35);
    expect(await at(46)).toMatchObject({ state: 'open' });
    expect(await at(40, 45, 46)).toMatchObject({ state: 'stopped' });
  });
  test('that did not land, but was seen, shows that it signs', async () => {
    world.live = true;
    expect(await at(45, 46)).toMatchObject({ state: 'signs' });
  });
  test('is not looked for on another chain', async () => {
    world.chain = `0x${'09'.repeat(32)}`;
    expect(await at(45, 46)).toMatchObject({ state: 'unseen' });
  });
  test('of a chain that stands still tells nothing', async () => {
    expect(await at(46, 46)).toMatchObject({ state: 'open' });
  });
});

describe('how long a silence tells that it has stopped', () => {
  test('three blocks where each is signed; else the time after which the watch calls it failing', () => {
    expect(getRequiredSilence(configOf())).toEqual({ blocks: 3, ms: 0 });
    expect(getRequiredSilence(config)).toEqual({ blocks: 1, ms: 0 });
    const paths = {
      progressPath: '/own',
      progressPointer: '/duty',
      headPath: '/head',
      headPointer: '/height',
    };
    expect(
      getRequiredSilence(configOf((one) => void (one['chain'] = { kind: 'systemd', ...paths }))),
    ).toEqual({ blocks: 1, ms: 15_000 });
  });
});
