import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname, join } from 'node:path';
import { NodeHealth } from '../../../chains/cometbft/node/node-health.ts';
import { cometbftProbe } from '../../../chains/cometbft/observe/probe.ts';
import { getJson } from '../../../chains/shared/rpc/http.ts';
import { createEndpoint } from '../../../chains/shared/rpc/round-cache.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { closeServer, listen } from '../../../local/loopback.ts';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { makeConfig } from '../../support/core.ts';
import { shapeDifferences } from './shape.ts';

/**
 * Baton's requests to a real CometBFT node, and its responses. A file has one JSON value per line.
 */

export interface Exchange {
  readonly scene: Scene;
  readonly path: string;
  readonly status: number;
  readonly body: unknown;
}

export interface Recording {
  readonly version: string;
  readonly chainId: string;
  readonly publicKey: string;
  readonly exchanges: readonly Exchange[];
}

const limit = (): AbortSignal => clock.timeout(durationMs(5_000));
const probe = async (config: ValidatorConfig, url: string) =>
  (await cometbftProbe.observe(config, createEndpoint(url, limit()), null)).result;

/** Whether Baton's own readers find each situation at an RPC. */
const scenes = {
  signing: async (config, url) => (await probe(config, url)).observation === 'signing',
  failing: async (config, url) => (await probe(config, url)).observation === 'failing',
  slashed: async (config, url) => /signed twice/.test((await probe(config, url)).slashed ?? ''),
  awaited: async (config, url) =>
    Boolean(await cometbftProbe.findAwaitedDuty?.(config, createEndpoint(url, limit()))),
  synced: async (config, rpc) => {
    const chainId = String(config.chain['chainId']);
    const node = new NodeHealth({ clock, rpc, chainId, fetchJson: getJson, signed: () => null });
    const { synced, height } = await node.check(true, limit());
    return synced && Number(height) > 0;
  },
  // Behind a load balancer, the probe retries after exactly this status.
  lagging: async (_, url) =>
    (await fetch(`${url}/commit?height=1000000`, { signal: limit() })).status === 500,
} satisfies Record<string, (config: ValidatorConfig, url: string) => Promise<boolean>>;
export type Scene = keyof typeof scenes;
export const sceneNames = Object.keys(scenes) as Scene[];

/**
 * Runs the readers against `respond`.
 * @returns the exchanges if they found the scene, or else null.
 */
export const recordScene = async (
  scene: Scene,
  { chainId, publicKey }: Pick<Recording, 'chainId' | 'publicKey'>,
  respond: (path: string) => Promise<Pick<Exchange, 'status' | 'body'>>,
): Promise<Exchange[] | null> => {
  const exchanges: Exchange[] = [];
  const server = createServer(({ url: path = '' }, response) => {
    respond(path).then(
      ({ status, body }) => {
        exchanges.push({ scene, path, status, body });
        response.writeHead(status).end(JSON.stringify(body));
      },
      () => response.destroy(),
    );
  });
  const config = makeConfig({ chain: { kind: 'cometbft', chainId, publicKey } });
  try {
    return (await scenes[scene](config, await listen(server))) ? exchanges : null;
  } finally {
    await closeServer(server);
  }
};

export const proxyTo = (rpc: string) => async (path: string) => {
  const reply = await fetch(`${rpc}${path}`, { signal: limit() });
  return { status: reply.status, body: await reply.json() };
};

const recordingFile = (version: string): string =>
  join(import.meta.dirname, 'recordings', `cometbft-${version}.jsonl`);

export const writeRecording = ({ exchanges, ...head }: Recording): void => {
  const file = recordingFile(head.version);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, [head, ...exchanges].map((line) => `${JSON.stringify(line)}\n`).join(''));
};

export const readRecording = (version: string): Recording => {
  const [head, ...exchanges] = readFileSync(recordingFile(version), 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as unknown);
  return { ...(head as Recording), exchanges: exchanges as Exchange[] };
};

const toRoute = (path: string): string => path.replace(/\?.*/, '');

/** A recorded reply of this route, such as `/commit`. */
export const findRecorded = ({ exchanges }: Recording, route: string, status = 200): unknown =>
  exchanges.find((exchange) => toRoute(exchange.path) === route && exchange.status === status)
    ?.body;

/** The differences in shape between live and recorded replies. */
export const findDrift = (live: readonly Exchange[], recording: Recording): string[] => [
  ...new Set(
    live.flatMap(({ path, status, body }) =>
      shapeDifferences(body, findRecorded(recording, toRoute(path), status)).map(
        (difference) => `${toRoute(path)} ${difference}`,
      ),
    ),
  ),
];
