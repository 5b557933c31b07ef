import { spawn, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import type { Property } from '../sim/checks/violations.ts';
import { exploreArgs, sim, type Catcher } from './bug.ts';

/** Runs one catcher in a copy of the tree. */

export type CatcherResult =
  | { readonly outcome: 'passed' }
  /** `caught` is a violation. Any other failure is `inconclusive`. */
  | {
      readonly outcome: 'caught' | 'inconclusive';
      readonly detail: string;
      /** The one run of the search that found it. */
      readonly replay?: Catcher;
    };

const timeoutMs = 600_000;
const children = new Set<ChildProcess>();

const killGroup = ({ pid }: ChildProcess): void => {
  if (pid !== undefined) process.kill(-pid, 'SIGKILL');
};

export const killChildren = (): void => children.forEach(killGroup);

interface ProcessResult {
  readonly code: number | null;
  readonly output: string;
}

/** @param enough ends the process as soon as its output matches. */
const runNode = (copy: string, args: readonly string[], enough?: RegExp): Promise<ProcessResult> =>
  new Promise((resolve) => {
    // A process group of its own, so that killing it also kills the test workers.
    const child = spawn(process.execPath, ['--max-semi-space-size=128', ...args], {
      // Otherwise each run would strip the types of every module, and compile it again.
      env: { ...process.env, NODE_COMPILE_CACHE: join(copy, '.cache', 'compiled') },
      cwd: copy,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    children.add(child);
    let output = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (chunk: string) => {
        output += chunk;
        if (enough?.test(output)) child.kill('SIGKILL');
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

/** The first violation of this property, and the arguments that replay its run. */
const matchViolation = (property: Property): RegExp =>
  new RegExp(
    `^Violations of ${property}:\\nViolated: (.+)\\n[^]*?^(?:SEED=\\d+ npm run sim -- (.+)\\n|Safety: )`,
    'm',
  );

export const parseSimulatorOutput = (output: string, property: Property): CatcherResult => {
  if (new RegExp(`^${property}: passed`, 'im').test(output)) return { outcome: 'passed' };
  const [, violation, args] = matchViolation(property).exec(output) ?? [];
  if (violation === undefined) return inconclusive(output);
  const words = args?.match(/'[^']*'|\S+/g)?.map((word) => word.replaceAll("'", ''));
  return { outcome: 'caught', detail: violation, ...(words && { replay: sim(...words) }) };
};

export const runCatcher = async (
  catcher: Catcher,
  copy: string,
  property: Property,
): Promise<CatcherResult> => {
  switch (catcher.kind) {
    case 'explore':
      return parseExplorerOutput(
        await runNode(copy, ['test/safety/model/explore.ts', ...exploreArgs(catcher)]),
      );
    case 'sim': {
      const args = ['test/safety/sim/run.ts', ...catcher.args];
      const { output } = await runNode(copy, args, matchViolation(property));
      return parseSimulatorOutput(output, property);
    }
  }
};
