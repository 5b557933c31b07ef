import { once } from 'node:events';
import { drillReal } from './real.ts';
import type { Context } from '../shared/context.ts';
import { exitCodes } from '../shared/exit-codes.ts';
import type { CommandResult, Output } from '../shared/output.ts';
import { openPrompt } from '../shared/terminal.ts';
import { BatonError } from '../../core/errors.ts';
import { durationMs } from '../../core/safety/time.ts';
import { systemClock } from '../../adapters/os/clock.ts';
import type { DrillOptions, DrillResult } from './options.ts';
import { runDrill } from './run.ts';
import type { ScenarioName } from './scenarios.ts';

/** A drill as somebody at a terminal sees it. */

/** How long a page stays where nobody can press a key. */
const lingerMs = durationMs(3_000);

export interface Flags {
  readonly chain: 'ticker' | 'cometbft';
  readonly scenario: ScenarioName;
  readonly approve: boolean;
  readonly guard: boolean;
  readonly keep: boolean;
  readonly web: boolean;
  readonly slack: boolean;
  readonly built?: string;
  readonly real?: true;
  readonly validator?: string;
  readonly to?: string;
  readonly window?: string;
  readonly yes?: true;
}

const stamp = (atMs: number): string => `+${(atMs / 1_000).toFixed(1).padStart(5)} s`;

const askAtTerminal = async (question: string): Promise<boolean> => {
  const terminal = openPrompt();
  try {
    return /^y(es)?$/i.test(await terminal.question(`${question}\nApprove? [y/N] `));
  } finally {
    terminal.close();
  }
};

/** Until somebody presses Enter; Ctrl-C ends the whole drill, as ever. */
const stayAtTerminal = async (sentence: string): Promise<void> => {
  if (!process.stdin.isTTY) return systemClock.sleep(lingerMs);
  process.stderr.write(`${sentence}\nThe page stays until you press Enter.\n`);
  await once(process.stdin.resume(), 'data');
  process.stdin.pause();
};

/**
 * The last messages are read after the end: the page stays until somebody at the terminal has seen
 * them.
 */
const slackAtTerminal = (say: (line: string) => void): NonNullable<DrillOptions['slack']> => ({
  page: (url) => {
    say(`Slack stands at ${url}/ : open it in a browser, choose who you are, and answer there.`);
  },
  until: async () => {
    if (process.stdin.isTTY) await stayAtTerminal('It has ended.');
  },
});

const seconds = (ms: number | null): string =>
  ms === null ? 'none' : `${(ms / 1_000).toFixed(1)} s`;

const closingLine = (result: DrillResult): string => {
  if (result.scenario === 'no-guard') {
    return `This was the negative control: it fails with exit code ${exitCodes.signedTwice} when the detector works. It took ${seconds(result.totalMs)}.`;
  }
  return result.end === result.expectedEnd
    ? `It ended as it must: ${result.end}. The drill took ${seconds(result.totalMs)}.`
    : `It ended in ${result.end}, expected ${result.expectedEnd}.`;
};

const linesOf = (result: DrillResult): string[] => [
  '',
  result.sentence,
  ...(result.verdictToSignatureMs === null
    ? []
    : [
        `Fault to verdict: ${seconds(result.faultToVerdictMs)}. Verdict to first new signature: ${seconds(result.verdictToSignatureMs)}.`,
      ]),
  closingLine(result),
];

/** `--real`: a validator of the stack, there and back. @throws BatonError InputInvalid. */
const drillReally = async (
  context: () => Promise<Context>,
  flags: Flags,
): Promise<CommandResult<'drill'>> => {
  const { validator } = flags;
  if (validator === undefined) {
    throw new BatonError('InputInvalid', '--real moves a validator, and none is named', {
      field: '--validator',
      fix: 'Give its name: --validator NAME',
    });
  }
  return drillReal(await context(), validator, flags);
};

/** @throws BatonError InputInvalid: who gives one of these means a real validator. */
const onlyWithReal = (flags: Flags): void => {
  for (const name of ['validator', 'to', 'window', 'yes'] as const) {
    if (flags[name] !== undefined) {
      throw new BatonError('InputInvalid', `--${name} is of --real, which was not given`, {
        field: `--${name}`,
        fix: 'Add --real to move a real validator, or leave it out.',
      });
    }
  }
};

const exitCodeOfDrill = (result: DrillResult): number => {
  if (result.signedTwice) return exitCodes.signedTwice;
  return result.ok ? exitCodes.done : exitCodes.notReached;
};

const drillHere = async (
  flags: Flags,
  json: boolean,
  output: Output,
): Promise<CommandResult<'drill'>> => {
  let close: () => Promise<void> = async () => undefined;
  const stop = (): void => {
    void close().finally(() => process.exit(exitCodes.unexpected));
  };
  process.once('SIGINT', stop);
  process.once('SIGTERM', stop);
  const say = (line: string): void => {
    if (json) output.progress(line);
    else process.stdout.write(`${line}\n`);
  };
  const result = await runDrill(
    {
      chain: flags.chain,
      scenario: flags.scenario,
      guarded: flags.guard,
      keep: flags.keep,
      built: flags.built ?? null,
      clock: systemClock,
      ask: flags.approve ? askAtTerminal : null,
      ...(flags.web
        ? {
            web: {
              open: (url: string) => say(`The page of this drill: ${url}`),
              stay: stayAtTerminal,
            },
          }
        : {}),
      ...(flags.slack ? { slack: slackAtTerminal(say) } : {}),
      tell: (sentence, atMs) => {
        say(`${stamp(atMs)}  ${sentence}`);
      },
    },
    (end) => {
      close = end;
    },
  );
  return { lines: linesOf(result), json: result, exitCode: exitCodeOfDrill(result) };
};

export const drill = async (
  flags: Flags,
  of: { json: boolean; output: Output; context: () => Promise<Context> },
): Promise<CommandResult<'drill'>> => {
  if (flags.real) return drillReally(of.context, flags);
  onlyWithReal(flags);
  return drillHere(flags, of.json, of.output);
};
