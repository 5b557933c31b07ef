import { endWithPeriod, pluralize } from '../../../core/format.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import type { Observed } from '../../../core/observed.ts';
import type { StoredState } from '../../../functions/queries/validator-state.ts';
import type { StoredFact } from '../../../core/failover/readiness/validator-state.ts';
import { BatonError } from '../../../core/errors.ts';

/** The findings of `baton doctor`. Each concerns one precondition of a failover. */

/**
 * `unknown`: the check was attempted, without a result. `unchecked`: it was not attempted. Neither
 * counts as ok.
 */
export const healthStates = ['ok', 'warn', 'fail', 'unknown', 'unchecked'] as const;
export type HealthState = (typeof healthStates)[number];

export interface Diagnosis {
  readonly state: HealthState;
  readonly sentence: string;
  /** What to type or do next, or null. */
  readonly next: string | null;
}

export interface Finding extends Diagnosis {
  /** The stable name of the check. */
  readonly check: string;
  readonly validator: ValidatorId | null;
  /** The node's name, if the finding concerns one. */
  readonly node: string | null;
}

export const ok = (sentence: string): Diagnosis => ({ state: 'ok', sentence, next: null });
export const diagnose = (state: HealthState, sentence: string, next: string): Diagnosis => ({
  state,
  sentence,
  next,
});
export const fail = (sentence: string, next: string): Diagnosis => diagnose('fail', sentence, next);

/**
 * A sentence that leads into its command says where and when to run it, so neither may be quoted
 * alone. Null for any other sentence.
 */
export const joinInstruction = ({ sentence, next }: Diagnosis): string | null =>
  next !== null && sentence.endsWith(':') ? `${sentence} ${next}` : null;

/** A refusal becomes a row of the table, so that the operator sees every problem at once. */
export const attempt = async (check: () => Promise<Diagnosis>): Promise<Diagnosis> => {
  try {
    return await check();
  } catch (error) {
    if (!(error instanceof BatonError)) throw error;
    return fail(endWithPeriod(error.message), error.fix);
  }
};

type Unobserved = Exclude<Observed<never>, { readonly value: never }>;

export const toUnobserved = (error: unknown): Unobserved => {
  if (!(error instanceof BatonError)) throw error;
  return error.code === 'LeaseInvalid'
    ? { broken: error.message }
    : { unknown: `Could not be read: ${endWithPeriod(error.message)}` };
};

export const observeFact = <Fact extends StoredFact>(
  state: StoredState,
  fact: Fact,
): Observed<StoredState[Fact]> =>
  fact in state.unknown ? toUnobserved(state.unknown[fact]) : { value: state[fact] };

export const diagnoseUnobserved = (observed: Unobserved, next: string): Diagnosis =>
  'broken' in observed ? fail(observed.broken, next) : diagnose('unknown', observed.unknown, next);

export const checkObserved = <T>(
  observed: Observed<T>,
  next: string,
  check: (value: T) => Diagnosis,
): Diagnosis => ('value' in observed ? check(observed.value) : diagnoseUnobserved(observed, next));

export const countByState = (
  findings: readonly Finding[],
): Readonly<Record<HealthState, number>> => {
  const count = (state: HealthState): number =>
    findings.filter((finding) => finding.state === state).length;
  return {
    ok: count('ok'),
    warn: count('warn'),
    fail: count('fail'),
    unknown: count('unknown'),
    unchecked: count('unchecked'),
  };
};

/** An unknown result is worse than a warning, because it could hide a failure. */
export const findWorstState = (findings: readonly Finding[]): 'ok' | 'fail' | 'unknown' => {
  const counts = countByState(findings);
  if (counts.fail > 0) return 'fail';
  return counts.unknown > 0 ? 'unknown' : 'ok';
};

export const exitCodeByState = {
  ok: exitCodes.done,
  fail: exitCodes.notFit,
  unknown: exitCodes.unreachable,
} as const;

export const formatCounts = (counts: Readonly<Record<HealthState, number>>): string =>
  `${counts.ok} ok, ${pluralize(counts.warn, 'warning')}, ${counts.fail} failed, ${counts.unknown} unknown, ${counts.unchecked} not checked.`;
