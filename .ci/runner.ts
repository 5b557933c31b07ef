import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '../adapters/os/clock.ts';
import { runJob, type CiJob, type JobResult } from './job.ts';

/** Starts the jobs in order, as cores become free. A failure stops no other job. */

export interface JobGroup {
  readonly name: string;
  readonly jobs: readonly CiJob[];
  /** Its jobs wait for this. */
  readonly ready?: Promise<unknown>;
  /** Called once all its jobs have ended, and also after each failure, which an interrupt must not hide. */
  readonly onResult?: (jobs: readonly FinishedJob[]) => void;
}

export interface RunnerOptions {
  readonly cores: number;
  readonly logFolder: string;
  readonly timeoutSeconds: number;
  readonly signal: AbortSignal;
  readonly print: (text: string) => void;
}

export interface FinishedJob extends JobResult {
  readonly part: string;
  readonly command: string;
  readonly log: string;
  readonly startMs: number;
  readonly endMs: number;
}

const maxLinesOnSuccess = 60;
/** A CI service may keep only the end of a run's output. */
const maxLinesInSummary = 10;

export const formatTime = (ms: number): string => {
  const seconds = Math.round(ms / 1_000);
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
};

export const getSpanMs = (jobs: readonly FinishedJob[]): number =>
  Math.max(...jobs.map(({ endMs }) => endMs)) - Math.min(...jobs.map(({ startMs }) => startMs));

export const runParts = async (
  parts: readonly JobGroup[],
  { cores, logFolder, timeoutSeconds, signal, print }: RunnerOptions,
): Promise<FinishedJob[]> => {
  mkdirSync(logFolder, { recursive: true });
  const finish = async (part: string, job: CiJob, index: number): Promise<FinishedJob> => {
    const path = join(logFolder, `${part}-${index + 1}`);
    const startMs = systemClock.monotonicMs();
    const result = await runJob(job, { path, timeoutSeconds, signal });
    const endMs = systemClock.monotonicMs();
    const status = result.failed === 0 ? 'ok' : 'FAILED';
    print(`== ${part}: ${job.command}: ${status}, ${formatTime(endMs - startMs)}`);
    const lines = result.output.trimEnd().split('\n');
    const shown = result.failed === 0 ? lines.slice(-maxLinesOnSuccess) : lines;
    if (shown.length < lines.length) print(`(the rest is in ${path}.log)`);
    if (result.output.trim() !== '') print(shown.join('\n'));
    return { ...result, part, command: job.command, log: `${path}.log`, startMs, endMs };
  };

  const started: Promise<FinishedJob>[] = [];
  const running = new Set<Promise<FinishedJob>>();
  let free = cores;
  for (const { name, jobs, ready, onResult } of parts) {
    const finished: FinishedJob[] = [];
    const collect = (job: FinishedJob): FinishedJob => {
      finished.push(job);
      const isDecided = job.failed > 0 || finished.length === jobs.length;
      if (isDecided && !signal.aborted) onResult?.(finished);
      return job;
    };
    await ready;
    for (const [index, job] of jobs.entries()) {
      const needed = Math.min(job.cores ?? 1, cores);
      while (free < needed) await Promise.race(running);
      if (signal.aborted) return Promise.all(started);
      if (index === 0) print(`-- starting ${name}`);
      free -= needed;
      const promise = finish(name, job, index)
        .then(collect)
        .finally(() => {
          free += needed;
          running.delete(promise);
        });
      running.add(promise);
      started.push(promise);
    }
  }
  return Promise.all(started);
};

/** Each failure, each part's time and counts, and the totals as the last line. */
export const summarize = (
  jobs: readonly FinishedJob[],
  { npmMs, totalMs }: { readonly npmMs: number; readonly totalMs: number },
): { ok: boolean; lines: string[] } => {
  const count = (list: readonly FinishedJob[]): string => {
    const sum = (key: 'passed' | 'failed'): number => list.reduce((n, job) => n + job[key], 0);
    return `${sum('passed')} passed, ${sum('failed')} failed`;
  };
  const row = (name: string, ms: number): string =>
    `${name.padEnd(14)} ${formatTime(ms).padStart(6)}`;
  const failed = jobs.filter((job) => job.failed > 0);
  const failures = failed.flatMap(({ part, command, log, errors, output }) => [
    `FAILED ${part}: ${command} (log: ${log})`,
    ...errors.map((error) => `  ${error}`),
    ...(output.match(/.+/g) ?? []).slice(-maxLinesInSummary).map((line) => `  | ${line}`),
  ]);
  const table = [...Map.groupBy(jobs, ({ part }) => part)].map(
    ([part, list]) => `${row(part, getSpanMs(list))}  (${count(list)})`,
  );
  const total = `${row('total', totalMs)}  (parts overlap)`;
  return {
    ok: jobs.some((job) => job.passed > 0) && failed.length === 0,
    lines: ['', ...failures, row('npm', npmMs), ...table, total, '', count(jobs)],
  };
};
