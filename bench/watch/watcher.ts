import { dynamo } from '../../adapters/aws/clients.ts';
import { LeaseStore } from '../../adapters/aws/stores/lease.ts';
import { createRecords } from '../../adapters/aws/stores/records.ts';
import { RoundCache } from '../../chains/index.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { durationMs, elapsedMs, type DurationMs } from '../../core/safety/time.ts';
import { watcherName, homeVantage } from '../../core/watch/shard.ts';
import { LastHeads } from '../../functions/cache/last-heads.ts';
import type { Deps } from '../../functions/middleware/deps.ts';
import * as make from '../../functions/middleware/make.ts';
import { Shards } from '../../functions/watch/shards.ts';
import { FleetWatcher } from '../../functions/watch/watch-fleet.ts';
import { emitRoundMetrics, watchValidator } from '../../functions/watch/watch-round.ts';
import {
  initialWatchState,
  type WatchState,
  type WatchDeps,
} from '../../functions/watch/watch-state.ts';
import { systemClock } from '../../adapters/os/clock.ts';

/**
 * The benchmark's watcher. It runs rounds as functions/watch/watch.ts does, or for comparison
 * without shared requests, twenty validators at a time. It is configured by the BENCH_… variables
 * and sends its result to the parent process.
 */

export interface WatcherResult {
  readonly roundsMs: readonly number[];
  /** How long it took to determine its share. */
  readonly sharedMs: number;
  readonly looked: number;
  /** The peak memory use over the whole run. */
  readonly peakRssMb: number;
  /** Verdicts of the last round. */
  readonly states: Readonly<Record<string, number>>;
}

const everyMs = durationMs(5_000);
const maxRoundMs = durationMs(120_000);
const concurrency = 20;

const number = (name: string): number => Number(process.env[name]);

/** Executions, notifications and commands are faked, because those services are not being measured. */
const deps: Pick<Deps, WatchDeps> = {
  lastHeads: new LastHeads(),
  ...{
    clock: systemClock,
    randomHex: make.randomHex(),
    records: make.fleetRecords(),
    lease: make.fleetLease(),
    chains: make.watchChains(),
  },
  limits: make.fleetLimits(),
  approvals: make.approvals(),
  tableCheck: make.tableCheck(),
  executions: { find: async () => ({ status: 'RUNNING' }), history: async () => [] },
  taskCanceller: { sendReplaced: async () => undefined, sendWithdrawn: async () => undefined },
  ...{
    workflow: { start: async () => true } as unknown as Deps['workflow'],
    notify: { send: async () => true },
    inspectCommand: { sendOnce: async () => 'ping', result: async () => ({ outcome: 'pending' }) },
    metrics: make.metrics(),
  },
};

const lockStep = (fleet: readonly ValidatorId[]) => {
  const table = { client: dynamo({ region: 'us-east-1' }), table: 'baton' };
  const states = new Map<ValidatorId, WatchState>();
  const watchSingle = async (validator: ValidatorId): Promise<void> => {
    // A new reader each time, so that nothing is cached from the previous round.
    const freshDeps = { ...deps, records: createRecords(table), lease: new LeaseStore(table) };
    const options = {
      validator,
      vantage: homeVantage,
      before: states.get(validator) ?? initialWatchState,
      source: new RoundCache(),
    };
    states.set(
      validator,
      (await watchValidator(freshDeps, options, systemClock.timeout(maxRoundMs))).after,
    );
  };
  return {
    round: async (): Promise<void> => {
      for (let from = 0; from < fleet.length; from += concurrency) {
        await Promise.all(fleet.slice(from, from + concurrency).map(watchSingle));
      }
    },
    getStates: (): WatchState[] => [...states.values()],
    stop: async (): Promise<void> => undefined,
  };
};

const never = new AbortController().signal;
const fleet = await deps.records.readFleet(never);
const watcher =
  process.env['BENCH_MODE'] === 'lock-step'
    ? lockStep(fleet)
    : new FleetWatcher(deps, { vantage: homeVantage, stillOwnsShard: async () => true }, never);
const [shard = 0, shards = 1] = String(process.env['BENCH_SHARD']).split('/').map(Number);
const owner = make.randomHex()(8);
let beats = 0;
/**
 * The other watchers are measured separately. Here they all appear alive, with the same plan as
 * this one.
 */
const others = {
  readShardKey: deps.records.readShardKey.bind(deps.records),
  readWatcher: async () => ({
    owner,
    generation: 1,
    round: (beats += 1),
    plan: sharding.getPlanDigest(),
  }),
};
const sharding: Shards = new Shards(
  { records: others, clock: systemClock },
  { vantage: homeVantage, shard, shards },
);
const beganMs = systemClock.monotonicMs();
if (shards > 1) await sharding.buildPlan(fleet, never);
const sharedMs = elapsedMs(beganMs, systemClock.monotonicMs());
await sharding.pollPeers(never);
const name = watcherName(homeVantage, shard);
await deps.records.takeWatcher(name, { owner, plan: sharding.getPlanDigest() }, never);
let assigned: readonly ValidatorId[] = [];
const roundsMs: DurationMs[] = [];
for (let round = 0; round < number('BENCH_ROUNDS'); round += 1) {
  const startedMs = systemClock.monotonicMs();
  await deps.records.keepWatcher(name, { owner, atMs: systemClock.epochMs() }, never);
  await sharding.pollPeers(never);
  assigned = sharding.selectOwn(fleet);
  await watcher.round(assigned, maxRoundMs);
  emitRoundMetrics(deps.metrics, watcher.getStates());
  roundsMs.push(elapsedMs(startedMs, systemClock.monotonicMs()));
  process.send?.('round');
  await systemClock.sleep(
    durationMs(Math.max(0, everyMs - elapsedMs(startedMs, systemClock.monotonicMs()))),
  );
}
await watcher.stop();
const states: Record<string, number> = {};
for (const { state, probeFailed: unseen } of watcher.getStates()) {
  states[unseen ? 'unseen' : state] = (states[unseen ? 'unseen' : state] ?? 0) + 1;
}
const result: WatcherResult = {
  roundsMs,
  sharedMs,
  looked: assigned.length,
  peakRssMb: Math.round(process.resourceUsage().maxRSS / 1_024),
  states,
};
process.send?.(result);
process.disconnect();
