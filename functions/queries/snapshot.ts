import type { TableSafety } from '../../adapters/aws/table.ts';
import type { Attempt } from '../../core/failover/attempts.ts';
import type { Frozen } from '../../core/failover/breaker.ts';
import type { SurveyNote } from '../../core/fleet/survey-notes.ts';
import { isPending } from '../../core/approvals/answer.ts';
import type { ExecutionName, ValidatorId } from '../../core/safety/ids.ts';
import type { ValidatorSnapshot } from '../../core/view/snapshot.ts';
import { standingOf } from '../../core/view/standing.ts';
import { homeVantage, watcherName } from '../../core/watch/shard.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import { frozenNow } from './breaker.ts';
import { type Reading, readOne } from './reading.ts';
import type { Sources } from './sources.ts';

/**
 * Reads the facts of core/view/: for the terminal, the page, the survey and the workflow's ends.
 */

export type SnapshotSources = Pick<
  Sources,
  'clock' | 'records' | 'lease' | 'approvals' | 'workflow' | 'tableCheck'
> & {
  /** How many watchers share the fleet. */
  readonly watchShards: number;
};

/** What holds for every validator. */
export interface FleetFacts {
  readonly frozen: Frozen | null;
  readonly table: TableSafety;
  readonly watchAlive: boolean | null;
  /** Watchers that take no round while others do, which then look at their validators too. */
  readonly silentWatchers: readonly string[];
  /** Null when they could not be read. */
  readonly notes: ReadonlyMap<string, SurveyNote> | null;
}

/** Six rounds, which leaves room for the reader's clock. */
const watchSilentMs = 30_000;

const readWatchers = async (
  { records, clock, watchShards }: SnapshotSources,
  signal: AbortSignal,
): Promise<Pick<FleetFacts, 'watchAlive' | 'silentWatchers'>> => {
  const names = Array.from({ length: watchShards }, (_, shard) => watcherName(homeVantage, shard));
  const alive = await Promise.all(
    names.map(async (name) => {
      const found = await records.readWatcher(name, signal).catch(() => null);
      if (found === undefined) return false;
      return found?.atMs === undefined ? null : clock.epochMs() - found.atMs < watchSilentMs;
    }),
  );
  if (!alive.includes(true)) {
    return { watchAlive: alive.includes(null) ? null : false, silentWatchers: [] };
  }
  return { watchAlive: true, silentWatchers: names.filter((_, shard) => alive[shard] === false) };
};

/** @throws BatonError LeaseUnreachable when the breaker cannot be read. */
export const readFleetFacts = async (
  sources: SnapshotSources,
  validators: readonly ValidatorId[],
  signal: AbortSignal,
): Promise<FleetFacts> => {
  const [frozen, table, watchers, notes] = await Promise.all([
    frozenNow(sources, signal),
    sources.tableCheck.safety(signal),
    readWatchers(sources, signal),
    sources.records.journal.readSurvey(validators, signal).catch(() => null),
  ]);
  return { frozen, table, ...watchers, notes };
};

/** An execution counts as running unless the service says that it has ended. */
const runningOf = async (
  { workflow, clock }: SnapshotSources,
  { lease, open, claimRunning }: Reading,
  attempts: readonly Attempt[],
  signal: AbortSignal,
): Promise<ExecutionName[]> => {
  const driving = lease && lease.phase !== 'HELD' && claimRunning ? [lease.claim] : [];
  const asking = open && isPending(open, clock.epochMs()) ? [open.execution] : [];
  // One that has settled its term only waits out the quarantine.
  const planned = attempts
    .filter(({ move, end, execution }) => move && !end && execution !== lease?.claim)
    .slice(0, 1);
  const others = [...new Set([...asking, ...planned.map(({ execution }) => execution)])].filter(
    (name) => !driving.includes(name),
  );
  const runs = await Promise.all(
    others.map((name) => workflow.isRunning(name, signal).catch(() => true)),
  );
  return [...driving, ...others.filter((_, index) => runs[index])];
};

/** @param of.whole read attempts and outage also where nothing is wrong. */
export const snapshotOf = async (
  sources: SnapshotSources,
  {
    reading,
    facts,
    whole,
  }: { readonly reading: Reading; readonly facts: FleetFacts; readonly whole: boolean },
  signal: AbortSignal,
): Promise<ValidatorSnapshot> => {
  const { validator, lease, verdict, quarantined } = reading;
  const { journal } = sources.records;
  const isQuiet =
    verdict === 'healthy' && (lease?.phase ?? 'HELD') === 'HELD' && quarantined.length === 0;
  const [attempts, outage] =
    isQuiet && !whole
      ? [[], undefined]
      : await Promise.all([
          journal.readAttempts(validator, signal).catch(() => []),
          journal.readOutage(validator, homeVantage, signal).catch(() => undefined),
        ]);
  const note = facts.notes?.get(validator);
  return {
    ...reading,
    pause: reading.paused ? reading.pause : undefined,
    frozen: facts.frozen,
    watchAlive: facts.watchAlive,
    restored: facts.table.next !== undefined,
    attempts,
    outage,
    running: await runningOf(sources, reading, attempts, signal),
    reports: reading.looks[0] ?? {},
    notes: [note?.reports, outage?.reports].filter((one) => one !== undefined),
    head: note?.heads[1] ?? null,
    atMs: reading.atMs,
  };
};

/** @param of.atOnce how many validators are read concurrently. */
export const readSnapshots = async (
  sources: SnapshotSources,
  { validators, atOnce }: { readonly validators: readonly ValidatorId[]; readonly atOnce: number },
  signal: AbortSignal,
): Promise<FleetFacts & { readonly all: ValidatorSnapshot[] }> => {
  const facts = await readFleetFacts(sources, validators, signal);
  const all = await mapConcurrently(validators, atOnce, async (validator) => {
    const reading = await readOne(sources, { validator, vantage: homeVantage }, signal);
    return snapshotOf(sources, { reading, facts, whole: validators.length === 1 }, signal);
  });
  return { ...facts, all };
};

export const readSnapshot = async (
  sources: SnapshotSources,
  validator: ValidatorId,
  signal: AbortSignal,
): Promise<ValidatorSnapshot> => {
  const { all } = await readSnapshots(sources, { validators: [validator], atOnce: 1 }, signal);
  return all[0] as ValidatorSnapshot;
};

/** What stands above a question; undefined when it cannot be read, which holds no question back. */
export const readStanding = (
  { records, lease: leases, clock }: Pick<Sources, 'records' | 'lease' | 'clock'>,
  { validator, execution }: { readonly validator: ValidatorId; readonly execution?: string },
  signal: AbortSignal,
): Promise<string | undefined> =>
  Promise.all([
    records.readConfig(validator, signal),
    leases.read(validator, signal),
    records.journal.readOutage(validator, homeVantage, signal),
  ]).then(
    ([found, lease, outage]) => {
      // Assess lets an execution ask only when no other one drives the term.
      const claimRunning = execution === undefined || execution === lease?.claim;
      return standingOf(
        { validator, config: found?.config, lease, outage, claimRunning },
        clock.epochMs(),
      );
    },
    () => undefined,
  );
