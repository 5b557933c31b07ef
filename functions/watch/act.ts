import { chainLabel } from '../../core/config/config.ts';
import { maxDescriptionLength } from '../../core/failover/breaker.ts';
import type { ExecutionName, ValidatorId } from '../../core/safety/ids.ts';
import type { Decision, Observed, StartAction } from '../../core/watch/decide.ts';
import type { Deps } from '../middleware/deps.ts';
import { readStatusLine } from '../queries/snapshot.ts';
import { startAutomaticFailover } from './hourly-limit.ts';
import { pageOperators } from './page-operators.ts';
import type { WatchDeps, WatchState } from './watch-state.ts';

/** The last step of a round: carries out the decision. Every action can safely be repeated. */

/**
 * Freezes the whole fleet before anything else is done about this validator, because the cause of a
 * double signature may affect all of them.
 */
export const freezeFleet = async (
  deps: Pick<Deps, WatchDeps>,
  {
    validator,
    vantage,
    evidence,
  }: { readonly validator: ValidatorId; readonly vantage: string; readonly evidence: string },
  signal: AbortSignal,
): Promise<void> => {
  const suspicion = {
    kind: 'slashed',
    validator,
    what: evidence.slice(0, maxDescriptionLength),
    by: `watch ${vantage}`,
    atMs: deps.clock.epochMs(),
  } as const;
  if (!(await deps.records.suspect(suspicion, signal))) return;
  const message = `${evidence} No failover starts and no key is released for any validator until a person has looked. Next: baton breaker`;
  await deps.notify.send(
    {
      kind: 'trouble',
      subject: `Baton: the fleet is frozen, ${validator} may be slashed`,
      message,
      validator,
    },
    signal,
  );
};

type StartOutcome = Pick<WatchState, 'lastRequested' | 'held'> & {
  readonly started: ExecutionName | null;
};

export type Outcome = StartOutcome & Pick<WatchState, 'paged'>;

const startExecution = async (
  deps: Pick<Deps, WatchDeps>,
  { config, details, nowMs }: Observed,
  { name, replaces, lastRequested }: StartAction & Pick<WatchState, 'lastRequested'>,
  signal: AbortSignal,
): Promise<StartOutcome> => {
  if (replaces !== null) {
    await deps.limits.releaseSlot(
      chainLabel(config.chain),
      { execution: replaces, calls: false, nowMs },
      signal,
    );
  }
  const unchanged = { started: null, lastRequested, held: null };
  if (lastRequested === name) return unchanged;
  const cause = { kind: 'verdict', by: 'watch', reason: details.slice(0, 1_000) } as const;
  const result = await startAutomaticFailover(deps, { config, name, cause }, signal);
  if (result === 'started') return { started: name, lastRequested: name, held: null };
  if (result === 'before') return { ...unchanged, lastRequested: name };
  return result === 'later' ? unchanged : { ...unchanged, held: result };
};

/** @param options.outageWrite a page waits for it, because it quotes the stored outage. */
export const act = async (
  deps: Pick<Deps, WatchDeps>,
  options: {
    observed: Observed;
    decision: Decision;
    before: WatchState;
    outageWrite: Promise<unknown> | null;
  },
  signal: AbortSignal,
): Promise<Outcome> => {
  const { observed, decision, before } = options;
  const { config, verdict: state, details } = observed;
  const { lastRequested } = before;
  let outcome: Outcome = {
    started: null,
    lastRequested,
    held: null,
    paged: before.paged && state !== 'healthy',
  };
  for (const action of decision.actions) {
    if (action.kind === 'start') {
      const result = await startExecution(deps, observed, { ...action, lastRequested }, signal);
      outcome = { ...outcome, ...result };
    } else {
      await options.outageWrite;
      const status = await readStatusLine(deps, { validator: config.id }, signal);
      const paged = await pageOperators(deps, { config, state, details, status }, signal);
      outcome = { ...outcome, paged };
    }
  }
  return outcome;
};
