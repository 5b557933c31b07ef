import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { exitCodes } from '../../cli/io/exit-codes.ts';
import { selectDrivers } from '../../test/safety/sim/drivers/models.ts';
import { writeSection } from '../page.ts';
import { catalogue, selectEvents } from './catalogue.ts';
import { measureDrivers, selectJobs } from './drivers.ts';
import { measureLifeCycles } from './life-cycle.ts';
import { measure } from './measure.ts';
import { measureRented, rentedEvents } from './rented.ts';
import {
  buildSummary,
  formatRow,
  formatSection,
  formatTargets,
  rowHeader,
  type Measurement,
  type Row,
  type Setup,
} from './report.ts';

const usage = `Measures the seconds without a signature, with Baton and without it, in the simulator.

  --driver NAMES   measure other chains than CometBFT, on one thread: all, or names with commas
  --rented         measure rented servers, with each provider's switch and with none, on one thread
  --life-cycle     measure a hand-over, a move and two failovers on each chain
  --only PATTERNS  events by id, separated by commas; * matches any text
  --quick          only a few important events
  --list           print the ids, and run nothing
  --log            also print the log of each run
  --seed N         the first seed (default 1)
  -n, --runs N     how many seeds each event gets (default 1)
  --jobs N         how many threads to use (default: one for each core)
  --write          update docs/contributing/benchmarks.md; needs the whole catalogue

Exits with 3 on a double signature or another safety violation, and with 1 if Baton is more than
10 s worse than no Baton in an event for which the catalogue gives no reason, or if the reason for a
single fault no longer applies.
`;

interface Job {
  readonly id: string;
  readonly seed: number;
}

interface Work {
  readonly jobs: readonly Job[];
  readonly printsLogs: boolean;
  /** The index of the next job, shared by all threads. */
  readonly next: Int32Array;
}

const measureRow = async ({ id, seed }: Job, printsLogs: boolean): Promise<Row> => {
  const event = catalogue.find((candidate) => candidate.id === id);
  if (!event) throw new Error(`there is no event ${id}`);
  const run = async (setup: Setup): Promise<Measurement> => {
    const { measurement, log } = await measure(event, setup, seed);
    if (printsLogs) process.stdout.write(`== ${id}, ${setup}, seed ${seed}\n${log.join('\n')}\n\n`);
    // A run never yields to the event loop, which frees what its promises left behind.
    await new Promise(setImmediate);
    return measurement;
  };
  const { begin: _begin, ...fields } = event;
  return {
    ...fields,
    seed,
    plain: await run('plain'),
    auto: await run('auto'),
    approve: await run('approve'),
  };
};

type OnRow = (index: number, row: Row) => void;

const work = async ({ jobs, printsLogs, next }: Work, onRow: OnRow): Promise<void> => {
  for (;;) {
    const index = Atomics.add(next, 0, 1);
    const job = jobs[index];
    if (!job) return;
    onRow(index, await measureRow(job, printsLogs));
  }
};

const workInThread = (shared: Work, onRow: OnRow): Promise<unknown> =>
  new Promise((resolve, reject) => {
    new Worker(new URL(import.meta.url), { workerData: shared })
      .on('message', ({ index, row }: { index: number; row: Row }) => onRow(index, row))
      .once('exit', resolve)
      .once('error', reject);
  });

/** Prints each row as soon as all earlier ones are done. */
const runJobs = async (jobs: Job[], threads: number, printsLogs: boolean): Promise<Row[]> => {
  const shared: Work = { jobs, printsLogs, next: new Int32Array(new SharedArrayBuffer(4)) };
  const rows: Row[] = [];
  let printed = 0;
  const onRow: OnRow = (index, done) => {
    rows[index] = done;
    for (let row = rows[printed]; row; row = rows[printed]) {
      process.stdout.write(`${formatRow(row)}\n`);
      printed += 1;
    }
  };
  process.stdout.write(`${rowHeader}\n`);
  const others = Array.from({ length: threads - 1 }, () => workInThread(shared, onRow));
  await Promise.all([work(shared, onRow), ...others]);
  return rows;
};

const parseCount = (option: string, text: string): number => {
  const count = Number(text);
  if (Number.isSafeInteger(count) && count > 0) return count;
  throw new Error(`${option} ${text}: give a whole number above 0.`);
};

const parseOptions = () => {
  const { values } = parseArgs({
    options: {
      driver: { type: 'string' },
      rented: { type: 'boolean', default: false },
      'life-cycle': { type: 'boolean', default: false },
      only: { type: 'string', default: '*' },
      quick: { type: 'boolean', default: false },
      list: { type: 'boolean', default: false },
      log: { type: 'boolean', default: false },
      seed: { type: 'string', default: '1' },
      runs: { type: 'string', short: 'n', default: '1' },
      jobs: { type: 'string', default: String(availableParallelism()) },
      write: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  const common = {
    ...values,
    seed: parseCount('--seed', values.seed),
    runs: parseCount('--runs', values.runs),
    jobs: parseCount('--jobs', values.jobs),
  };
  const isNarrowed =
    values.rented || values.quick || values.driver !== undefined || values.only !== '*';
  if (values['life-cycle'] && (isNarrowed || values.list || values.log)) {
    throw new Error('--life-cycle takes only --seed, --runs and --write.');
  }
  if (values.rented) {
    if (values.quick || values.driver !== undefined)
      throw new Error('--rented has no --quick or --driver. Select events with --only.');
    if (values.write && values.only !== '*')
      throw new Error('--write needs the whole table. Leave out --only.');
    return {
      ...common,
      driverJobs: null,
      events: selectEvents(values.only === '*' ? rentedEvents : values.only),
    };
  }
  if (values.driver !== undefined) {
    if (values.quick) throw new Error('--driver has no --quick. Select events with --only.');
    if (values.write && (values.driver !== 'all' || values.only !== '*')) {
      throw new Error('--write needs the whole table. Use --driver all, and leave out --only.');
    }
    // CometBFT has the main table.
    const drivers = selectDrivers(values.driver).filter(
      (name) => name !== 'cometbft' || values.driver !== 'all',
    );
    const driverJobs = selectJobs(drivers, values.only);
    return { ...common, driverJobs, events: [...new Set(driverJobs.map(({ event }) => event))] };
  }
  const events = selectEvents(values.only).filter(({ quick }) => !values.quick || quick === true);
  if (events.length === 0) throw new Error(`--only ${values.only}: --quick has no such event.`);
  if (values.write && events.length < catalogue.length) {
    throw new Error('--write needs the whole catalogue. Leave out --only and --quick.');
  }
  return { ...common, driverJobs: null, events };
};

const runBenchmark = async (options: ReturnType<typeof parseOptions>): Promise<number> => {
  const { events, seed, runs, quick, log } = options;
  const command = ['npm run bench:uptime --', ...process.argv.slice(2)].join(' ');
  const caption = `${command}. The clock is virtual, so the figures do not depend on the machine.`;
  if (options['life-cycle']) return measureLifeCycles({ ...options, caption });
  if (options.driverJobs) return measureDrivers(options.driverJobs, { ...options, caption });
  if (options.rented) return measureRented(options.events, { ...options, caption });
  const jobs = events.flatMap(({ id }) =>
    Array.from({ length: runs }, (_, index) => ({ id, seed: seed + index })),
  );
  const rows = await runJobs(jobs, log ? 1 : Math.min(options.jobs, jobs.length), log);
  const summary = buildSummary(rows);
  const isUnsafe = summary.doubleSignatures + summary.violations > 0;
  if (options.write && !isUnsafe) writeSection('uptime', formatSection(rows, caption));
  const cpuSeconds = Math.round(process.cpuUsage().user / 1e6);
  const json = JSON.stringify({ quick, ...summary, cpuSeconds });
  process.stdout.write(`\n${formatTargets(summary)}\n${json}\n`);
  if (isUnsafe) return exitCodes.signedTwice;
  return summary.unexplained.length + summary.outdatedReasons.length > 0
    ? exitCodes.unexpected
    : exitCodes.done;
};

const main = async (): Promise<number> => {
  let options: ReturnType<typeof parseOptions>;
  try {
    options = parseOptions();
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n`);
    return exitCodes.badInput;
  }
  if (options.help) process.stdout.write(usage);
  else if (options.list) {
    for (const { id, title } of options.events) process.stdout.write(`${id.padEnd(48)}${title}\n`);
  } else return runBenchmark(options);
  return exitCodes.done;
};

if (isMainThread) process.exitCode = await main();
else await work(workerData as Work, (index, row) => parentPort?.postMessage({ index, row }));
