import { createServer } from 'node:http';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { Baselines, SigningCheck } from '../../core/watch/still-signing.ts';
import { closeServer, listen } from '../../local/loopback.ts';
import { probeForSignatures } from '../../functions/queries/still-signing.ts';
import { makeConfig } from '../../test/support/core.ts';
import { VirtualClock } from '../../test/support/virtual-clock.ts';
import { toAddress } from '../cometbft/protocol/identity.ts';
import { request } from '../shared/rpc/http.ts';
import { chains, createChains } from './index.ts';

/**
 * Whether a validator is signing now, using the real probes over HTTP: against a chain that signs
 * every block, and one that only publishes progress.
 */

const ownAddress = toAddress('YqYRtHLYmw5fyTwGm59wC0xVLVW8Doe1YAjvF7ayvr4=');
const world = { head: 10, until: 9, progress: 10 };
const replies: Readonly<Record<string, (height: number) => unknown>> = {
  '/status': () => ({
    result: {
      node_info: { network: 'hub' },
      sync_info: { latest_block_height: String(world.head), catching_up: false },
    },
  }),
  '/validators': () => ({ result: { validators: [{ address: ownAddress }], total: '1' } }),
  '/commit': (height) => {
    const signatures = [
      { block_id_flag: height <= world.until ? 2 : 1, validator_address: ownAddress },
    ];
    return {
      result: { signed_header: { header: { height: String(height) }, commit: { signatures } } },
    };
  },
  '/head': () => ({ height: world.head }),
  '/own': () => ({ duty: world.progress }),
};
const server = createServer((request, response) => {
  const { pathname, searchParams } = new URL(request.url ?? '/', 'http://x');
  response.end(JSON.stringify(replies[pathname]?.(Number(searchParams.get('height')))));
});
let vantages: ValidatorConfig['vantages'];
beforeAll(async () => {
  vantages = [{ name: 'east', url: await listen(server) }];
});
afterAll(() => closeServer(server));
beforeEach(() => {
  Object.assign(world, { head: 10, until: 9, progress: 10 });
});

const never = new AbortController().signal;
/** Probes once after each change, with the given seconds in between. */
const probeStates = async (
  config: ValidatorConfig,
  seconds: number,
  changes: readonly Partial<typeof world>[],
): Promise<SigningCheck['state'][]> => {
  const clock = new VirtualClock();
  const states: SigningCheck['state'][] = [];
  let compared: Baselines | undefined;
  for (const change of changes) {
    Object.assign(world, change);
    const found = await probeForSignatures(
      { chains, clock },
      { config: { ...config, vantages }, compared, forMs: durationMs(0) },
      never,
    );
    compared = found.compared;
    states.push(found.signs.state);
    await clock.run(clock.sleep(durationMs(seconds * 1_000)));
  }
  return states;
};

describe('a validator that signs each block', () => {
  test('counts as signing until three blocks lack its signature', async () => {
    expect(
      await probeStates(makeConfig(), 6, [{}, { head: 11 }, { head: 12 }, { head: 13 }]),
    ).toEqual(['signs', 'open', 'open', 'stopped']);
  });
  test('is never cleared while it keeps signing', async () => {
    const heads = [10, 12, 15, 40, 41].map((head) => ({ head, until: head - 1 }));
    expect(await probeStates(makeConfig(), 6, heads)).toEqual([
      'signs',
      'signs',
      'signs',
      'signs',
      'signs',
    ]);
  });
  test('is not considered stopped after two missed blocks', async () => {
    expect(await probeStates(makeConfig(), 6, [{}, { head: 12 }, { head: 13, until: 12 }])).toEqual(
      ['signs', 'open', 'signs'],
    );
  });
  test('needs the same silence if an earlier release stored its vantage twice', async () => {
    const twice = vantages.flatMap((first) => [first, { name: 'west', url: `${first.url}/` }]);
    world.until = 5;
    const { signs } = await probeForSignatures(
      { chains: createChains(() => request, { stored: true }), clock: new VirtualClock() },
      { config: { ...makeConfig(), vantages: twice }, forMs: durationMs(0) },
      never,
    );
    expect(signs.state).toBe('open');
  });
  test('is never cleared while the chain is stalled', async () => {
    expect(await probeStates(makeConfig(), 31, [{}, {}, {}])).toEqual(['signs', 'signs', 'still']);
  });
});

describe('a daemon that only publishes its progress', () => {
  const chain = {
    kind: 'systemd',
    progressPath: '/own',
    progressPointer: '/duty',
    headPath: '/head',
    headPointer: '/height',
  };
  test('must be silent for as long as Watch takes to call it failing', async () => {
    const config = makeConfig({ chain });
    const slow = [
      {},
      { head: 20 },
      { head: 30 },
      { head: 40, progress: 11 },
      { head: 50 },
      { head: 70 },
    ];
    expect(await probeStates(config, 7, slow)).toEqual([
      'signs',
      'open',
      'open',
      'signs',
      'open',
      'open',
    ]);
    expect(await probeStates(config, 8, [{ head: 80 }, { head: 90 }, { head: 100 }])).toEqual([
      'open',
      'open',
      'stopped',
    ]);
  });
});
