import { dynamo } from '../../adapters/aws/clients.ts';
import { LeaseStore } from '../../adapters/aws/lease.ts';
import { createRecords } from '../../adapters/aws/records.ts';
import { RoundCache } from '../../chains/index.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { durationMs, elapsedMs, type DurationMs } from '../../core/safety/time.ts';
import { watcherName, homeVantage } from '../../core/watch/shard.ts';
import { LastHeads } from '../../functions/cache/last-heads.ts';
import type { Deps } from '../../functions/middleware/deps.ts';
import * as make from '../../functions/middleware/make.ts';
import { Shards } from '../../functions/watch/shards.ts';
import { FleetWatcher } from '../../functions/watch/watch-fleet.ts';
import {
  emitRoundMetrics,
  initialWatchState,
  watchValidator,
  type WatchState,
  type WatchDeps,
} from '../../functions/watch/watch-round.ts';
import { systemClock } from '../../adapters/os/clock.ts';

/**
 * The watcher of the bench: its rounds as functions/watch/watch.ts makes them, or, to compare, each
 * validator asking all for itself, twenty at a time. Told by BENCH_… what to do; tells one line of
 * JSON.
 */

export interface Told {
  readonly roundsMs: readonly number[];
  /** What it took to know which are its own. */
  readonly sharedMs: number;
  readonly looked: number;
  /** What was under way when all of it was measured. */
  readonly peakRssMb: number;
  /** Verdicts of the last round. */
  readonly states: Readonly<Record<string, number>>;
}

const everyMs = durationMs(5_000);
const longestRoundMs = durationMs(120_000);
const abreast = 20;

const number = (name: string): number => Number(process.env[name]);

/** Nothing is started and nobody is told: those services are not what is measured. */
const deps: Pick<Deps, WatchDeps> = {
  lastHeads: new LastHeads(),
  ...{
    clock: systemClock,
    randomHex: make.randomHex(),
    records: make.fleetRecords(),
    lease: make.fleetLease(),
    chains: make.chains(),
  },
  limits: make.fleetLimits(),
  ...{
    workflow: { start: async () => true } as unknown as Deps['workflow'],
    notify: { send: async () => true },
    measure: make.measure(),
  },
};

const lockStep = (fleet: readonly ValidatorId[]) => {
  const table = { client: dynamo({ region: 'us-east-1' }), table: 'baton' };
  const known = new Map<ValidatorId, WatchState>();
  const one = async (validator: ValidatorId): Promise<void> => {
    // A reader of its own each time: it knows nothing of the round before.
    const own = { ...deps, records: createRecords(table), lease: new LeaseStore(table) };
    const of = {
      validator,
      vantage: homeVantage,
      before: known.get(validator) ?? initialWatchState,
      source: new RoundCache(),
    };
    known.set(
      validator,
      (await watchValidator(own, of, systemClock.timeout(longestRoundMs))).after,
    );
  };
  return {
    round: async (): Promise<void> => {
      for (let from = 0; from < fleet.length; from += abreast) {
        await Promise.all(fleet.slice(from, from + abreast).map(one));
      }
    },
    getStates: (): WatchState[] => [...known.values()],
    stop: async (): Promise<void> => undefined,
  };
};

const never = new AbortController().signal;
const fleet = await deps.records.readFleet(never);
const watching =
  process.env['BENCH_MODE'] === 'lock-step'
    ? lockStep(fleet)
    : new FleetWatcher(deps, { vantage: homeVantage, stillOwnsShard: async () => true }, never);
const [shard = 0, shards = 1] = String(process.env['BENCH_SHARD']).split('/').map(Number);
const owner = make.randomHex()(8);
let beats = 0;
/**
 * The others are measured one after the other; here all of them live, and share as this one does.
 */
const others = {
  readShardKey: deps.records.readShardKey.bind(deps.records),
  readWatcher: async () => ({
    owner,
    generation: 1,
    round: (beats += 1),
    plan: sharing.getPlanDigest(),
  }),
};
const sharing: Shards = new Shards(
  { records: others, clock: systemClock },
  { vantage: homeVantage, shard, shards },
);
const beganMs = systemClock.monotonicMs();
if (shards > 1) await sharing.buildPlan(fleet, never);
const sharedMs = elapsedMs(beganMs, systemClock.monotonicMs());
await sharing.pollPeers(never);
const name = watcherName(homeVantage, shard);
await deps.records.takeWatcher(name, { owner, plan: sharing.getPlanDigest() }, never);
let mine: readonly ValidatorId[] = [];
const roundsMs: DurationMs[] = [];
for (let round = 0; round < number('BENCH_ROUNDS'); round += 1) {
  const startedMs = systemClock.monotonicMs();
  await deps.records.keepWatcher(name, { owner, atMs: systemClock.epochMs() }, never);
  await sharing.pollPeers(never);
  mine = sharing.selectOwn(fleet);
  await watching.round(mine, longestRoundMs);
  emitRoundMetrics(deps.measure, watching.getStates());
  roundsMs.push(elapsedMs(startedMs, systemClock.monotonicMs()));
  process.send?.('round');
  await systemClock.sleep(
    durationMs(Math.max(0, everyMs - elapsedMs(startedMs, systemClock.monotonicMs()))),
  );
}
await watching.stop();
const states: Record<string, number> = {};
for (const { state, probeFailed: unseen } of watching.getStates()) {
  states[unseen ? 'unseen' : state] = (states[unseen ? 'unseen' : state] ?? 0) + 1;
}
const told: Told = {
  roundsMs,
  sharedMs,
  looked: mine.length,
  peakRssMb: Math.round(process.resourceUsage().maxRSS / 1_024),
  states,
};
process.send?.(told);
process.disconnect();
