import middy from '@middy/core';
import type { Context } from 'aws-lambda';
import * as z from 'zod';
import { BatonError } from '../../core/errors.ts';
import { parseWritten } from '../../core/other-builds.ts';
import { parseWith } from '../../core/parse.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { durationMs, elapsedMs, type SteadyMs } from '../../core/safety/time.ts';
import type { Deps, Makers } from './deps.ts';
import { logger } from './log.ts';

/**
 * The frame of every function: input and output held to contract.ts, a deadline for every call, one
 * sentence in the log.
 */

/** Time kept free at the end of the invocation, to answer in. */
const reserveMs = 500;

/** What a verb does, with those parts of Deps that it names. */
export type Act<In, Out, Need extends keyof Deps = keyof Deps> = (
  input: In,
  deps: Pick<Deps, Need>,
  signal: AbortSignal,
  remainingMs: () => number,
) => Promise<Out>;

/** The same, with the input and output of one entry of contract.ts. */
export type Task<
  Contract extends { input: z.ZodType; output: z.ZodType },
  Need extends keyof Deps,
> = Act<z.output<Contract['input']>, z.input<Contract['output']>, Need>;

/** What the frame itself works with. */
export type Framed = 'clock' | 'measure';

export interface Verb<I extends z.ZodType, O extends z.ZodType> {
  readonly name: string;
  readonly input: I;
  readonly output: O;
  /** What a warm-up reads. */
  readonly warm?: WarmRead;
}

/**
 * These run every minute and have metrics of their own, so the frame does not count their
 * successes.
 */
const unceasing = ['Watch', 'Survey'];

const sentenceOf = (value: unknown): string =>
  value !== null && typeof value === 'object' && 'sentence' in value ? String(value.sentence) : '';

export const logged = (name: string, { clock, measure }: Pick<Deps, Framed>) => {
  let startedMs: SteadyMs | undefined;
  const ended = (how: 'Done' | 'Failed'): void => {
    if (how === 'Done' && unceasing.includes(name)) return;
    measure.split(how, name, 1);
    if (startedMs !== undefined) {
      measure.split('StepMs', name, elapsedMs(startedMs, clock.steadyMs()));
    }
    measure.flush();
  };
  return {
    before: () => {
      startedMs = clock.steadyMs();
    },
    after: ({ response }: { response: unknown }) => {
      logger.info(sentenceOf(response), { function: name });
      ended('Done');
    },
    onError: ({ error }: { error: Error | null }) => {
      logger.error(error?.message ?? 'unknown', {
        function: name,
        code: error?.name ?? 'Unknown',
        ...(error instanceof BatonError && { reason: error.reason, fix: error.fix }),
      });
      ended('Failed');
    },
  };
};

// A schedule sends a warm-up so that a function is ready before a failover needs it. The frame
// makes the clients and does one read; it runs no verb, logs nothing and writes no metric.

type WarmParts = Partial<Pick<Deps, 'records' | 'slackSettings'>>;

const mostMs = durationMs(2_000);
/** Fetching this makes Node load its HTTP client; no request leaves the process. */
const nowhere = 'data:,';
/** No validator can have this name. */
const nobody = '-' as ValidatorId;

/** Reads that change nothing, each for those whose role allows it for their verb. */
const reads = {
  config: ({ records }: WarmParts, signal: AbortSignal) => records?.readConfig(nobody, signal),
  history: ({ records }: WarmParts, signal: AbortSignal) => records?.readHistory(nobody, signal),
  slack: ({ slackSettings }: WarmParts, signal: AbortSignal) => slackSettings?.read(signal),
};
export type WarmRead = keyof typeof reads;

const warmUp = z.strictObject({ warm: z.literal(true) });
export const isWarmUp = (event: unknown): boolean => warmUp.safeParse(event).success;

/** Ahead of all else. A warm-up never fails: what is wrong is told by the event that needs it. */
export const warmed = (
  deps: () => WarmParts & Pick<Deps, 'clock'>,
  read: WarmRead | undefined,
) => ({
  before: async ({ event }: { event: unknown }): Promise<unknown> => {
    if (!isWarmUp(event)) return undefined;
    try {
      const made = deps();
      if (read === undefined) return { warm: true };
      const signal = made.clock.timeout(mostMs);
      await Promise.all([reads[read](made, signal), fetch(nowhere, { signal })]);
    } catch {
      // Nothing rests on it.
    }
    return { warm: true };
  },
});

/**
 * The frame itself: what goes in and out is held to the contract, and every call has a deadline.
 */
export const frameOf =
  <I extends z.ZodType, O extends z.ZodType, Need extends keyof Deps>(
    verb: Verb<I, O>,
    act: Act<z.output<I>, z.input<O>, Need>,
    deps: () => Pick<Deps, Need | 'clock'>,
  ) =>
  async (
    event: unknown,
    context: Pick<Context, 'getRemainingTimeInMillis'>,
  ): Promise<z.output<O>> => {
    // An execution keeps the definition that it began with, also when the stack was taken back
    // meanwhile.
    const input = parseWritten(verb.input, event, {
      what: `input of ${verb.name}`,
      code: 'InputInvalid',
      fix: 'Start the failover again: baton failover VALIDATOR',
    });
    const remainingMs = (): number => Math.max(0, context.getRemainingTimeInMillis() - reserveMs);
    const made = deps();
    const result = await act(
      input,
      made,
      made.clock.timeout(durationMs(remainingMs())),
      remainingMs,
    );
    return parseWith(verb.output, result, {
      what: `output of ${verb.name}`,
      code: 'InputInvalid',
      reason: 'OutputInvalid',
      fix: 'This is a defect of Baton: report it with the execution name.',
    });
  };

/**
 * What the frame works with, made at once, and what its verb needs, made at the first call. Both
 * have the same clock and the same figures.
 */
export const partsOf = <Need extends keyof Deps>(
  makers: Makers<Need> & Makers<Framed>,
): { readonly framed: Pick<Deps, Framed>; readonly deps: () => Pick<Deps, Need | Framed> } => {
  const framed = { clock: makers.clock(), measure: makers.measure() };
  const all: Record<string, () => unknown> = {
    ...makers,
    clock: () => framed.clock,
    measure: () => framed.measure,
  };
  let made: Pick<Deps, Need | Framed> | undefined;
  const deps = (): Pick<Deps, Need | Framed> =>
    (made ??= Object.fromEntries(Object.entries(all).map(([name, make]) => [name, make()])) as Pick<
      Deps,
      Need | Framed
    >);
  return { framed, deps };
};

/** A handler around one verb. */
export const handlerOf = <I extends z.ZodType, O extends z.ZodType, Need extends keyof Deps>(
  verb: Verb<I, O>,
  act: Act<z.output<I>, z.input<O>, Need>,
  makers: Makers<Need> & Makers<Framed>,
) => {
  const { framed, deps } = partsOf<Need>(makers);
  return middy<unknown, z.output<O>>(frameOf(verb, act, deps))
    .use(warmed(deps, verb.warm))
    .use(logged(verb.name, framed));
};
