import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { removeCopies } from '../../safety/planted/copy.ts';
import { removeGroup } from './node.ts';

/**
 * Runs a program in new namespaces, so that everything it starts ends with it.
 * The rig and the failover benchmark start each run this way.
 */

const resultFile = 'result.json';
const logFiles = [
  'amber.journal',
  'birch.journal',
  'cedar.journal',
  'functions.log',
  'lines',
  'notes',
  'story',
  resultFile,
];
const unshareFlags = '--net --mount --pid --ipc --uts --fork --kill-child --mount-proc'.split(' ');
/** Node reaps no orphans, and a machine cannot shut down while one of its processes is a zombie. */
const reaper = ['sh', '-c', '"$@"; exit $?', 'sh'];
const running = new Map<ChildProcess, Promise<unknown>>();
let isInterrupted = false;

export interface IsolatedRun<Result> {
  readonly program: string;
  /** Passed as flags, together with a scratch `--dir` and a control `--group`. */
  readonly flags: Readonly<Record<string, string | number | boolean>>;
  readonly env?: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
  readonly logFolder: string;
  /** The logs of a run with such a result are not kept. */
  readonly isExpected?: (result: Result) => boolean;
}

type Report<Result> = { readonly result: Result } | { readonly failed: string };

const toArgs = (flags: IsolatedRun<never>['flags']): string[] =>
  Object.entries(flags).flatMap(([name, value]) => {
    if (typeof value !== 'boolean') return [`--${name}`, String(value)];
    return value ? [`--${name}`] : [];
  });

const keepLogs = (dir: string, folder: string): void => {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  for (const file of logFiles.filter((name) => existsSync(join(dir, name)))) {
    cpSync(join(dir, file), join(folder, file));
  }
};

/** @throws Error if the program ends without a result. */
export const runIsolated = async <Result>(run: IsolatedRun<Result>): Promise<Result> => {
  if (isInterrupted) throw new Error('interrupted');
  const dir = mkdtempSync(join(tmpdir(), 'baton-rig-'));
  const group = basename(dir);
  const args = [
    ...unshareFlags,
    ...reaper,
    process.execPath,
    run.program,
    ...toArgs({ ...run.flags, dir, group }),
  ];
  const child = spawn('unshare', args, {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, ...run.env },
    timeout: run.timeoutMs,
    killSignal: 'SIGKILL',
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => (output += text));
  }
  const finished = once(child, 'close').then(() => {
    const file = join(dir, resultFile);
    const report = existsSync(file)
      ? (JSON.parse(readFileSync(file, 'utf8')) as Report<Result>)
      : { failed: `the run gave no result: ${output.slice(-2_000)}` };
    if ('failed' in report || !run.isExpected?.(report.result)) keepLogs(dir, run.logFolder);
    rmSync(dir, { recursive: true, force: true });
    removeGroup(group);
    return report;
  });
  running.set(child, finished);
  const report = await finished.finally(() => running.delete(child));
  if ('failed' in report) throw new Error(report.failed);
  return report.result;
};

/** Called by the isolated program: hands its result or its error to `runIsolated`, and exits. */
export const reportAndExit = async (dir: string, work: Promise<unknown>): Promise<never> => {
  const report: Report<unknown> = await work.then(
    (result) => ({ result }),
    (error: unknown) => ({
      failed: error instanceof Error ? (error.stack ?? error.message) : String(error),
    }),
  );
  writeFileSync(join(dir, resultFile), JSON.stringify(report));
  process.exit(0);
};

/** On SIGINT or SIGTERM, kills every run and removes its files and the copies of the tree. */
export const cleanUpOnSignal = (): void => {
  for (const [signal, code] of Object.entries({ SIGINT: 130, SIGTERM: 143 })) {
    process.once(signal, () => {
      isInterrupted = true;
      for (const child of running.keys()) child.kill('SIGKILL');
      void Promise.allSettled(running.values()).then(() => {
        removeCopies();
        process.exit(code);
      });
    });
  }
};
