import { availableParallelism } from 'node:os';
import { systemClock } from '../adapters/os/clock.ts';
import { installStages, isCache } from './install.ts';
import { defaultParts, fullParts, requestParts, type CiPart } from './parts.ts';
import { openProgress } from './progress.ts';
import { runParts, summarize } from './runner.ts';

const usage = `Usage: .ci/run [--resume] [--full] [PART...]

Without arguments it runs the default parts. Each part installs what it needs.

  --full    the default parts, then all others except the benchmarks
  --resume  leave out the jobs that have passed on exactly these files
  --list    list the parts
  --matrix  print the names of the selected parts as JSON, and run nothing`;

const flags = ['--full', '--resume', '--list', '--matrix', '--help'];
const allParts = [...defaultParts, ...fullParts, ...requestParts];
const print = (text: string): void => void process.stdout.write(`${text}\n`);

const listParts = (parts: readonly CiPart[]): string =>
  parts.map(({ name, description }) => `  ${name.padEnd(14)} ${description}`).join('\n');

const selectParts = (args: readonly string[]): readonly CiPart[] => {
  const selected = allParts.filter(
    (part) => args.includes(part.name) || (args.includes('--full') && !requestParts.includes(part)),
  );
  return selected.length === 0 ? defaultParts : selected;
};

const run = async (parts: readonly CiPart[], resumes: boolean): Promise<number> => {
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

  const [debian = [], caches = []] = installStages(parts.flatMap(({ needs }) => needs));
  const packages = await runParts([{ name: 'install-debian', jobs: debian }], options);
  // The caches are mostly downloads, and the first parts need none of them.
  const caching = runParts([{ name: 'install', jobs: caches }], options);
  const results = await runParts(
    parts.map((part) => (part.needs.some(isCache) ? { ...part, ready: caching } : part)),
    { ...options, progress: openProgress('.cache/ci/passed', { resumes }) },
  );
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
  return ok ? 0 : 1;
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
  if (args.includes('--help')) print(usage);
  else if (args.includes('--list')) {
    print(`Default:\n${listParts(defaultParts)}\nWith --full:\n${listParts(fullParts)}`);
    print(`Only by name:\n${listParts(requestParts)}`);
  } else if (args.includes('--matrix')) {
    print(JSON.stringify(selectParts(args).map(({ name }) => name)));
  } else return run(selectParts(args), args.includes('--resume'));
  return 0;
};

process.exitCode = await main(process.argv.slice(2));
