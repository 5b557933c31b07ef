import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { systemClock as clock } from '../../adapters/os/clock.ts';
import { root } from '../../adapters/os/installation.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { HealthSummary } from '../../core/health/summary.ts';
import { closeServer, listen } from '../../local/loopback.ts';
import { createCosmosChain } from '../../test/support/chains/cosmos/chain.ts';
import { getMoniker } from '../../test/support/chains/cosmos/queries.ts';

/** Measures the built `baton watch` on a chain with very short blocks, whose validators stop in turn. */

export interface FastChainRow {
  readonly blockMs: number;
  /** The share of the blocks whose vote was counted. */
  readonly counted: number;
  /** For each validator, from the last block that it signed. */
  readonly warningMs: readonly number[];
  readonly criticalMs: readonly number[];
  readonly requestsPerBlock: number;
}

const seats = [100, 101, 102, 103, 104, 105];
const firstStopMs = 12_000;
/** No multiple of the probe interval, so that each stop falls into another phase of it. */
const stopEveryMs = 7_200;
const maxRunMs = 90_000;
const latencyMs = durationMs(50);

const getStopMs = (position: number): number => firstStopMs + position * stopEveryMs;

const countVotes = ({ duties: { vote } }: HealthSummary): number =>
  vote ? vote.done + vote.missed : 0;

export const measureFastChain = async (blockMs: number): Promise<FastChainRow> => {
  const chain = createCosmosChain({
    blockMs,
    missRate: (seat, atMs) =>
      seats.includes(seat) ? Number(atMs > getStopMs(seats.indexOf(seat))) : 0.003,
  });
  // The first commit computes the chain's history.
  chain.respond({ path: '/commit' }, 0);
  const startedMs = clock.monotonicMs();
  const getElapsedMs = (): number => clock.monotonicMs() - startedMs;
  let requests = 0;
  const server = createServer(({ url: path = '/' }, response) => {
    if (getElapsedMs() > firstStopMs) requests += 1;
    const { status, text } = chain.respond({ path }, getElapsedMs());
    void clock.sleep(latencyMs).then(() => response.writeHead(status).end(text));
  });
  const names = seats.flatMap((seat) => ['--validator', getMoniker(seat)]);
  const args = ['watch', '--rpc', await listen(server), ...names, '--no-state', '--json'];
  const watch = spawn(process.execPath, [join(root, 'cli', 'bin.js'), ...args], {
    env: {},
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: maxRunMs,
  });
  const closed = once(watch, 'close');
  const warningMs: number[] = [];
  const criticalMs: number[] = [];
  const firstSeen: HealthSummary[] = [];
  try {
    for await (const line of createInterface(watch.stdout)) {
      const { health } = JSON.parse(line) as { health?: HealthSummary };
      if (!health) continue;
      const position = seats.findIndex((seat) => health.validator.includes(String(seat)));
      const first = (firstSeen[position] ??= health);
      const alert = health.conditions.find(({ type }) => type === 'NotSigning');
      const delayMs = getElapsedMs() - getStopMs(position);
      if (alert) warningMs[position] ??= delayMs;
      if (alert?.severity === 'critical') criticalMs[position] ??= delayMs;
      if (!seats.every((_, index) => index in criticalMs)) continue;
      const counted =
        (countVotes(health) - countVotes(first)) / (Number(health.head) - Number(first.head));
      const requestsPerBlock = requests / ((getElapsedMs() - firstStopMs) / blockMs);
      return { blockMs, counted, warningMs, criticalMs, requestsPerBlock };
    }
    throw new Error('baton watch ended before it had reported every outage');
  } finally {
    watch.kill();
    await closed;
    await closeServer(server);
  }
};

const maxWarningMs = 6_000;

export const meetsTargets = ({ counted, warningMs }: FastChainRow): boolean =>
  counted === 1 && Math.max(...warningMs) <= maxWarningMs;

const formatRange = (timesMs: readonly number[]): string =>
  [Math.min(...timesMs), Math.max(...timesMs)].map((ms) => (ms / 1_000).toFixed(1)).join(' to ');

export const formatFastChainSection = (rows: readonly FastChainRow[], caption: string): string =>
  [
    '## baton watch on a fast chain',
    `The built command watches ${seats.length} of 180 validators, which stop one after the other. Its one vantage responds after ${latencyMs} ms. Times run from the last block with a signature until the command reports the alert.`,
    'The targets are every vote, and a warning within 6 s. The alert becomes critical with the verdict, which is when Baton would have started a failover.',
    '',
    '| block time, s | votes counted | warning after, s | critical after, s | requests per block, during the outages |',
    '|---|---|---|---|---|',
    ...rows.map(
      ({ blockMs, counted, warningMs, criticalMs, requestsPerBlock }) =>
        `| ${blockMs / 1_000} | ${Math.floor(counted * 100)} % | ${formatRange(warningMs)} | ${formatRange(criticalMs)} | ${requestsPerBlock.toFixed(2)} |`,
    ),
    '',
    `*${caption}*`,
  ].join('\n');
