import { readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { elapsedMs } from '../../../core/safety/time.ts';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { meetings, type Meeting } from './meetings.ts';
import { pageFile, pageWith, tableOf } from './table.ts';

/**
 * `npm run clients [-- --only CHAIN,… --quick --record --write --slot-seconds N]`: builds the
 * real clients, runs Baton against them, and prints the table of docs/clients.md.
 */

const { values } = parseArgs({
  options: {
    only: { type: 'string' },
    quick: { type: 'boolean', default: false },
    record: { type: 'boolean', default: false },
    'slot-seconds': { type: 'string', default: '2' },
    write: { type: 'boolean', default: false },
  },
});
const say = (line: string): void => void process.stderr.write(`${line}\n`);
const options = {
  say,
  quick: values.quick,
  record: values.record,
  slotSeconds: values['slot-seconds'],
};

const refuse = (why: string): never => {
  say(why);
  process.exit(2);
};

const offered = meetings.filter(({ isQuick }) => isQuick === true || !values.quick);
const known = [...new Set(offered.map(({ chain }) => chain))];
const only = values.only?.split(',');
if (only?.some((chain) => !known.includes(chain))) {
  refuse(`--only is ${values.only}: expected some of ${known.join(',')}`);
}
if (!/^([2-9]|1[0-2])$/.test(options.slotSeconds)) {
  refuse(`--slot-seconds is ${options.slotSeconds}: expected a whole number from 2 to 12`);
}
if (values.quick && values.write) refuse('--write needs whole runs: leave out --quick');

const chosen = offered.filter(({ chain }) => only?.includes(chain) ?? true);
const results = new Map(chosen.map((one) => [one, 'not run']));
const nameOf = ({ client, version }: Meeting): string => `${client} ${version}`;
const unbuilt = only === undefined ? chosen.filter((one) => one.isBuilt?.() === false) : [];
for (const one of unbuilt) {
  say(`${nameOf(one)} takes long to build. Next: npm run clients -- --only ${one.chain}`);
}

const fail = (meeting: Meeting, lines: readonly string[]): void => {
  for (const line of lines) say(`${nameOf(meeting)} ${line}`);
  results.set(meeting, 'failed');
  process.exitCode = 1;
};

/** Takes two at a time, and goes on after one that fails. */
const inPairs = async (list: readonly Meeting[], work: (one: Meeting) => Promise<unknown>) => {
  const queue = list.values();
  const lane = async (): Promise<void> => {
    for (const one of queue) {
      await work(one).catch((error: Error) => fail(one, [`failed: ${error.message.slice(-600)}`]));
    }
  };
  await Promise.all([lane(), lane()]);
};

const meet = async (meeting: Meeting): Promise<void> => {
  const startedMs = clock.monotonicMs();
  const checks = await meeting.run(options);
  const failed = checks.filter((line) => !line.startsWith('ok '));
  if (failed.length > 0) fail(meeting, failed);
  else results.set(meeting, 'passed');
  const seconds = Math.round(elapsedMs(startedMs, clock.monotonicMs()) / 1_000);
  say(`${nameOf(meeting)}: ${results.get(meeting)}, ${checks.length} checks, ${seconds} s`);
};

// The longest goes first. All is built before anything runs: Ethereum misses slots beside a compiler.
const wanted = chosen
  .filter((one) => !unbuilt.includes(one))
  .toSorted((a, b) => Number(b.chain === 'ethereum') - Number(a.chain === 'ethereum'));
await inPairs(wanted, async (one) => one.build?.(options));
const built = wanted.filter((one) => results.get(one) !== 'failed');
await inPairs(
  built.filter(({ runsAlone }) => !runsAlone),
  meet,
);
for (const one of built.filter(({ runsAlone }) => runsAlone)) await inPairs([one], meet);

process.stdout.write(tableOf(results));
if (values.quick) say('--quick has run whole nodes of the last version only.');
if (values.write) {
  for (const one of unbuilt) results.delete(one);
  writeFileSync(pageFile, pageWith(readFileSync(pageFile, 'utf8'), meetings, results));
}
