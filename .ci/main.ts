import { availableParallelism } from 'node:os';
import { systemClock } from '../adapters/os/clock.ts';
import { Tree } from './inputs.ts';
import { installStages, isCache } from './install.ts';
import { allParts, defaultParts, fullParts, requestParts, type CiPart } from './parts.ts';
import { isClientPart, readRecord } from './record.ts';
import { getState, recordResult } from './results.ts';
import { formatTime, runParts, summarize, type JobGroup } from './runner.ts';

const usage = `Usage: .ci/run [--resume] [--full] [PART...]

Without arguments it runs the default parts. Each part installs what it needs.

  --full     the default parts, then the longer ones
  --resume   leave out the parts that have passed on their present inputs
  --list     list the parts, with their state and their last duration
  --install  only install and build what the selected parts need
  --matrix   print the names of the selected parts as JSON, and run nothing

It exits with 1 after a failure, or with 4 if only the liveness of new seeds has failed.`;

const flags = ['--full', '--resume', '--list', '--install', '--matrix', '--help'];
const onlyLivenessFailed = 4;
const print = (text: string): void => void process.stdout.write(`${text}\n`);

const listParts = (title: string, parts: readonly CiPart[], tree: Tree): string => {
  const record = readRecord(process.cwd());
  const rows = parts.map((part) => {
    const entry = record.get(part.name);
    return { ...part, state: getState(part, tree, entry), seconds: entry?.seconds };
  });
  const width = Math.max(...parts.map(({ name }) => name.length));
  const lines = rows.map(({ name, state, seconds, description }) => {
    const time = seconds === undefined ? '' : formatTime(seconds * 1_000);
    return `  ${name.padEnd(width)}  ${state.padEnd(7)} ${time.padStart(6)}  ${description}`;
  });
  const current = rows.filter(({ state }) => state === 'current');
  return [`${title} (${current.length} of ${rows.length} current):`, ...lines].join('\n');
};

const selectParts = (args: readonly string[]): readonly CiPart[] => {
  const selected = allParts.filter(
    (part) => args.includes(part.name) || (args.includes('--full') && !requestParts.includes(part)),
  );
  return selected.length === 0 ? defaultParts : selected;
};

const selectStale = (parts: readonly CiPart[], tree: Tree): CiPart[] => {
  const record = readRecord(process.cwd());
  return parts.filter((part) => getState(part, tree, record.get(part.name)) !== 'current');
};

const run = async (
  parts: readonly CiPart[],
  tree: Tree,
  { onlyInstalls }: { readonly onlyInstalls: boolean },
): Promise<number> => {
  const npmMs = Number(process.env['BATON_CI_NPM_SECONDS'] ?? 0) * 1_000;
  const startMs = systemClock.monotonicMs() - npmMs;
  const interrupt = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => interrupt.abort());
  const options = {
    cores: Math.max(2, availableParallelism()),
    logFolder: '.cache/ci',
    timeoutSeconds: parts.every((part) => defaultParts.includes(part)) ? 30 * 60 : 6 * 3_600,
    signal: interrupt.signal,
    print,
  };

  const [programs = [], caches = []] = installStages(parts.flatMap(({ needs }) => needs));
  const packages = await runParts([{ name: 'build', jobs: programs }], options);
  // The caches are mostly downloads, and the first parts need none of them.
  const caching = runParts([{ name: 'install', jobs: caches }], options);
  if (onlyInstalls)
    return [...packages, ...(await caching)].some(({ failed }) => failed > 0) ? 1 : 0;
  const toGroup = (part: CiPart): JobGroup => ({
    ...part,
    ...(part.needs.some(isCache) && { ready: caching }),
    onResult: (jobs) => {
      const reason = recordResult(part, jobs, tree);
      if (reason !== null) print(`-- ${part.name} is not recorded, because ${reason}`);
    },
  });
  const results = await runParts(parts.map(toGroup), options);
  if (parts.some(({ name }) => isClientPart(name))) {
    print('To bring the record into the tables of tested clients: npm run schema');
  }
  // An installation can fail the run, but is no test.
  const installed = [...packages, ...(await caching)].map((job) => ({ ...job, passed: 0 }));
  const finished = [...installed, ...results];
  if (interrupt.signal.aborted) {
    process.stderr.write('Interrupted.\n');
    return 130;
  }
  const { ok, lines } = summarize(finished, {
    npmMs,
    totalMs: systemClock.monotonicMs() - startMs,
  });
  print(lines.join('\n'));
  if (ok) return 0;
  const errors = new Set(finished.flatMap((job) => job.errors));
  return errors.size === 1 && errors.has('liveness failed') ? onlyLivenessFailed : 1;
};

const main = async (args: readonly string[]): Promise<number> => {
  const names = allParts.map(({ name }) => name);
  const unknown = args.find((arg) => ![...names, ...flags].includes(arg));
  if (unknown !== undefined) {
    const kind = unknown.startsWith('-') ? 'option' : 'part';
    process.stderr.write(`Unknown ${kind} "${unknown}". The parts are: ${names.join(', ')}.\n`);
    process.stderr.write('next: .ci/run --help\n');
    return 2;
  }
  if (args.includes('--help')) {
    print(usage);
    return 0;
  }
  const tree = new Tree(process.cwd());
  if (args.includes('--list')) {
    print(listParts('Default', defaultParts, tree));
    print(listParts('With --full', fullParts, tree));
    print(listParts('Only by name', requestParts, tree));
    return 0;
  }
  const selected = selectParts(args);
  const parts = args.includes('--resume') ? selectStale(selected, tree) : selected;
  if (args.includes('--matrix')) {
    print(JSON.stringify(parts.map(({ name }) => name)));
    return 0;
  }
  const current = selected.filter((part) => !parts.includes(part)).map(({ name }) => name);
  if (current.length > 0) print(`Left out, because they are current: ${current.join(', ')}`);
  return parts.length === 0 ? 0 : run(parts, tree, { onlyInstalls: args.includes('--install') });
};

process.exitCode = await main(process.argv.slice(2));
