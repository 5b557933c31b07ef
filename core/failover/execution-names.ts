import { hashJson } from '../canonical.ts';
import { BatonError } from '../errors.ts';
import { executionName, type ExecutionName, type Term, type ValidatorId } from '../safety/ids.ts';

/**
 * The execution name is derived from the validator, term and episode, so that Step Functions
 * refuses a duplicate start.
 * @throws BatonError InputInvalid if the episode does not fit.
 */
export const failoverName = (options: {
  validator: ValidatorId;
  term: Term;
  episode: string;
}): ExecutionName => {
  const name = `${options.validator}.t${options.term}.${options.episode}`;
  const parsed = executionName.safeParse(name);
  if (!parsed.success) {
    throw new BatonError(
      'InputInvalid',
      `execution name ${name} is not valid: expected 1–80 of A–Z, a–z, 0–9, _, . and -`,
      {
        field: 'episode',
        fix: 'Use a shorter name.',
      },
    );
  }
  return parsed.data;
};

/** Every watcher derives the same name for the retry of an execution, so it starts only once. */
export const retryName = (options: {
  validator: ValidatorId;
  term: Term;
  after: ExecutionName;
}): ExecutionName =>
  failoverName({ ...options, episode: `again-${hashJson(options.after).slice(0, 8)}` });

export const isRetry = (execution: string): boolean => /\.t\d+\.again-/.test(execution);

export const isByHand = (execution: string): boolean => /\.t\d+\.by-hand-/.test(execution);

export const isStartedInTerm = (execution: string, term: Term): boolean =>
  execution.includes(`.t${term}.`);

/**
 * The schedule starts `there` and `back`. An operator starts `real`, which does both legs in a row.
 */
export type DrillLeg = 'there' | 'back' | 'real';

/**
 * Drills have recognizable names, so that the history, reports and the circuit breaker can
 * distinguish them from real failovers.
 */
export const drillName = (options: {
  validator: ValidatorId;
  term: Term;
  way: DrillLeg;
  suffix: string;
}): ExecutionName =>
  failoverName({
    validator: options.validator,
    term: options.term,
    episode: `drill-${options.way}-${options.suffix}`,
  });

/** True if the execution is a drill, optionally of the given leg. */
export const isDrill = (execution: string, way?: DrillLeg): boolean => {
  const actualWay = /^[a-z0-9-]+\.t\d+\.drill-(there|back|real)-/.exec(execution)?.[1];
  return actualWay !== undefined && (way === undefined || way === actualWay);
};

/** True for the execution of a move of a drain or a return. */
export const isDrainMove = (execution: string): boolean =>
  /\.t\d+\.(?:drain|return)-[a-f0-9]{12}$/.test(execution);

export const parseValidatorFromExecution = (execution: string): string =>
  execution.replace(/\.t\d+\..*$/, '');
