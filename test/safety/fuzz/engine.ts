import { BatonError, errorCodes } from '../../../core/errors.ts';
import { Random } from './random.ts';
import { smaller } from './shrink.ts';
import { canary, OracleError, type Outcome, type Target } from './target.ts';

/** Feeds inputs to a target, and classifies each result as accepted, refused or a failure. */

export type FailureKind = 'crash' | 'hang' | 'wrong';
export interface Failure {
  readonly kind: FailureKind;
  readonly target: string;
  readonly input: number;
  readonly detail: string;
  readonly shown: string;
}
export interface Report {
  readonly inputs: number;
  readonly accepted: number;
  readonly refused: number;
  readonly failures: readonly Failure[];
}
export interface FuzzOptions {
  readonly inputs: number;
  readonly seed: number;
  /** Runs only this input, to replay a failure. */
  readonly only?: number;
  /** After this long, a pending promise counts as a hang. */
  readonly stallMs?: number;
  /** Called before each input, to feed the watchdog. */
  readonly onInput?: (input: number) => void;
}

/** One input in ten is valid and unmodified. */
export const validEvery = 10;
const budgetMs = 250;
const maxMessageLength = 3_000;
const maxFailures = 20;
const maxShrinks = 400;

type Verdict = { readonly kind: Outcome } | { readonly kind: FailureKind; readonly detail: string };

const describe = (error: unknown): string =>
  error instanceof Error
    ? `${error.name}: ${error.message}\n${error.stack ?? ''}`
    : `threw ${String(error)}`;

/** Returns what is wrong with a refusal's error, or null. */
export const checkRefusal = (error: BatonError): string | null => {
  const json = JSON.stringify(error);
  if (!errorCodes.includes(error.code)) return `the code ${error.code} is not known`;
  if (error.message.length > maxMessageLength) {
    return `the message has ${error.message.length} characters`;
  }
  if (error.fix.length === 0 || error.fix.length > maxMessageLength) {
    return `the fix has ${error.fix.length} characters`;
  }
  if ((error.field ?? '').length > maxMessageLength) {
    return `the field has ${(error.field ?? '').length} characters`;
  }
  if (json.includes(canary)) return 'the message holds a secret';
  return null;
};

const classifyError = (fuzzTarget: Target, error: unknown): Verdict => {
  if (error instanceof OracleError) return { kind: 'wrong', detail: error.message };
  if (error instanceof BatonError) {
    const bad = checkRefusal(error);
    return bad === null
      ? { kind: 'refused' }
      : { kind: 'wrong', detail: `${bad}: ${error.message.slice(0, 200)}` };
  }
  return fuzzTarget.refuses?.(error) === true
    ? { kind: 'refused' }
    : { kind: 'crash', detail: describe(error) };
};

// The system clock in adapters/os reads a file on each call, which would dominate the time measured
// here.
const now = (): number => performance.now();

class Engine {
  readonly #target: Target;
  readonly #stallMs: number;
  #startedMs = Infinity;
  #stalled: (verdict: Verdict) => void = () => undefined;

  constructor(target: Target, stallMs: number) {
    this.#target = target;
    this.#stallMs = stallMs;
  }

  watch(): () => void {
    const timer = setInterval(() => {
      if (now() - this.#startedMs > this.#stallMs) {
        this.#stalled({ kind: 'hang', detail: `it has not settled after ${this.#stallMs} ms` });
      }
    }, this.#stallMs / 4);
    return () => {
      clearInterval(timer);
    };
  }

  #try(input: unknown): Verdict | Promise<Verdict> {
    try {
      const found = this.#target.run(input);
      if (!(found instanceof Promise)) return { kind: found };
      const settled = found.then(
        (kind): Verdict => ({ kind }),
        (error: unknown) => classifyError(this.#target, error),
      );
      return new Promise((resolve) => {
        this.#stalled = resolve;
        void settled.then(resolve);
      });
    } catch (error) {
      return classifyError(this.#target, error);
    }
  }

  async #timed(input: unknown): Promise<{ verdict: Verdict; tookMs: number; cpuMs: number }> {
    const before = process.cpuUsage();
    this.#startedMs = now();
    const tried = this.#try(input);
    const verdict = tried instanceof Promise ? await tried : tried;
    const tookMs = now() - this.#startedMs;
    this.#startedMs = Infinity;
    const { user, system } = process.cpuUsage(before);
    return { verdict, tookMs, cpuMs: (user + system) / 1_000 };
  }

  async evaluate(input: unknown, valid: boolean): Promise<Verdict> {
    const limitMs = this.#target.budgetMs?.(input) ?? budgetMs;
    let { verdict, tookMs, cpuMs } = await this.#timed(input);
    // A machine or GC pause is not a hang. The delay must occur twice, and be either CPU time of
    // this process or very long.
    if (tookMs > limitMs && verdict.kind !== 'hang') {
      ({ verdict, tookMs, cpuMs } = await this.#timed(input));
    }
    const spent = tookMs > limitMs && (cpuMs > limitMs || tookMs > 10 * limitMs);
    if (spent && verdict.kind !== 'hang') {
      return {
        kind: 'hang',
        detail: `it took more than ${limitMs} ms, twice (${Math.round(tookMs)} ms)`,
      };
    }
    if (valid && verdict.kind === 'refused') {
      const why = await Promise.resolve()
        .then(() => this.#target.run(input))
        .catch((error: unknown) => (error as Error).message);
      return { kind: 'wrong', detail: `a valid input was refused: ${why}` };
    }
    return verdict;
  }

  /** Returns the smallest input found that fails in the same way. */
  async shrink(
    input: unknown,
    failed: { kind: FailureKind; detail: string },
    valid: boolean,
  ): Promise<unknown> {
    if (failed.kind === 'hang') return input;
    let best = input;
    for (let tries = 0, found = true; found && tries < maxShrinks;) {
      found = false;
      for (const candidate of (this.#target.smaller ?? smaller)(best)) {
        if ((tries += 1) > maxShrinks) break;
        // A target may throw on an input with missing parts.
        const verdict = await this.evaluate(candidate, valid).catch(() => null);
        if (verdict === null) continue;
        if (
          verdict.kind !== failed.kind ||
          !('detail' in verdict) ||
          verdict.detail.slice(0, 30) !== failed.detail.slice(0, 30)
        ) {
          continue;
        }
        best = candidate;
        found = true;
        break;
      }
    }
    return best;
  }
}

const formatInput = (input: unknown): string =>
  (
    JSON.stringify(input, (_, value: unknown) => {
      if (typeof value === 'bigint') return `${value}n`;
      if (
        value !== null &&
        typeof value === 'object' &&
        'type' in value &&
        value.type === 'Buffer' &&
        'data' in value
      ) {
        return `hex:${Buffer.from(value.data as number[]).toString('hex')}`;
      }
      return value;
    }) ?? String(input)
  ).slice(0, 2_000);

/** Runs one target. It stops early after twenty failures. */
export const fuzz = async (fuzzTarget: Target, options: FuzzOptions): Promise<Report> => {
  const engine = new Engine(fuzzTarget, options.stallMs ?? 5_000);
  const failures: Failure[] = [];
  const counts = { accepted: 0, refused: 0 };
  let input = options.only ?? 0;
  const lost = (error: unknown): void => {
    failures.push({
      kind: 'crash',
      target: fuzzTarget.name,
      input,
      detail: `unhandled rejection: ${describe(error)}`,
      shown: 'at or before this input',
    });
  };
  process.on('unhandledRejection', lost);
  await fuzzTarget.open?.();
  const unwatch = engine.watch();
  const last = options.only === undefined ? options.inputs : options.only + 1;
  try {
    for (; input < last && failures.length < maxFailures; input += 1) {
      options.onInput?.(input);
      const valid = input % validEvery === 0;
      const generated = fuzzTarget.make(new Random(options.seed, fuzzTarget.name, input), valid);
      const verdict = await engine.evaluate(generated, valid);
      if (verdict.kind === 'accepted' || verdict.kind === 'refused') counts[verdict.kind] += 1;
      else if ('detail' in verdict) {
        const small = await engine.shrink(generated, verdict, valid);
        failures.push({
          kind: verdict.kind,
          target: fuzzTarget.name,
          input,
          detail: verdict.detail,
          shown: formatInput(small),
        });
      }
      if (input % 500 === 499) {
        await new Promise<void>((resolve) => {
          setImmediate(resolve);
        });
      }
    }
    await new Promise<void>((resolve) => {
      setImmediate(resolve);
    });
  } finally {
    unwatch();
    await fuzzTarget.close?.();
    process.off('unhandledRejection', lost);
  }
  return { inputs: input - (options.only ?? 0), ...counts, failures };
};
