import { createServer } from 'node:http';
import { expect, onTestFinished, test } from 'vitest';
import { NodeHealth } from '../../../chains/cometbft/node/node-health.ts';
import { toAddress } from '../../../chains/cometbft/protocol/identity.ts';
import { getJson } from '../../../chains/shared/rpc/http.ts';
import { chains } from '../../../chains/queries/index.ts';
import { RoundCache } from '../../../chains/shared/rpc/round-cache.ts';
import { type Clock, epochMs, monotonicMs, durationMs } from '../../../core/safety/time.ts';
import { measureSoFar } from '../../../core/watch/gap.ts';
import { probeUntilVerdict } from '../../../functions/watch/probe-vantages.ts';
import { watchValidator } from '../../../functions/watch/watch-round.ts';
import { initialWatchState } from '../../../functions/watch/watch-state.ts';
import { closeServer, freePort, listen } from '../../../local/loopback.ts';
import {
  makeBlock,
  makeCommit,
  makeStatus,
  makeValidators,
} from '../../support/chains/cometbft-rpc.ts';
import { makeConfig, v } from '../../support/core.ts';
import { never, FakeWorld } from '../../support/deps.ts';
import { VirtualClock } from '../../support/virtual-clock.ts';
import { wording } from '../../support/message-matchers.ts';

/**
 * Watch and Assess against realistic public endpoints: load balancers, lagging vantages, slow
 * chains, and other envelopes.
 */

const own = toAddress(String(makeConfig().chain['publicKey']));

interface Endpoint {
  /** How many blocks each node behind the balancer lags. They respond in turn. */
  readonly lags?: readonly number[];
  readonly lateMs?: number;
  readonly bare?: boolean;
  readonly evidence?: object;
}

const startChain = async (
  blockMs: number,
  endpoints: Endpoint[],
  signs: (height: number) => boolean,
) => {
  let nowMs = 0;
  const clock: Clock = {
    monotonicMs: () => monotonicMs(nowMs),
    epochMs: () => epochMs(1.7e12 + nowMs),
    sleep: async (ms) => void (nowMs += ms),
    timeout: () => never,
  };
  const serve = ({ lags = [0], lateMs = 0, bare, evidence }: Endpoint) => {
    let turn = 0;
    const server = createServer((request, response) => {
      const { pathname, searchParams } = new URL(request.url ?? '', 'http://rpc');
      const head =
        100 + Math.floor((nowMs - lateMs) / blockMs) - Number(lags[(turn += 1) % lags.length]);
      const height = Number(searchParams.get('height'));
      const result = {
        '/status': makeStatus({ head }),
        '/commit': makeCommit({ height, signer: signs(height) ? own : null, evidence: !!evidence }),
        '/validators': makeValidators([own]),
        '/block': makeBlock(evidence ?? {}),
      }[pathname];
      response
        .writeHead(!result || height > head ? 500 : 200)
        .end(JSON.stringify(bare ? result : { jsonrpc: '2.0', id: -1, result }));
    });
    onTestFinished(() => closeServer(server));
    return listen(server);
  };
  const urls = await Promise.all(endpoints.map(serve));
  const world = new FakeWorld();
  const config = makeConfig({ vantages: urls.map((url, index) => ({ name: `v${index}`, url })) });
  world.config = config;
  const deps = { ...world.deps(), chains, clock };
  /** When Watch starts a failover, if within three minutes, or else null. */
  const detectAtMs = async () => {
    for (let before = initialWatchState; nowMs < 180_000; nowMs += 5_000) {
      const { after, started } = await watchValidator(
        deps,
        { validator: v, vantage: 'home', before, source: new RoundCache() },
        never,
      );
      if (started) return nowMs;
      before = after;
    }
    return null;
  };
  /** The downtime that follows from Watch's record after this long. */
  const measureAfterMs = async (untilMs: number) => {
    for (let before = initialWatchState; nowMs < untilMs; nowMs += 5_000) {
      const round = { validator: v, vantage: 'home', before, source: new RoundCache() };
      before = (await watchValidator(deps, round, never)).after;
    }
    const gap = (await world.records.journal.readOutage(v, 'home'))?.gap;
    return gap && measureSoFar(gap, clock.epochMs());
  };
  return { config, deps, urls, foundAtMs: detectAtMs, measureAfterMs };
};

const cases: [string, number, Endpoint[]][] = [
  ['no envelope', 6_000, [{ bare: true }, { bare: true }]],
  ['nodes 0, 1 and 3 behind', 6_000, [{ lags: [0, 1, 3] }, { lags: [3, 0, 1] }]],
  ['nodes 0, 2 and 0 behind', 6_000, [{ lags: [0, 2, 0] }, { lags: [0, 2, 0] }]],
  ['a vantage half a block late', 10_000, [{}, { lateMs: 5_000 }]],
  ['blocks slower than two probes', 12_000, [{}, {}]],
];

test.each(cases)(
  '%s: Watch detects a dead validator, and Assess agrees',
  async (_, blockMs, endpoints) => {
    const {
      config,
      deps,
      foundAtMs: detectAtMs,
    } = await startChain(blockMs, endpoints, (height) => height <= 100);
    const atMs = await detectAtMs();
    // Not before three blocks without its signature are final.
    expect(atMs).toBeGreaterThanOrEqual(4 * blockMs);
    expect(atMs).toBeLessThanOrEqual(75_000);
    expect(await probeUntilVerdict(deps, { config, requireNewBlock: false }, never)).toMatchObject({
      state: 'failing',
    });
  },
);

test.each(cases)('%s: two missed blocks in ten start nothing', async (_, blockMs, endpoints) => {
  const { foundAtMs: detectAtMs } = await startChain(
    blockMs,
    endpoints,
    (height) => height % 10 < 8,
  );
  expect(await detectAtMs()).toBeNull();
});

test.each(cases)('%s: the downtime is within two blocks', async (_, blockMs, endpoints) => {
  const chain = await startChain(blockMs, endpoints, (height) => height <= 103 || height > 113);
  expect(Math.abs(Number(await chain.measureAfterMs(25 * blockMs)) - 10 * blockMs)).toBeLessThan(
    2 * blockMs,
  );
});

test('there is no downtime if the last signature is in a block that no probe has read', async () => {
  const chain = await startChain(400, [{}, {}], (height) => height <= 128);
  expect(await chain.measureAfterMs(60_000)).toBeNull();
});

test('one vantage and a silent guard start no execution sooner than the guard is overdue', async () => {
  expect(
    await (await startChain(12_000, [{}, { lags: [200] }], () => false)).foundAtMs(),
  ).toBeGreaterThanOrEqual(15_000);
});

test.each(['ByzantineValidators', 'byzantine_validators'])(
  'an attack on a light client is read from %s',
  async (field) => {
    const { config } = await startChain(
      6_000,
      [{ evidence: { [field]: [{ address: own }] } }, {}],
      () => true,
    );
    expect((await chains.probe(config, 'v0', null, never)).result.slashed).toEqual(wording(own));
  },
);

test('the guard reads a node without the envelope, and distinguishes an invalid response from none', async () => {
  const {
    urls: [rpc = ''],
    deps: { clock },
  } = await startChain(6_000, [{ bare: true }, {}], () => true);
  const checkHealth = (fetchJson: typeof getJson) =>
    new NodeHealth({ clock, rpc, chainId: 'hub', fetchJson, signed: () => null }).check(
      true,
      never,
    );
  expect(await checkHealth(getJson)).toEqual({ synced: true, height: 100, distress: null });
  const time = new VirtualClock();
  const strange = new NodeHealth({
    clock: time,
    rpc,
    chainId: 'hub',
    fetchJson: async () => ({}),
    signed: () => null,
  });
  expect((await strange.check(true, never)).distress).toBeNull();
  await time.run(time.sleep(durationMs(4_000)));
  expect((await strange.check(false, never)).distress?.code).toBe('NodeUnreadable');
});

test('a wrong port and a wrong scheme give different errors', async () => {
  const {
    urls: [url = ''],
  } = await startChain(6_000, [{}, {}], () => true);
  await expect(getJson(`http://127.0.0.1:${await freePort()}`, '/status', never)).rejects.toThrow(
    wording(),
  );
  await expect(getJson(url.replace('http', 'https'), '/status', never)).rejects.toThrow(wording());
});
