import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import type { CiJob } from '../../../.ci/job.ts';
import { runParts, summarize, type RunnerOptions } from '../../../.ci/runner.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';

let folder: string;
beforeEach(() => void (folder = tempDirForTest('ci-')));

const run = async (parts: Record<string, CiJob[]>, options: Partial<RunnerOptions> = {}) => {
  const finished = await runParts(
    Object.entries(parts).map(([name, jobs]) => ({ name, jobs })),
    {
      cores: 2,
      logFolder: folder,
      timeoutSeconds: 60,
      signal: new AbortController().signal,
      print: () => undefined,
      ...options,
    },
  );
  const { ok, lines } = summarize(finished, { npmMs: 0, totalMs: 61_000 });
  return { ok, counts: lines.at(-1), text: lines.join('\n') };
};

/** Writes a report where the runner's options ask for it, as vitest does. */
const vitestJob = (statuses: string[], exitCode = 0): CiJob => {
  const assertionResults = statuses.map((status) => ({ status, fullName: `a ${status} test` }));
  const script = join(folder, 'report.sh');
  const report = JSON.stringify({ testResults: [{ assertionResults }] });
  writeFileSync(script, `echo '${report}' >"\${3#--outputFile.json=}"; exit ${exitCode}`);
  return { command: `bash ${script}`, vitest: true };
};

test('ends with the time of each part and the counts', async () => {
  const { ok, text } = await run({
    first: [vitestJob(['passed', 'passed'])],
    second: [{ command: 'true' }],
  });
  expect(ok).toBe(true);
  expect(text).toMatch(
    /^first +\d+:\d\d .*\nsecond +\d+:\d\d .*\ntotal +1:01 .*\n\n3 passed, 0 failed$/m,
  );
});

test('a failing job fails the run, and all later jobs still run', async () => {
  const { ok, counts, text } = await run(
    { first: [{ command: 'exit 7' }, { command: 'true' }], second: [{ command: 'true' }] },
    { cores: 1 },
  );
  expect([ok, counts]).toEqual([false, '2 passed, 1 failed']);
  expect(text).toMatch(/FAILED first: exit 7 \(log: .*first-1.log\)\n {2}exit code 7, expected 0/);
});

test("the summary repeats the end of a failed job's output", async () => {
  const { text } = await run({ part: [{ command: 'seq 100; false' }, { command: 'seq 200' }] });
  expect(text).toMatch(/expected 0\n {2}\| 91\n( {2}\| \d+\n){8} {2}\| 100\nnpm/);
});

const control = { exitCode: 1, output: /^Violated/m };

test.each<[string, () => CiJob, string]>([
  ['a failed test', () => vitestJob(['passed', 'failed'], 1), 'failed: a failed test'],
  ['a skipped test', () => vitestJob(['passed', 'skipped']), 'skipped: a skipped test'],
  ['an error outside the tests', () => vitestJob(['passed'], 1), 'exit code 1'],
  ['a run without tests', () => vitestJob([]), 'no test ran'],
  ['a run without a report', () => ({ command: 'true', vitest: true }), 'no test ran'],
  ['a failure inside a pipeline', () => ({ command: 'false | cat' }), 'exit code 1'],
  ['a killed job', () => ({ command: 'kill -KILL $$' }), 'killed by a signal'],
  ['a control that finds nothing', () => ({ command: 'true', ...control }), 'expected 1'],
  ['a control that crashes', () => ({ command: 'false', ...control }), 'the output lacks'],
  ['a second failure', () => ({ command: 'false', retry: () => 'exit 2' }), 'exit code 2'],
  ['a failure without a retry', () => ({ command: 'exit 3', retry: () => null }), 'exit code 3'],
])('%s fails the run', async (_, job, error) => {
  const { ok, counts, text } = await run({ part: [job()] });
  expect(ok).toBe(false);
  expect(counts).toMatch(/ 1 failed$/);
  expect(text).toContain(error);
});

test('a control that finds its violation passes, and so does a second attempt', async () => {
  const { ok, counts } = await run({
    part: [
      { command: 'echo Violated; false', ...control },
      { command: 'false', retry: () => 'true' },
    ],
  });
  expect([ok, counts]).toEqual([true, '2 passed, 0 failed']);
});

test('the log has both attempts', async () => {
  await run({ part: [{ command: 'echo one; false', retry: () => 'echo two' }] });
  expect(readFileSync(join(folder, 'part-1.log'), 'utf8')).toMatch(/^one$.*^two$/ms);
});

test('the report of an earlier run does not count', async () => {
  await run({ part: [vitestJob(['passed'])] });
  expect((await run({ part: [{ command: 'true', vitest: true }] })).ok).toBe(false);
});

test('a run without jobs fails', async () => {
  expect((await run({ part: [] })).ok).toBe(false);
});

test('a job that hangs fails', async () => {
  const { ok, text } = await run({ part: [{ command: 'sleep 60' }] }, { timeoutSeconds: 0.1 });
  expect(ok).toBe(false);
  expect(text).toContain('timed out');
});

test('jobs of two parts share the cores, and one that needs all of them runs alone', async () => {
  const pipe = join(folder, 'pipe');
  const order = join(folder, 'order');
  // Each end of a pipe blocks until the other is open.
  const { ok } = await run({
    first: [
      { command: `mkfifo ${pipe}; echo 1 >>${order}`, cores: Infinity },
      { command: `echo 2 >${pipe}` },
    ],
    second: [{ command: `cat ${pipe} >>${order}` }, { command: `echo 3 >>${order}`, cores: 2 }],
  });
  expect([ok, readFileSync(order, 'utf8')]).toEqual([true, '1\n2\n3\n']);
});

test('an interrupt stops the running job and starts no other', async () => {
  const interrupt = new AbortController();
  const first = join(folder, 'first');
  const second = join(folder, 'second');
  const running = run(
    { part: [{ command: `touch ${first}; sleep 60` }, { command: `touch ${second}` }] },
    { cores: 1, signal: interrupt.signal },
  );
  await expect.poll(() => existsSync(first)).toBe(true);
  interrupt.abort();
  expect((await running).counts).toBe('0 passed, 1 failed');
  expect(existsSync(second)).toBe(false);
});
