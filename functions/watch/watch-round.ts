import type { WatchRecord } from '../../adapters/aws/watch-records.ts';
import type { RoundCache } from '../../chains/index.ts';
import { type ValidatorConfig, chainLabel } from '../../core/config/config.ts';
import { askingOf, episodeAfter } from '../../core/failover/asking.ts';
import { longestWhat } from '../../core/failover/breaker.ts';
import { failoverName } from '../../core/failover/execution-names.ts';
import { holding } from '../../core/failover/pause.ts';
import { alertMs } from '../../core/guard/pace.ts';
import type { ExecutionName, ValidatorId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { durationMs, elapsedMs, type SteadyMs } from '../../core/safety/time.ts';
import { ongoing, withRound } from '../../core/watch/outage.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import {
  verdict,
  verdictStates,
  type Sample,
  type VerdictState,
  judgeSample,
} from '../../core/watch/verdict.ts';
import { readStanding } from '../queries/snapshot.ts';
import type { Deps } from '../middleware/deps.ts';
import { startByItself, type HeldBackBy } from './hourly-limit.ts';
import { lookAgain, noLooks, type JudgedLook, type Looks } from './look-again.ts';
import { noteOutage, type NotedOutage } from './note-outage.ts';
import { page } from './page-people.ts';
import { seeHolder, wordOf, type HolderSeen } from './standstill.ts';

/**
 * One validator in one round of `watch`: look, judge, and start a failover when the verdict says
 * so.
 */

/** What a watcher remembers of one validator between its rounds. */
export interface Watched extends Looks {
  readonly state: VerdictState;
  /** Names this streak of bad rounds; empty while healthy. */
  readonly episode: string;
  readonly paged: boolean;
  /** Paused when it was looked at last; asked for only while it is not healthy. */
  readonly paused: boolean;
  /** The last look at it failed as a whole: nothing is known of it, whatever its state was. */
  readonly unseen: boolean;
  /**
   * The execution that was asked for last: whoever asks for it again is only told that it is there.
   */
  readonly asked: ExecutionName | null;
  /** What kept its failover from starting in the last round; null when nothing did. */
  readonly held: HeldBackBy | null;
  /** When its guards were called last, on this watcher's steady clock; null while it is well. */
  readonly calledMs: SteadyMs | null;
  /** What its holder's guard said last while the whole chain stood still; null while it moves. */
  readonly holder: HolderSeen | null;
  /** What is stored of it, as text; null while nothing is. */
  readonly stored: string | null;
  /** What people are told of this streak; null while it is well. */
  readonly outage: NotedOutage | null;
  /** Its configuration, and when it was read, on this watcher's steady clock. */
  readonly kept: { readonly config: ValidatorConfig; readonly atMs: SteadyMs } | null;
}

export const unwatched: Watched = {
  ...noLooks,
  state: 'healthy',
  episode: '',
  paged: false,
  paused: false,
  unseen: false,
  asked: null,
  held: null,
  calledMs: null,
  holder: null,
  stored: null,
  outage: null,
  kept: null,
};

/**
 * How long a configuration is looked by while all is well: a change of it is followed after this
 * time at the latest.
 */
const keptMs = durationMs(55_000);

/**
 * What is not well is judged by what is configured now. Assess and TakeTerm read it for themselves.
 */
const configOf = async (
  { records, clock }: Pick<Deps, 'records' | 'clock'>,
  validator: ValidatorId,
  before: Watched,
  signal: AbortSignal,
) => {
  const nowMs = clock.steadyMs();
  const { kept, state } = before;
  if (kept !== null && state === 'healthy' && elapsedMs(kept.atMs, nowMs) < keptMs) return kept;
  const found = await records.readConfig(validator, signal);
  return found && { config: found.config, atMs: nowMs };
};

/** Well before a call is old. */
const callEveryMs = durationMs(alertMs / 2);
/** Rounds in a row without a view until people are told. */
const blindRounds = 6;
/**
 * As many samples as anything is judged by: a state that stays is then stored once, and not in each
 * round.
 */
const keptSamples = ({ window, healthy }: ValidatorConfig['policy']['verdict']): number =>
  Math.max(window, healthy, blindRounds);

/** A chain that stopped together with the validator may wait for it. */
const shouldAct = (
  config: ValidatorConfig,
  state: VerdictState,
  holder: HolderSeen | null,
): boolean =>
  (state === 'failing' || (state === 'halted' && holder?.down === true)) &&
  config.policy.mode !== 'watch';

export type WatchNeeds =
  | 'clock'
  | 'randomHex'
  | 'records'
  | 'lease'
  | 'limits'
  | 'workflow'
  | 'notify'
  | 'chains'
  | 'measure'
  | 'lastHeads';

const blind = (samples: readonly Sample[]): boolean =>
  samples.length >= blindRounds &&
  samples
    .slice(-blindRounds)
    .every(({ observations }) =>
      Object.values(observations).every((one) => one === 'unobservable'),
    );

/**
 * Two watchers that see the same failure start one execution: another vantage takes the name that
 * home gave to the streak, if it sees one.
 */
const sharedEpisode = async (
  { records }: Pick<Deps, 'records'>,
  { validator, vantage }: { validator: ValidatorId; vantage: string },
  own: string,
  signal: AbortSignal,
): Promise<string> => {
  if (vantage === homeVantage) return own;
  const home = await records.readWatch(validator, homeVantage, signal);
  return home && home.episode !== '' ? home.episode : own;
};

/**
 * The whole fleet, before anything else is done about this validator: what made it sign twice may
 * be common to all.
 */
const freeze = async (
  deps: Pick<Deps, WatchNeeds>,
  {
    validator,
    vantage,
    what,
  }: { readonly validator: ValidatorId; readonly vantage: string; readonly what: string },
  signal: AbortSignal,
): Promise<void> => {
  const one = {
    kind: 'slashed',
    validator,
    what: what.slice(0, longestWhat),
    by: `watch ${vantage}`,
    atMs: deps.clock.epochMs(),
  } as const;
  if (!(await deps.records.suspect(one, signal))) return;
  const message = `${what} No failover starts and no key is released for any validator until a person has looked. Next: baton breaker`;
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

/** The execution to start now; null while a question is open, was denied, or is not due again. */
const dueExecution = async (
  deps: Pick<Deps, WatchNeeds>,
  of: { config: ValidatorConfig; lease: Lease; vantage: string; episode: string; beganMs: number },
  signal: AbortSignal,
): Promise<ExecutionName | null> => {
  const { validator, term, phase, claim } = of.lease;
  const nowMs = deps.clock.epochMs();
  const attempts = await deps.records.journal.readAttempts(validator, signal).catch(() => []);
  // The execution that took this term has had its answer.
  const others = attempts.map((one) =>
    one.execution === claim && one.move ? { ...one, move: { ...one.move, answerByMs: 0 } } : one,
  );
  const asking = askingOf(others, { beganMs: of.beganMs, nowMs });
  if (asking.state === 'again' && nowMs >= asking.atMs) {
    // The repeat takes the place of the unanswered one in the hourly limit.
    await deps.limits.giveBack(
      chainLabel(of.config.chain),
      { execution: asking.after, calls: false, nowMs },
      signal,
    );
    return failoverName({ validator, term, episode: episodeAfter(asking.after) });
  }
  if (asking.state !== 'first' || phase !== 'HELD') return null;
  const episode = await sharedEpisode(deps, { validator, vantage: of.vantage }, of.episode, signal);
  return failoverName({ validator, term, episode });
};

const textOf = ({ samples, state, episode, paged }: WatchRecord): string =>
  JSON.stringify([samples, state, episode, paged]);

/**
 * Before there is a verdict, and until it is well or a person has answered: the guards are awake
 * when something moves.
 */
const callAgain = async (
  { lease, clock, randomHex }: Pick<Deps, 'lease' | 'clock' | 'randomHex'>,
  {
    validator,
    before,
    changed,
  }: { readonly validator: ValidatorId; readonly before: Watched; readonly changed: boolean },
  signal: AbortSignal,
): Promise<SteadyMs> => {
  const nowMs = clock.steadyMs();
  if (!changed && before.calledMs !== null && elapsedMs(before.calledMs, nowMs) < callEveryMs) {
    return before.calledMs;
  }
  await lease.call(validator, randomHex(8), signal);
  return nowMs;
};

/** One look, and the verdict with the looks before. */
const judgeRound = async (
  deps: Pick<Deps, WatchNeeds>,
  { config, before, round }: { config: ValidatorConfig; before: Watched; round: RoundCache },
  signal: AbortSignal,
): Promise<JudgedLook> => {
  const rule = config.policy.verdict;
  const looked = await lookAgain(deps, { config, before, most: keptSamples(rule), round }, signal);
  // The watch may have been taken over meanwhile: then this is another's to tell.
  signal.throwIfAborted();
  deps.measure.add('ProbeMs', elapsedMs(looked.lookedMs, deps.clock.steadyMs()));
  return { ...looked, verdict: verdict(looked.samples, rule, before.state) };
};

/** @param of.by the round to look in, or what a closer look has found already. */
export const watchOne = async (
  deps: Pick<Deps, WatchNeeds>,
  of: { validator: ValidatorId; vantage: string; before: Watched; by: RoundCache | JudgedLook },
  signal: AbortSignal,
): Promise<{ after: Watched; started: ExecutionName | null }> => {
  const { before, validator, by } = of;
  const isClose = 'verdict' in by;
  const kept = await configOf(deps, validator, isClose ? unwatched : before, signal);
  if (!kept) return { after: { ...before, kept: null }, started: null };
  const { config } = kept;
  const judged = isClose ? by : await judgeRound(deps, { config, before, round: by }, signal);
  const { verdict: now, samples, seen, lookedMs, uncounted } = judged;
  const heads = `${validator} ${of.vantage}`;
  const memories =
    before.lookedMs === null
      ? deps.lastHeads.carriedOn(heads, seen.memories, lookedMs)
      : seen.memories;
  deps.lastHeads.keep(heads, memories, lookedMs);
  const episode = now.state === 'healthy' ? '' : before.episode || deps.randomHex(4);
  // Custody gate has no lease, and nothing that moves.
  const bad = config.custody === 'release' && (now.state === 'suspect' || now.state === 'failing');
  const stands = config.custody === 'release' && now.state === 'halted';
  if (seen.slashed !== null) {
    await freeze(deps, { validator, vantage: of.vantage, what: seen.slashed }, signal);
  }
  // Side by side: nobody signs meanwhile.
  const [calledMs, lease, pause] = await Promise.all([
    bad
      ? callAgain(deps, { validator, before, changed: now.state !== before.state }, signal)
      : null,
    (bad && now.state === 'failing') || stands ? deps.lease.read(validator, signal) : undefined,
    now.state === 'healthy' ? undefined : deps.records.readPause(validator, signal),
  ]);
  const holder =
    stands && lease ? await seeHolder(deps, { lease, before: before.holder }, signal) : null;
  const why = [
    now.sentence,
    ...(holder?.down === true ? [wordOf(holder)] : []),
    ...seen.sentences,
  ].join(' ');
  const round = {
    ...seen,
    state: now.state,
    checks: samples.map((one) => judgeSample(one, config.policy.verdict)),
    nowMs: deps.clock.epochMs(),
  };
  const known = now.state === 'healthy' ? before.outage?.record : ongoing(before.outage?.record);
  // Beside the start of a failover, which does not wait for it.
  const noting =
    now.state === 'healthy' && !known
      ? null
      : noteOutage(
          deps,
          {
            config,
            vantage: of.vantage,
            record: withRound(known, round),
            stored: before.outage?.stored ?? null,
          },
          signal,
        );
  let { paged, asked } = before;
  let paused = false;
  let started: ExecutionName | null = null;
  let held: HeldBackBy | null = null;
  if (now.state === 'healthy') paged = false;
  else {
    paused = holding(pause, deps.clock.epochMs()) !== undefined;
    const streak = { config, vantage: of.vantage, episode, beganMs: known?.beganMs ?? round.nowMs };
    const name =
      !paused && lease && shouldAct(config, now.state, holder)
        ? await dueExecution(deps, { ...streak, lease }, signal)
        : null;
    if (name) {
      const cause = { kind: 'verdict', by: 'watch', reason: why.slice(0, 1_000) } as const;
      const how =
        asked === name ? 'before' : await startByItself(deps, { config, name, cause }, signal);
      if (how === 'started') started = name;
      if (how === 'started' || how === 'before') asked = name;
      else if (how !== 'later') held = how;
    }
    // Where nothing is moved, people are told.
    const onlyTold = config.policy.mode === 'watch' || config.custody === 'gate';
    const tell = (now.state === 'failing' && onlyTold) || now.state === 'halted' || blind(samples);
    if (tell && !paged && !paused) {
      await noting;
      const standing = await readStanding(deps, { validator }, signal);
      paged = await page(deps, { config, state: now.state, why, standing }, signal);
    }
  }
  const record =
    now.state === 'healthy' ? null : { samples: [...samples], state: now.state, episode, paged };
  const stored = record && textOf(record);
  if (stored !== before.stored) {
    await deps.records.writeWatch(validator, of.vantage, record, signal);
  }
  const after = {
    samples,
    uncounted,
    memories,
    lookedMs,
    state: now.state,
    episode,
    paged,
    paused,
    unseen: false,
    asked,
    held,
    calledMs,
    holder,
    stored,
    kept,
    outage: await noting,
  };
  return { after, started };
};

const fleetMetrics = {
  healthy: 'FleetHealthy',
  suspect: 'FleetSuspect',
  failing: 'FleetFailing',
  halted: 'FleetHalted',
  unobservable: 'FleetUnobservable',
} as const;

/**
 * One round in figures.
 * @param whole every watcher of this vantage is there. Rounds beside a silent one do not count, so
 * that its silence pages although others look on.
 */
export const measureRound = (
  measure: Deps['measure'],
  watched: readonly Watched[],
  whole = true,
): void => {
  if (whole) measure.add('WatchRounds', 1);
  // Of a paused validator somebody knows already.
  const counted = watched.filter(({ paused }) => !paused);
  for (const state of verdictStates) {
    measure.add(
      fleetMetrics[state],
      counted.filter((one) => (one.unseen ? 'unobservable' : one.state) === state).length,
    );
  }
  measure.flush();
};

/** What the watcher before knew: only streaks that are not healthy are stored. */
export const resume = async (
  deps: Pick<Deps, 'records'>,
  validator: ValidatorId,
  vantage: string,
  signal: AbortSignal,
): Promise<Watched> => {
  const known = await deps.records.readWatch(validator, vantage, signal);
  if (!known) return unwatched;
  const { samples, state, episode, paged } = known;
  const record = ongoing(await deps.records.journal.readOutage(validator, vantage, signal));
  const outage = record ? { record, stored: { state: record.state, atMs: 0 } } : null;
  return { ...unwatched, samples, state, episode, paged, outage, stored: textOf(known) };
};
