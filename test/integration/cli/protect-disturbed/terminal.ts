import { onTestFinished, vi } from 'vitest';
import { buildProgram } from '../../../../cli/baton.ts';
import { protect } from '../../../../cli/commands/protect/protect.ts';
import { createOutput } from '../../../../cli/io/output.ts';
import { isYes } from '../../../../cli/io/terminal.ts';
import type { Context } from '../../../../cli/operations/context.ts';
import { durationMs } from '../../../../core/safety/time.ts';
import { administrator } from './account.ts';
import { createContext, routeRequests, type Console } from './context.ts';
import { CommandProcess } from './process.ts';
import type { World } from './world.ts';

/** One command, from its start to its end. */
export interface Run {
  readonly process: CommandProcess;
  readonly lines: string[];
  /** Undefined if a signal has ended it. */
  exitCode?: number;
  signal?: 'SIGKILL' | 'SIGINT';
}

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const answerMs = durationMs(4_000);

/** A killed command never removes its listeners. */
export const restoreListenersAfterTest = (): void => {
  for (const signal of signals) {
    const before = process.listeners(signal);
    onTestFinished(() => {
      for (const listener of process.listeners(signal)) {
        if (!before.includes(listener)) process.off(signal, listener);
      }
    });
  }
};

/** The operator's screen and keyboard. */
export class Terminal {
  /** Everything since the first command. */
  readonly lines: string[] = [];
  printedMs = 0;
  run!: Run;
  onLine = (_line: string): void => undefined;
  onQuestion = (_question: string): string => '';
  onStep = (): void => undefined;
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
    routeRequests(world, () => this.run?.process);
    restoreListenersAfterTest();
    const { isTTY } = process.stdin;
    process.stdin.isTTY = true;
    onTestFinished(() => {
      process.stdin.isTTY = isTTY;
      vi.restoreAllMocks();
    });
  }

  /** Adds a line to the story of a failure. It is not on the screen. */
  note(text: string): void {
    this.lines.push(`### ${Math.round(this.#world.scheduler.nowMs / 1_000)} s: ${text}`);
  }

  #print(run: Run, text: string): void {
    if (run.process.proc.dead) return;
    this.printedMs = this.#world.scheduler.nowMs;
    for (const line of text.trimEnd().replaceAll(`${this.#world.folder}/`, '').split('\n')) {
      run.lines.push(line);
      this.lines.push(line);
      this.onLine(line);
    }
  }

  #openConsole(run: Run): Console {
    const print = (text: string): void => this.#print(run, text);
    const setExitCode = (code: number): void => {
      if (!run.signal) run.exitCode = code;
    };
    const ask = async (question: string): Promise<string> => {
      print(question);
      await run.process.clock.sleep(answerMs);
      const answer = this.onQuestion(question);
      this.note(`types "${answer}"`);
      return answer;
    };
    const streams = { out: print, err: print, setExitCode, terminal: false };
    const output = createOutput({ json: false, verbose: false }, streams);
    return { output, ask, confirm: async (question) => isYes(await ask(question)) };
  }

  async #execute(
    caller: string,
    command: (context: Context, run: Run) => Promise<unknown>,
  ): Promise<Run> {
    const run: Run = { process: new CommandProcess(this.#world), lines: [] };
    this.run = run;
    const context = createContext(this.#world, run.process, this.#openConsole(run), caller);
    void command(context, run)
      .catch((error: unknown) => context.output.failure(error))
      .finally(() => run.process.end());
    await run.process.finish();
    return run;
  }

  /** Only this command is disturbed. */
  protect(): Promise<Run> {
    this.note('baton protect hub-1');
    const { file, folder: from } = this.#world;
    return this.#execute(administrator, async (context, run) => {
      run.process.onStep = () => this.onStep();
      context.output.result(await protect(context, 'hub-1', { file, from }, run.process.connect));
    });
  }

  baton(caller: string, args: readonly string[]): Promise<Run> {
    this.note(`baton ${args.join(' ')}`);
    return this.#execute(caller, (context) => {
      const program = buildProgram(
        () => context,
        () => context.output,
      );
      return program.parseAsync(args, { from: 'user' });
    });
  }

  kill(signal: 'SIGKILL' | 'SIGINT'): void {
    if (signal === 'SIGINT') {
      const kill = vi.spyOn(process, 'kill').mockReturnValue(true);
      process.listeners(signal).at(-1)?.(signal);
      kill.mockRestore();
    }
    this.run.signal = signal;
    this.run.process.end();
  }
}
