import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { cometbftMonitor } from '../../../chains/cometbft/observe/monitor.ts';
import { cometbftProbe } from '../../../chains/cometbft/observe/probe.ts';
import type { HttpRequest } from '../../../chains/shared/rpc/http.ts';
import type { FoundValidator } from '../../../chains/interface/monitor.ts';
import type { ProbeResult } from '../../../chains/interface/probe.ts';
import { RoundCache, type Endpoint } from '../../../chains/shared/rpc/round-cache.ts';
import type { HealthReading } from '../../../core/health/reading.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { makeConfig } from '../../support/core.ts';
import { readMonitor } from '../../support/health-reader.ts';
import { cosmosSdkVersion } from './cosmos-net.ts';

/** Baton's requests to a real Cosmos SDK node, and its responses. One JSON value per line. */

export type Scene = 'healthy' | 'missing' | 'jailed' | 'planned' | 'halted';

export interface Exchange {
  readonly scene: Scene;
  readonly path: string;
  readonly body: unknown;
}

export interface SceneReading {
  readonly found: FoundValidator | null;
  readonly health: HealthReading;
  readonly probe: ProbeResult;
}

const file = join(import.meta.dirname, 'recordings', `cosmos-sdk-${cosmosSdkVersion}.jsonl`);

/** What a watcher that starts now finds out about Amber. */
const readScene = async (
  scene: Scene,
  url: string,
  request: HttpRequest,
): Promise<SceneReading> => {
  const cache = new RoundCache().forVantage({ kind: 'cometbft', vantage: 'node', url });
  const endpoint: Endpoint = { url, request, cache, signal: clock.timeout(durationMs(30_000)) };
  const found = await cometbftMonitor.findValidator(endpoint, 'amber');
  const config = makeConfig({ chain: found?.chain });
  const query = { config, endpoint, memory: {}, open: new Set([]), nowMs: 0 };
  const health = await readMonitor(cometbftMonitor, query);
  const { result, memory } = await cometbftProbe.observe(config, endpoint, null);
  if (scene !== 'halted') return { found, health, probe: result };
  const later = await cometbftProbe.observe(config, endpoint, { memory, agoMs: 60_000 });
  return { found, health, probe: later.result };
};

export const recordScene = async (
  scene: Scene,
  url: string,
  send: HttpRequest,
): Promise<Exchange[]> => {
  const exchanges = new Map<string, Exchange>();
  await readScene(scene, url, async (target, ...rest) => {
    const path = target.pathname + target.search;
    // `/status` is requested twice, and a replay has one response for each path.
    const body: unknown =
      exchanges.get(path)?.body ?? JSON.parse((await send(target, ...rest)).text);
    exchanges.set(path, { scene, path, body });
    return { status: 200, text: JSON.stringify(body) };
  });
  return [...exchanges.values()];
};

export const writeRecording = (exchanges: readonly Exchange[]): void =>
  writeFileSync(file, exchanges.map((line) => `${JSON.stringify(line)}\n`).join(''));

export const readRecording = (): Exchange[] =>
  readFileSync(file, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Exchange);

export const replayScene = (scene: Scene): Promise<SceneReading> => {
  const exchanges = readRecording().filter((exchange) => exchange.scene === scene);
  return readScene(scene, 'http://recorded.invalid', async ({ pathname, search }) => {
    const found = exchanges.find(({ path }) => path === pathname + search);
    if (!found) throw new Error(`${pathname}${search} was not recorded`);
    return { status: 200, text: JSON.stringify(found.body) };
  });
};
