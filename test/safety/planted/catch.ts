import { spawn, type ChildProcess } from 'node:child_process';
import { exploreArgs, type Catcher } from './bug.ts';

/** Runs one catcher in a copy of the tree. */

export type CatcherResult =
  | { readonly outcome: 'passed' }
  /** `caught` is a violation. Any other failure is `inconclusive`. */
  | { readonly outcome: 'caught' | 'inconclusive'; readonly detail: string };

const timeoutMs = 600_000;
/** The simulator would go on with its other seeds, for minutes. */
const failedSeed = /^Violated: .+\nSEED=\d+ /m;
const children = new Set<ChildProcess>();

const killGroup = ({ pid }: ChildProcess): void => {
  if (pid !== undefined) process.kill(-pid, 'SIGKILL');
};

export const killChildren = (): void => children.forEach(killGroup);

interface ProcessResult {
  readonly code: number | null;
  readonly output: string;
}

const runNode = (copy: string, args: readonly string[]): Promise<ProcessResult> =>
  new Promise((resolve) => {
    // A process group of its own, so that killing it also kills the test workers.
    const child = spawn(process.execPath, args, {
      cwd: copy,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    children.add(child);
    let output = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (chunk: string) => {
        output += chunk;
        if (failedSeed.test(output)) child.kill('SIGKILL');
      });
    }
    const timer = setTimeout(() => {
      output += `\ntimed out after ${timeoutMs / 1_000} s`;
      killGroup(child);
    }, timeoutMs);
    child.on('close', (code) => {
      clearTimeout(timer);
      children.delete(child);
      resolve({ code, output });
    });
  });

const inconclusive = (output: string): CatcherResult => ({
  outcome: 'inconclusive',
  detail: output.trim().split('\n').slice(-3).join(' | ').slice(-400),
});

const parseExplorerOutput = ({ output, code }: ProcessResult): CatcherResult => {
  if (code === 0) return { outcome: 'passed' };
  const [, trace = ''] = output.split(/^VIOLATION in .*$/m);
  const steps = trace.split('\n').filter((line) => /^\s*\d+\. /.test(line)).length;
  const violation = /^\s*⇒\s+(.+)$/m.exec(trace)?.[1];
  if (violation === undefined) return inconclusive(output);
  const states = /\s(\d+) states/.exec(output)?.[1] ?? '?';
  return { outcome: 'caught', detail: `${steps} steps, ${states} states: ${violation}` };
};

const parseSimulatorOutput = ({ output, code }: ProcessResult): CatcherResult => {
  if (code === 0) return { outcome: 'passed' };
  const violation = /^Violated: (.+)$/m.exec(output)?.[1];
  if (violation === undefined) return inconclusive(output);
  const seed = /SEED=(\d+)/.exec(output)?.[1] ?? /"seed":(\d+)/.exec(output)?.[1];
  return { outcome: 'caught', detail: `seed ${seed ?? '?'}: ${violation}` };
};

export const runCatcher = async (catcher: Catcher, copy: string): Promise<CatcherResult> => {
  switch (catcher.kind) {
    case 'explore':
      return parseExplorerOutput(
        await runNode(copy, ['test/safety/model/explore.ts', ...exploreArgs(catcher)]),
      );
    case 'sim':
      return parseSimulatorOutput(await runNode(copy, ['test/safety/sim/run.ts', ...catcher.args]));
  }
};
