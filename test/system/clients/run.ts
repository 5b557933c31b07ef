import { parseArgs } from 'node:util';
import { elapsedMs } from '../../../core/safety/time.ts';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { clientTests, type ClientTest } from './client-tests.ts';
import { formatName, formatTable } from './table.ts';

/**
 * `npm run clients [-- --only CHAIN,… --quick --record --slot-seconds N]`: builds the
 * real clients, runs Baton against them, and prints the table of docs/reference/clients.md.
 */

const { values } = parseArgs({
  options: {
    only: { type: 'string' },
    quick: { type: 'boolean', default: false },
    record: { type: 'boolean', default: false },
    'slot-seconds': { type: 'string', default: '2' },
  },
});
const log = (line: string): void => void process.stderr.write(`${line}\n`);
const options = {
  say: log,
  quick: values.quick,
  record: values.record,
  slotSeconds: values['slot-seconds'],
};

const refuse = (reason: string): never => {
  log(reason);
  process.exit(2);
};

const offered = clientTests.filter(({ isQuick }) => isQuick === true || !values.quick);
const known = [...new Set(offered.map(({ chain }) => chain))];
const only = values.only?.split(',');
if (only?.some((chain) => !known.includes(chain))) {
  refuse(`--only is ${values.only}: expected some of ${known.join(',')}`);
}
if (!/^([2-9]|1[0-2])$/.test(options.slotSeconds)) {
  refuse(`--slot-seconds is ${options.slotSeconds}: expected a whole number from 2 to 12`);
}

const chosen = offered.filter(({ chain }) => only?.includes(chain) ?? true);
const results = new Map(chosen.map((clientTest) => [clientTest, 'not run']));
const unbuilt =
  only === undefined ? chosen.filter((clientTest) => clientTest.isBuilt?.() === false) : [];
for (const clientTest of unbuilt) {
  log(
    `${formatName(clientTest)} takes long to build. Next: npm run clients -- --only ${clientTest.chain}`,
  );
}

const fail = (clientTest: ClientTest, lines: readonly string[]): void => {
  for (const line of lines) log(`${formatName(clientTest)} ${line}`);
  results.set(clientTest, 'failed');
  process.exitCode = 1;
};

/** Runs two at a time, and continues after a failure. */
const inPairs = async (
  list: readonly ClientTest[],
  work: (clientTest: ClientTest) => Promise<unknown>,
) => {
  const queue = list.values();
  const lane = async (): Promise<void> => {
    for (const clientTest of queue) {
      await work(clientTest).catch((error: Error) =>
        fail(clientTest, [`failed: ${error.message.slice(-600)}`]),
      );
    }
  };
  await Promise.all([lane(), lane()]);
};

const runClientTest = async (clientTest: ClientTest): Promise<void> => {
  const startedMs = clock.monotonicMs();
  const checks = await clientTest.run(options);
  const failed = checks.filter((line) => !line.startsWith('ok '));
  if (failed.length > 0) fail(clientTest, failed);
  else results.set(clientTest, 'passed');
  const seconds = Math.round(elapsedMs(startedMs, clock.monotonicMs()) / 1_000);
  log(
    `${formatName(clientTest)}: ${results.get(clientTest)}, ${checks.length} checks, ${seconds} s`,
  );
};

// The longest goes first. Everything is built before anything runs, because Ethereum misses slots
// while a compiler is running.
const selected = chosen
  .filter((clientTest) => !unbuilt.includes(clientTest))
  .toSorted((a, b) => Number(b.chain === 'ethereum') - Number(a.chain === 'ethereum'));
await inPairs(selected, async (clientTest) => clientTest.build?.(options));
const built = selected.filter((clientTest) => results.get(clientTest) !== 'failed');
await inPairs(
  built.filter(({ runsAlone }) => !runsAlone),
  runClientTest,
);
for (const clientTest of built.filter(({ runsAlone }) => runsAlone))
  await inPairs([clientTest], runClientTest);

process.stdout.write(formatTable(results));
if (values.quick) log('--quick has run whole nodes of the last version only.');
for (const [clientTest, result] of results) {
  if (result !== 'passed' || clientTest.standIn) continue;
  process.stdout.write(`Real client: ${formatName(clientTest)}\n`);
}
