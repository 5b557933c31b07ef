import { build } from 'esbuild';
import { execFileSync, fork, spawnSync, type ChildProcess } from 'node:child_process';
import { once, on } from 'node:events';
import { availableParallelism, cpus } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { nextMessage } from '../next-message.ts';
import { getRange } from '../figures.ts';
import { writeSection, writePlot } from '../page.ts';
import { measureCommand, type CommandRow } from './command.ts';
import {
  formatCommandSection,
  formatCommandTable,
  listCommandCases,
  listExceededLimits,
} from './command-report.ts';
import { formatFastChainSection, measureFastChain, meetsTargets } from './fast-chain.ts';
import { benchLoad } from './load.ts';
import { formatSection, plot, slopes, formatTable, type Row } from './report.ts';
import type { Counted, Ready, FleetOptions } from './servers.ts';
import type { WatcherResult } from './watcher.ts';

/**
 * Measures the time and memory of one Watch round for 1, 100, 1,000 and 10,000 validators on one
 * core. The baseline is the same round without shared requests, twenty validators at a time. It
 * then measures the command `baton watch`. `npm run bench:watch` prints the figures and then one
 * line of JSON.
 */

const root = join(import.meta.dirname, '..', '..');
const bundle = join(root, '.cache', 'bench', 'watcher.mjs');
/**
 * Lambda's start script for Node 18 gives a tenth of 256 MB to two semi-spaces, and the rest to the
 * old space. Without both limits, Node sizes its heap by the memory of this machine.
 */
const semiSpaceMb = 12;
const heapMb = 231;

export interface Size {
  readonly validators: number;
  /** The number of watchers that share them. */
  readonly shards: number;
  readonly rounds: number;
  readonly lockStep: boolean;
  /** Validators per chain. */
  readonly perChain: number;
}

const pinned = spawnSync('taskset', ['-V']).status === 0 && availableParallelism() > 1;

export const bundleWatcher = async (): Promise<void> => {
  const banner = {
    js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);",
  };
  const entryPoints = [join(root, 'bench', 'watch', 'watcher.ts')];
  await build({
    entryPoints,
    outfile: bundle,
    bundle: true,
    platform: 'node',
    target: 'node24',
    format: 'esm',
    minify: true,
    sourcemap: true,
    banner,
  });
};

const pin = (child: ChildProcess, core: number): void => {
  if (pinned) {
    execFileSync('taskset', ['-a', '-p', '-c', String(core), String(child.pid)], {
      stdio: 'ignore',
    });
  }
};

interface Measured extends WatcherResult {
  readonly counts: readonly Counted[];
}

interface Job {
  readonly mode: 'watch' | 'lock-step';
  readonly rounds: number;
  /** `index/count`. */
  readonly shard: string;
}

const watchWith = async (
  { mode, rounds, shard }: Job,
  servers: ChildProcess,
  { dynamo }: Ready,
): Promise<Measured> => {
  const env = {
    ...{
      PATH: process.env['PATH'],
      AWS_REGION: 'us-east-1',
      AWS_ACCESS_KEY_ID: 'AKLOCALROOT',
      AWS_SECRET_ACCESS_KEY: 'local',
    },
    ...{
      AWS_ENDPOINT_URL_DYNAMODB: dynamo,
      BATON_TABLE: 'baton',
      BATON_FAILOVERS_PER_HOUR: '5',
      BATON_HOME_REGION: 'us-east-1',
    },
    ...{
      BENCH_MODE: mode,
      BENCH_ROUNDS: String(rounds),
      BENCH_SHARD: shard,
      POWERTOOLS_SERVICE_NAME: 'bench',
    },
  };
  const child = fork(bundle, {
    env,
    execArgv: [
      `--max-semi-space-size=${semiSpaceMb}`,
      `--max-old-space-size=${heapMb}`,
      '--enable-source-maps',
    ],
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  });
  pin(child, 0);
  const counts: Counted[] = [];
  // Queued: after a slow last round, the result comes while the servers still count.
  for await (const event of on(child, 'message', { close: ['close'] })) {
    const [message] = event as [WatcherResult | 'round'];
    if (message !== 'round') return { ...message, counts };
    servers.send('count');
    counts.push(await nextMessage<Counted>(servers, 'a process of the bench'));
  }
  throw new Error('the watcher of the bench ended before it answered');
};

const sum = (values: readonly number[]): number => values.reduce((all, value) => all + value, 0);
const mean = (values: readonly number[]): number => sum(values) / Math.max(1, values.length);
const sumByState = (all: readonly Readonly<Record<string, number>>[]): Record<string, number> => {
  const totals: Record<string, number> = {};
  for (const [state, count] of all.flatMap((counts) => Object.entries(counts))) {
    totals[state] = (totals[state] ?? 0) + count;
  }
  return totals;
};

/**
 * Measures one fleet size in both modes, in sequence and on the same servers. The first round opens
 * the connections and is not counted.
 */
export const measure = async ({
  validators,
  shards,
  rounds,
  lockStep,
  perChain,
}: Size): Promise<Row> => {
  const servers = fork(join(import.meta.dirname, 'servers.ts'), {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
  try {
    pin(servers, 1);
    const fleetOptions: FleetOptions = { validators, perChain, failingEach: 100 };
    servers.send(fleetOptions);
    const ready = await nextMessage<Ready>(servers, 'a process of the bench');
    // The watchers run in sequence, because each has its own core when deployed.
    const watchers: Measured[] = [];
    for (let index = 0; index < shards; index += 1) {
      watchers.push(
        await watchWith({ mode: 'watch', rounds, shard: `${index}/${shards}` }, servers, ready),
      );
    }
    const baseline = lockStep
      ? await watchWith(
          { mode: 'lock-step', rounds: Math.min(rounds, 3), shard: '0/1' },
          servers,
          ready,
        )
      : null;
    const rate = ({ counts }: Measured, select: (counted: Counted) => number): number =>
      mean(counts.slice(1).map(select));
    const slowest = Array.from({ length: rounds - 1 }, (_, index) =>
      Math.max(...watchers.map(({ roundsMs }) => roundsMs[index + 1] ?? 0)),
    );
    return {
      ...{
        validators,
        shards,
        roundMs: getRange(slowest) ?? { min: 0, median: 0, max: 0 },
        peakRssMb: Math.max(...watchers.map((watcher) => watcher.peakRssMb)),
      },
      ...{
        sharedMs: Math.max(...watchers.map((watcher) => watcher.sharedMs)),
        looked: Math.max(...watchers.map((watcher) => watcher.looked)),
      },
      requests: sum(watchers.map((watcher) => rate(watcher, ({ requests }) => requests))),
      connections: sum(watchers.map((watcher) => rate(watcher, ({ connections }) => connections))),
      lockStepMs: baseline && (getRange(baseline.roundsMs.slice(1))?.median ?? null),
      lockStepRequests: baseline && rate(baseline, ({ requests }) => requests),
      states: sumByState(watchers.map((watcher) => watcher.states)),
    };
  } finally {
    servers.disconnect();
    await once(servers, 'exit');
  }
};

const limits = { validators: 1_000, roundMs: 5_000, peakRssMb: 256 };

interface Options {
  readonly quick: boolean;
  readonly write: boolean;
  readonly perChain: number;
}

/** The figures, and whether they are within the limits. */
type Result = { readonly held: boolean } & Record<string, unknown>;

const describeRun = (pinning: string): string => {
  const command = [
    'npm run bench:watch',
    ...(process.argv.length > 2 ? ['--', ...process.argv.slice(2)] : []),
  ].join(' ');
  const machine = `${availableParallelism()} × ${cpus()[0]?.model ?? 'CPU'}, ${pinning}`;
  return `${command}, Node ${process.versions.node}, ${machine}`;
};

const print = (line: string): boolean => process.stdout.write(`${line}\n`);

const benchFunction = async ({ quick, write, perChain }: Options): Promise<Result> => {
  await bundleWatcher();
  const rounds = quick ? 3 : 6;
  const shared = perChain > 1;
  const sizes: Size[] = [1, 100, 1_000].map((validators) => ({
    validators,
    shards: 1,
    rounds,
    lockStep: shared,
    perChain,
  }));
  // With one chain per validator, more validators would need more servers than fit beside the
  // watcher.
  if (!quick && shared) {
    sizes.push({ validators: 10_000, shards: 10, rounds: 3, lockStep: false, perChain });
  }
  const rows: Row[] = [];
  for (const size of sizes) {
    const row = await measure(size);
    rows.push(row);
    print(JSON.stringify(row));
  }
  print(formatTable(rows));
  const caption = describeRun(pinned ? 'one core each' : 'not pinned');
  if (write) {
    writeSection('watch', formatSection(rows, { caption, heapMb, perChain }));
    writePlot('watch', plot(rows, caption));
  }
  const thousand = rows.find(({ validators }) => validators === limits.validators);
  const held =
    thousand !== undefined &&
    thousand.roundMs.median <= limits.roundMs &&
    thousand.peakRssMb <= limits.peakRssMb;
  return { held, limits, growth: slopes(rows), rows };
};

const commandPinning =
  availableParallelism() > 1 ? 'not pinned' : 'shared with the simulated chains';

const benchCommand = async ({ quick, write }: Options): Promise<Result> => {
  const rows: CommandRow[] = [];
  for (const size of listCommandCases(quick)) {
    rows.push(await measureCommand(size));
    print(JSON.stringify(rows.at(-1)));
  }
  const exceeded = listExceededLimits(rows);
  print([formatCommandTable(rows), ...exceeded].join('\n'));
  if (write) writeSection('watch-command', formatCommandSection(rows, describeRun(commandPinning)));
  return { held: exceeded.length === 0, exceeded, rows };
};

const benchFastChain = async ({ write }: Options): Promise<Result> => {
  const rows = [await measureFastChain(400), await measureFastChain(600)];
  const section = formatFastChainSection(rows, describeRun(commandPinning));
  print(section);
  if (write) writeSection('watch-fast', section);
  return { held: rows.every(meetsTargets), rows };
};

if (import.meta.main) {
  const { values } = parseArgs({
    options: {
      quick: { type: 'boolean', default: false },
      write: { type: 'boolean', default: false },
      only: { type: 'string' },
      'per-chain': { type: 'string', default: '100' },
    },
  });
  const { only } = values;
  if (only !== undefined && !['function', 'command', 'fast', 'load'].includes(only)) {
    throw new Error(`--only is "${only}": expected function, command, fast or load`);
  }
  const options = { ...values, perChain: Number(values['per-chain']) };
  const isSelected = (part: string): boolean => only === undefined || only === part;
  const lambda = isSelected('function') ? await benchFunction(options) : undefined;
  const command = isSelected('command') ? await benchCommand(options) : undefined;
  const fast = isSelected('fast') ? await benchFastChain(options) : undefined;
  const load = isSelected('load') ? await benchLoad(options) : undefined;
  const held = [lambda, command, fast, load].every((part) => part?.held !== false);
  print(JSON.stringify({ bench: 'watch', ...lambda, command, fast, load, held }));
  if (!held) process.exitCode = 1;
}
