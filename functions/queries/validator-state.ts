import { logFailure } from '../../adapters/os/failure-log.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { getActivePause } from '../../core/failover/limits/pause.ts';
import {
  findBlockingError,
  type StoredFact,
  type StoredFacts,
  type UnknownFacts,
} from '../../core/failover/readiness/validator-state.ts';
import type { ExecutionName } from '../../core/safety/ids.ts';
import { acceptsEvidence } from '../../core/safety/proofs.ts';
import { durationMs } from '../../core/safety/time.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import { readFreeze } from './breaker.ts';
import { readGuardFacts } from './guard-facts.ts';
import { createLoadReader, listStandbyIds, type LoadReader } from './placement.ts';
import { readPendingOrders } from './power-orders.ts';
import { findQuarantined } from './quarantine.ts';
import { readReports } from './reports.ts';
import type { Sources } from './sources.ts';
import { readConfirmedSwitches } from './switches.ts';
import { inspectTableIdentity } from './table-identity.ts';
import { isClaimActive } from './validator.ts';

/** The one query for the facts that decide whether a validator can fail over. */

export interface StateQuery<Fact extends StoredFact> {
  readonly config: ValidatorConfig;
  /** For a caller with a budget of reads. The result's type has only these facts. Default: all. */
  readonly only?: readonly Fact[];
  /** A failed read of one of these throws at once: in an outage, the others may hang. */
  readonly required?: readonly StoredFact[];
  /** Facts that the caller has already read. */
  readonly known?: Partial<StoredFacts>;
  /** The execution that asks. Its own claim does not count as running. */
  readonly execution?: ExecutionName;
  /** Lets the validators of a fleet share the reads of their machines. */
  readonly readLoads?: LoadReader;
}

export type StoredState<Fact extends StoredFact = StoredFact> = Pick<StoredFacts, Fact> & {
  readonly config: ValidatorConfig;
  readonly unknown: UnknownFacts;
};

type StateSources<Fact extends StoredFact> = Pick<
  Sources,
  | 'clock'
  | 'records'
  | 'lease'
  | (Fact extends 'claimRunning' ? 'workflow' : never)
  | (Fact extends 'here' ? 'tableCheck' : never)
>;

/** A failover must not wait long for what only ranks its standbys. */
const factsMs = durationMs(2_000);

type Readers = { readonly [Fact in StoredFact]: () => Promise<StoredFacts[Fact]> };

const createReaders = (
  sources: StateSources<StoredFact>,
  { config, known = {}, execution, readLoads }: StateQuery<StoredFact>,
  signal: AbortSignal,
): Readers => {
  const { records, clock } = sources;
  const nodes = config.nodes.map(({ id }) => id);
  let leaseRead = 'lease' in known ? Promise.resolve(known.lease) : undefined;
  const readLease: Readers['lease'] = () => (leaseRead ??= sources.lease.read(config.id, signal));
  let reportsRead = known.reports && Promise.resolve(known.reports);
  const readAllReports: Readers['reports'] = () =>
    (reportsRead ??= readReports(sources, config.id, nodes, signal));
  return {
    lease: readLease,
    reports: readAllReports,
    guardFacts: async () => {
      const reports = await readAllReports();
      return readGuardFacts(sources, reports, AbortSignal.any([signal, clock.timeout(factsMs)]));
    },
    quarantined: () => findQuarantined(sources, config.id, nodes, signal),
    pendingOrders: async () =>
      readPendingOrders(sources, { config, lease: await readLease() }, signal),
    paused: async () =>
      getActivePause(await records.readPause(config.id, signal), clock.epochMs()) ?? null,
    frozen: () => readFreeze(sources, signal),
    history: () => records.readHistory(config.id, signal),
    attempts: () => records.journal.readAttempts(config.id, signal),
    outage: () => records.journal.readOutage(config.id, homeVantage, signal),
    drains: () => records.drains.readExcluded(signal),
    confirmedSwitches: () => readConfirmedSwitches(sources, config, signal),
    loads: async () => {
      const standbys = listStandbyIds(config, await readLease());
      return (readLoads ?? createLoadReader(sources, signal))(config, standbys);
    },
    claimRunning: async () => {
      const lease = await readLease();
      if (!lease || lease.phase === 'HELD' || lease.claim === execution) return false;
      // An execution need not read the lease again: its conditional write detects a change.
      return execution
        ? sources.workflow.isRunning(lease.claim, signal)
        : isClaimActive(sources, lease, signal);
    },
    here: async () => {
      const lease = await readLease();
      if (!lease || config.custody !== 'release') return null;
      const relinquishes = acceptsEvidence(config.policy, 'relinquished');
      return inspectTableIdentity(sources, { config, lease, relinquishes }, signal);
    },
  };
};

/** What stands in for an unknown fact. No node is ready whose report or quarantine is unknown. */
const getPlaceholders = ({ nodes }: ValidatorConfig): StoredFacts => ({
  lease: undefined,
  reports: {},
  guardFacts: undefined,
  quarantined: nodes.map(({ id }) => id),
  pendingOrders: undefined,
  paused: null,
  frozen: null,
  history: [],
  attempts: [],
  outage: undefined,
  drains: null,
  loads: null,
  claimRunning: true,
  here: null,
  confirmedSwitches: [],
});

/** Unless it is required, a failed read is listed in `unknown`, and does not stop the others. */
export const readValidatorState = async <Fact extends StoredFact = StoredFact>(
  sources: StateSources<NoInfer<Fact>>,
  query: StateQuery<Fact>,
  signal: AbortSignal,
): Promise<StoredState<Fact>> => {
  const { config, known = {} } = query;
  const readers = createReaders(sources, query, signal);
  const unknown: Partial<Record<StoredFact, Error>> = {};
  const read = async (fact: Fact): Promise<[Fact, unknown]> => {
    try {
      return [fact, fact in known ? known[fact] : await readers[fact]()];
    } catch (error) {
      if (query.required?.includes(fact)) throw error;
      logFailure(`Reading the state of ${config.id} (${fact})`, error);
      unknown[fact] = error as Error;
      return [fact, getPlaceholders(config)[fact]];
    }
  };
  const entries = await Promise.all((query.only ?? (Object.keys(readers) as Fact[])).map(read));
  return { ...(Object.fromEntries(entries) as Pick<StoredFacts, Fact>), config, unknown };
};

/** @throws the error of a read without which no move can be decided. */
export const requireValidatorState: typeof readValidatorState = async (sources, query, signal) => {
  const facts = Object.keys(getPlaceholders(query.config)) as StoredFact[];
  const required = facts.filter((fact) => fact !== 'attempts' && fact !== 'outage');
  const state = await readValidatorState(sources, { ...query, required }, signal);
  const error = findBlockingError(state);
  if (error) throw error;
  return state;
};
