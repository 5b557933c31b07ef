import { BatonError } from '../core/errors.ts';
import { utcMoments, withoutSpans } from '../core/approvals/moments.ts';
import { printable, printableJson } from '../core/safety/text.ts';
import { exitCodeOf, exitCodes } from './exit-codes.ts';
import type { JsonOutput, OutputName } from './json/index.ts';

/**
 * What a command returns: `lines` for the terminal, and `json` for `--json`.
 * @typeParam Name selects the schema in cli/json that `json` must match.
 */
export interface CommandResult<Name extends OutputName = OutputName> {
  readonly lines: readonly string[];
  readonly json: JsonOutput<Name>;
  readonly exitCode?: number;
}

/** Where a command writes. `progress` never mixes with the answer: it goes to stderr. */
export interface Output {
  answer(result: CommandResult): void;
  failure(error: unknown): void;
  progress(line: string): void;
  /**
   * One of many answers: on a terminal in the place of the one before, elsewhere only what is new
   * in it. `at` says when.
   */
  show(result: CommandResult, at: string): void;
}

interface Streams {
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
  readonly setExitCode: (code: number) => void;
  /** True for a screen that can be drawn over. */
  readonly terminal: boolean;
}

const processStreams: Streams = {
  out: (text) => void process.stdout.write(text),
  err: (text) => void process.stderr.write(text),
  setExitCode: (code) => {
    process.exitCode = code;
  },
  terminal: process.stdout.isTTY,
};

const withLocalTime = (utc: string): string => {
  const moment = new Date(utc);
  if (!moment.getTimezoneOffset()) return utc;
  return `${utc} (${moment.toLocaleTimeString('en-GB', { hour: '2-digit', minute: '2-digit', timeZoneName: 'short' })})`;
};

/** A person at a terminal reads their own time beside each moment in UTC. */
const textOf = (lines: readonly string[], { terminal }: Streams): string =>
  printable(
    `${terminal ? lines.join('\n').replaceAll(utcMoments, withLocalTime) : lines.join('\n')}\n`,
  );

const drawOver = '\u001B[H\u001B[2J';

/**
 * What is new in each answer: its lines that did not stand in the one before, or the whole object
 * when it is another one.
 */
const showing = (options: { json: boolean }, streams: Streams): Output['show'] => {
  let before: readonly string[] = [];
  return ({ lines, json }, at) => {
    if (streams.terminal && !options.json) {
      streams.out(`${drawOver}${textOf([at, ...lines], streams)}`);
      return;
    }
    const now = options.json ? [printableJson(json)] : lines.map(printable);
    const fresh = now.filter((line) => !before.includes(withoutSpans(line)));
    before = now.map(withoutSpans);
    if (fresh.length > 0) streams.out(`${(options.json ? fresh : [at, ...fresh]).join('\n')}\n`);
  };
};

const describe = (
  error: unknown,
): { code: string; message: string; fix: string; field?: string; exitCode: number } => {
  if (error instanceof BatonError) return { ...error.toJSON(), exitCode: exitCodeOf(error.code) };
  const message = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  return {
    code: 'Unexpected',
    message,
    fix: 'Run the command again with --verbose, and report it if it happens again.',
    exitCode: exitCodes.unexpected,
  };
};

/** @param streams where it writes; the process by default. */
export const outputFor = (
  options: { json: boolean; verbose: boolean },
  streams: Streams = processStreams,
): Output => ({
  answer: ({ lines, json, exitCode }) => {
    streams.out(options.json ? `${printableJson(json)}\n` : textOf(lines, streams));
    streams.setExitCode(exitCode ?? exitCodes.done);
  },
  failure: (error) => {
    const { exitCode, ...told } = describe(error);
    if (options.json) streams.out(`${printableJson({ error: told })}\n`);
    else streams.err(printable(`${told.code}: ${told.message}\n  next: ${told.fix}\n`));
    if (options.verbose && error instanceof Error) streams.err(printable(`${error.stack ?? ''}\n`));
    streams.setExitCode(exitCode);
  },
  progress: (line) => streams.err(`${printable(line)}\n`),
  show: showing(options, streams),
});
