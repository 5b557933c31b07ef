import { execFileSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import { exitCodes } from '../../cli/io/exit-codes.ts';
import { elapsedMs } from '../../core/safety/time.ts';
import { cometbftBinary } from '../../local/testnet/binary.ts';
import { systemClock } from '../../adapters/os/clock.ts';
import { describeMachine, writeSection } from '../page.ts';
import { buildSummary, formatSection, buildRows, formatTable, type Sample } from './report.ts';
import { measureDrill, activeActive, restart } from './ways.ts';

/**
 * Measures the blocks that a validator misses on a real CometBFT chain when it is moved or its node
 * is killed, compared with restarting a node that has a key file.
 *
 * `npm run bench:chain` prints a table and then one line of JSON. It exits with 3 if a duty was
 * signed twice, and with 1 if a run did not end as expected. `-n` sets the number of runs and
 * `--only` selects ways. `--quick` runs once and skips active-active.
 */

const clock = systemClock;
const startedMs = clock.monotonicMs();
const log = (line: string): void => {
  process.stderr.write(
    `${(elapsedMs(startedMs, clock.monotonicMs()) / 1_000).toFixed(1).padStart(6)}  ${line}\n`,
  );
};

const { values } = parseArgs({
  options: {
    runs: { type: 'string', short: 'n', default: '3' },
    quick: { type: 'boolean' },
    only: { type: 'string' },
    write: { type: 'boolean' },
  },
});
const quick = values.quick === true;
const runs = quick ? 1 : Number(values.runs);
if (!Number.isSafeInteger(runs) || runs < 1) {
  throw new Error(`-n ${values.runs}: give a whole number above 0`);
}

const samples: Sample[] = [];
const recordSample = (sample: Sample): void => {
  samples.push(sample);
  log(JSON.stringify(sample));
};
const runners: Readonly<Record<Sample['way'], (turn: number) => Promise<Sample>>> = {
  restart: () => restart(clock, log),
  switchover: () => measureDrill(clock, log, 'switchover'),
  defaults: () => measureDrill(clock, log, 'defaults'),
  crash: () => measureDrill(clock, log, 'crash'),
  gate: (turn) => activeActive(clock, log, turn),
};
const names = Object.keys(runners);
const only = values.only?.split(',') ?? names.filter((name) => !quick || name !== 'gate');
if (only.some((name) => !names.includes(name))) {
  throw new Error(`--only ${values.only}: give some of ${names.join(',')}`);
}
// Interleave the runs, so that background load affects all ways equally.
for (let turn = 0; turn < runs; turn += 1) {
  for (const [name, run] of Object.entries(runners))
    if (only.includes(name)) recordSample(await run(turn));
}

const rows = buildRows(samples);
const doubleSigned = samples.some(({ signedTwice }) => signedTwice > 0);
const command = [
  'npm run bench:chain',
  ...(process.argv.length > 2 ? ['--', ...process.argv.slice(2)] : []),
].join(' ');
// Includes the load average, because times and missed blocks grow with it.
const machine = describeMachine();
const version = execFileSync(await cometbftBinary(log), ['version'], { encoding: 'utf8' }).trim();
const caption = `${command}, Node ${process.versions.node}, CometBFT ${version}, ${machine}`;
if (values.write === true && !doubleSigned) writeSection('chain', formatSection(rows, caption));
process.stdout.write(
  `${formatTable(rows)}\n${JSON.stringify({ quick, ...buildSummary(samples) })}\n`,
);
process.exitCode = doubleSigned ? exitCodes.signedTwice : exitCodes.done;
