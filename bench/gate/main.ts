import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, cpus } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { durationMs, type DurationMs } from '../../core/safety/time.ts';
import { systemClock } from '../../adapters/os/clock.ts';
import { dynamoMs } from '../failover/profile.ts';
import { getRange, type Range } from '../figures.ts';
import { writeSection, writePlot } from '../page.ts';
import { assumedArbiter, tableArbiter, type BenchArbiter } from './arbiters.ts';
import { measureRate, type Round } from './rate.ts';
import {
  formatSection,
  plot,
  formatTable,
  togetherTable,
  ways,
  type Way,
  type Row,
} from './report.ts';
import {
  chains,
  listOpenRequests,
  createSigners,
  type ChainName,
  type Signers,
} from './signers.ts';
import { measureTogether, type Together } from './concurrent.ts';

/**
 * Measures signatures per second and signing latency in custody `gate` (active-active), compared
 * with custody `release` in the same run. It uses the guard's signers with their records on disk,
 * for 1, 100 and 1,000 keys.
 *
 * The arbiter runs once on the local table, and once in memory with each response delayed by
 * `--latency-ms` (by default from bench/failover/profile.json).
 *
 * `npm run bench:gate` prints the figures and then one line of JSON. `--quick` skips 1,000 keys and
 * runs each case for a second.
 */

const clock = systemClock;
const root = join(import.meta.dirname, '..', '..');

interface Cell {
  readonly chain: ChainName;
  readonly keys: number;
  readonly folder: string;
  readonly rounds: number;
  readonly lengthMs: DurationMs;
  readonly latencyMs: DurationMs;
}

interface Contender {
  readonly way: Way;
  readonly signers: Signers;
  readonly arbiter: BenchArbiter | null;
  readonly idle: number[];
  readonly rounds: Round[];
  writes: number;
}

const createContender = async (
  way: Way,
  { chain, keys, folder, latencyMs }: Cell,
): Promise<Contender> => {
  const arbiters = {
    release: () => null,
    'gate, local table': tableArbiter,
    'gate, assumed latency': () => assumedArbiter(clock, latencyMs),
  };
  const arbiter = await arbiters[way]();
  for (const opening of arbiter === null ? [] : await listOpenRequests[chain](keys)) {
    await arbiter?.open(opening);
  }
  const signerFolder = join(folder, `${chain}-${keys}-${ways.indexOf(way)}`);
  const signers = await createSigners[chain]({
    keys,
    folder: signerFolder,
    claim: arbiter?.claim ?? null,
  });
  return {
    way,
    signers,
    arbiter,
    idle: Array.from({ length: keys }, (_, key) => key),
    rounds: [],
    writes: 0,
  };
};

const buildRow = (
  { chain, keys }: Cell,
  { way, rounds, writes }: Contender,
  releasePerSecond: number,
): Row => {
  const range = (select: (round: Round) => number): Range =>
    getRange(rounds.map(select)) ?? { min: 0, median: 0, max: 0 };
  const signatures = rounds.reduce((sum, result) => sum + result.signatures, 0);
  const perSecond = range((result) => result.perSecond);
  const refused: Record<string, number> = {};
  for (const [reason, count] of rounds.flatMap((result) => Object.entries(result.refused))) {
    refused[reason] = (refused[reason] ?? 0) + count;
  }
  return {
    ...{
      chain,
      keys,
      way,
      perSecond,
      p50Ms: range((result) => result.p50Ms),
      p99Ms: range((result) => result.p99Ms),
      signatures,
      refused,
    },
    ...{
      writesPerSignature: writes / Math.max(1, signatures),
      ofRelease: perSecond.median / releasePerSecond,
    },
  };
};

/**
 * Interleaves the three ways. The first round is a warm-up of a quarter of the length, and is not
 * counted.
 */
const measure = async (cell: Cell): Promise<Row[]> => {
  const contenders: Contender[] = [];
  try {
    for (const way of ways) contenders.push(await createContender(way, cell));
    for (let round = 0; round <= cell.rounds; round += 1) {
      for (const contender of contenders) {
        const { signers, arbiter, idle, rounds } = contender;
        await arbiter?.counted();
        const lengthMs = round === 0 ? durationMs(cell.lengthMs / 4) : cell.lengthMs;
        const measured = await measureRate({
          idle,
          lengthMs,
          sign: (key) => signers.sign(key),
          clock,
        });
        if (round === 0) continue;
        rounds.push(measured);
        contender.writes += (await arbiter?.counted())?.writes ?? 0;
      }
    }
    const release =
      getRange(contenders[0]?.rounds.map(({ perSecond }) => perSecond) ?? [])?.median ?? 0;
    return contenders.map((contender) => buildRow(cell, contender, release));
  } finally {
    for (const { signers, arbiter } of contenders) {
      signers.close();
      await arbiter?.close();
    }
  }
};

const formatCaption = (): string => {
  const command = [
    'npm run bench:gate',
    ...(process.argv.length > 2 ? ['--', ...process.argv.slice(2)] : []),
  ].join(' ');
  return `${command}, Node ${process.versions.node}, ${availableParallelism()} × ${cpus()[0]?.model ?? 'CPU'}`;
};

if (import.meta.main) {
  const flag = { type: 'boolean', default: false } as const;
  const number = { type: 'string' } as const;
  const { values } = parseArgs({
    options: { quick: flag, write: flag, seconds: number, rounds: number, 'latency-ms': number },
  });
  const lengthMs = durationMs(Number(values.seconds ?? (values.quick ? 1 : 5)) * 1_000);
  const rounds = Number(values.rounds ?? 3);
  const latencyMs =
    values['latency-ms'] === undefined ? dynamoMs : durationMs(Number(values['latency-ms']));
  const cache = join(root, '.cache', 'bench');
  mkdirSync(cache, { recursive: true });
  // Next to the repository's files, because the temporary folder may be in memory.
  const folder = mkdtempSync(join(cache, 'gate-'));
  const rows: Row[] = [];
  const together: Together[] = [];
  try {
    for (const chain of chains) {
      for (const keys of values.quick ? [1, 100] : [1, 100, 1_000]) {
        rows.push(...(await measure({ chain, keys, folder, rounds, lengthMs, latencyMs })));
      }
    }
    for (const looks of [false, true]) {
      together.push(
        await measureTogether({ looks, folder, lengthMs: durationMs(lengthMs * rounds), clock }),
      );
    }
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  process.stdout.write(`${formatTable(rows)}\n\n${togetherTable(together)}\n`);
  const caption = formatCaption();
  if (values.write) {
    writeSection(
      'gate',
      formatSection({ rows, together, caption, latencyMs, seconds: lengthMs / 1_000, rounds }),
    );
    writePlot('gate', plot(rows, caption));
  }
  process.stdout.write(`${JSON.stringify({ bench: 'gate', latencyMs, rows, together })}\n`);
  // A slow table on a busy host is a valid measurement. Any other refusal is a bug in the benchmark
  // or the signer.
  const isFault = (row: Row): boolean =>
    row.signatures === 0 ||
    Object.keys(row.refused).some((reason) => reason !== 'the arbiter does not answer');
  if (
    rows.some(isFault) ||
    together.some(
      ({ signedByAll, looks, readsPerDuty }) => signedByAll === 0 || looks !== readsPerDuty > 0,
    )
  ) {
    process.exitCode = 1;
  }
}
