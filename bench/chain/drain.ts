import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { systemClock } from '../../adapters/os/clock.ts';
import { exitCodes } from '../../cli/io/exit-codes.ts';
import { cometbftBinary } from '../../local/testnet/binary.ts';
import { describeMachine, writeSection } from '../page.ts';
import { measureDrain, type DrainSample } from './drain-run.ts';

/**
 * Drains a machine with three validators of a real CometBFT chain, and counts the blocks that they
 * miss.
 *
 * `npm run bench:drain-chain` prints a table and then one line of JSON. It exits with 3 if the chain
 * has evidence of a double signature, and with 1 if a block was missed or the control saw no miss.
 * `--commit-ms` lists the chain's pauses after a block, and `-n` sets the runs for each.
 */

const { values } = parseArgs({
  options: {
    runs: { type: 'string', short: 'n', default: '1' },
    // The defaults of the Cosmos SDK and of CometBFT.
    'commit-ms': { type: 'string', default: '5000,1000' },
    keep: { type: 'boolean' },
    write: { type: 'boolean' },
  },
});
const runs = Number(values.runs);
const pauses = values['commit-ms'].split(',').map(Number);
if (![runs, ...pauses].every((value) => Number.isSafeInteger(value) && value > 0)) {
  throw new Error('-n and --commit-ms take whole numbers above 0');
}

const log = (line: string): void => {
  process.stderr.write(`${line}\n`);
};

const runOnce = async (commitMs: number): Promise<DrainSample> => {
  const dir = mkdtempSync(join(tmpdir(), 'baton-'));
  try {
    return await measureDrain({ dir, clock: systemClock, commitMs, log });
  } finally {
    if (values.keep === true) log(`The logs are in ${dir}.`);
    else rmSync(dir, { recursive: true, force: true, maxRetries: 3 });
  }
};

const samples: DrainSample[] = [];
for (const commitMs of pauses) {
  for (let run = 0; run < runs; run += 1) samples.push(await runOnce(commitMs));
}

const formatSeconds = (ms: number): string => (ms / 1_000).toFixed(1);
const formatRow = (cells: readonly (string | number)[]): string => `| ${cells.join(' | ')} |`;
const header = [
  '`timeout_commit`, s',
  'block time, s',
  'approval → safe to reboot, s',
  'blocks counted',
  'missed by each',
  'extra rounds',
  'evidence',
  'control: missed by each',
];
const table = [
  header,
  header.map(() => '---'),
  ...samples.map(({ commitMs, drainMs, drain, evidence, control }) => [
    formatSeconds(commitMs),
    formatSeconds(drain.blockMs),
    formatSeconds(drainMs),
    drain.blocks,
    drain.missed.map((heights) => heights.length).join(', '),
    drain.extraRounds,
    evidence,
    `${control.missed.map((heights) => heights.length).join(', ')} of ${control.blocks}`,
  ]),
]
  .map(formatRow)
  .join('\n');

const isSignedTwice = samples.some(({ evidence }) => evidence > 0);
const ok = samples.every(
  ({ drain, control }) =>
    drain.missed.every((heights) => heights.length === 0) &&
    control.missed.every((heights) => heights.length > 0),
);
if (values.write === true && !isSignedTwice) {
  const version = execFileSync(await cometbftBinary(log), ['version'], { encoding: 'utf8' }).trim();
  const command = ['npm run bench:drain-chain --', ...process.argv.slice(2)].join(' ');
  const machine = describeMachine();
  const caption = `${command}, Node ${process.versions.node}, CometBFT ${version}, ${machine}`;
  writeSection('drain-chain', `${table}\n\n*${caption}*`);
}
process.stdout.write(`${table}\n${JSON.stringify({ ok, samples })}\n`);
if (isSignedTwice) process.exitCode = exitCodes.signedTwice;
else if (!ok) process.exitCode = exitCodes.unexpected;
