import { chainLabel } from '../../core/config/config.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { durationMs, elapsedMs, type DurationMs } from '../../core/safety/time.ts';
import { watcherName, homeVantage, canaryWatcher } from '../../core/watch/shard.ts';
import { LastHeads } from '../cache/last-heads.ts';
import { watch as contract } from '../contract.ts';
import type { Deps } from '../middleware/deps.ts';
import { handlerOf, type Task } from '../middleware/handler.ts';
import { logFailure } from '../middleware/log.ts';
import * as make from '../middleware/make.ts';
import { tellHeld } from './hourly-limit.ts';
import { Shards } from './shards.ts';
import { Watching } from './watch-fleet.ts';
import { measureRound, type Watched, type WatchNeeds } from './watch-round.ts';

/** Of this process. */
const headsHere = new LastHeads();
const defaultProbeMs = durationMs(5_000);
const maxRounds = 600;

type KeptConfigs = ReadonlyMap<ValidatorId, NonNullable<Watched['kept']>>;

const readConfigs = async (
  { records, clock }: Pick<Deps, 'records' | 'clock'>,
  fleet: readonly ValidatorId[],
  signal: AbortSignal,
): Promise<KeptConfigs> => {
  const atMs = clock.steadyMs();
  const configs = await Promise.all(
    fleet.map((id) =>
      records.readConfig(id, signal).catch((error: unknown) => {
        logFailure(`Could not read the configuration of ${id}.`, error);
      }),
    ),
  );
  return new Map(
    configs.flatMap((found) => (found ? [[found.config.id, { config: found.config, atMs }]] : [])),
  );
};

const smallestProbeMs = (kept: KeptConfigs): number =>
  Math.min(...[...kept.values()].map(({ config }) => config.timing.probeMs));

/**
 * Of each chain whose failovers are held back, people are told once. What cannot be told now is
 * told after a later round.
 */
const tellAll = async (
  deps: Pick<Deps, WatchNeeds>,
  watched: readonly Watched[],
  signal: AbortSignal,
): Promise<void> => {
  const seen = watched.flatMap(({ kept, state, held }) =>
    kept ? [{ config: kept.config, chain: chainLabel(kept.config.chain), state, held }] : [],
  );
  for (const chain of new Set(seen.flatMap((one) => (one.held ? [one.chain] : [])))) {
    const all = seen.filter((one) => one.chain === chain);
    const first = all.find(({ held }) => held !== null);
    const failing = all.filter(({ state }) => state === 'failing').length;
    if (first?.held) {
      await tellHeld(
        deps,
        { held: first.held, config: first.config, seen: { failing, all: all.length } },
        signal,
      ).catch((error: unknown) => {
        logFailure(`Could not notify operators that failovers on ${chain} are held back.`, error);
      });
    }
  }
};

/**
 * Started each minute; looks every few seconds until the next invocation takes over. It goes on
 * past the minute until then, so there is no gap; each round is counted only while the watch is
 * ours, so there is no overlap.
 */
export const watch: Task<typeof contract, WatchNeeds> = async (
  input,
  deps,
  signal,
  remainingMs,
) => {
  const { clock } = deps;
  const vantage = input.vantage ?? homeVantage;
  const { shard = 0, shards = 1 } = input;
  const sharing = new Shards(deps, { vantage, shard, shards });
  await sharing.begin(signal);
  const canaries = input.canaries?.split(',');
  const fleet = (await deps.records.readFleet(signal)).filter(
    (id) => canaries?.includes(id) ?? true,
  );
  // The only watcher reads all of each configuration: it looks at them all.
  const kept: KeptConfigs = shards === 1 ? await readConfigs(deps, fleet, signal) : new Map();
  const askedMs = shards === 1 ? smallestProbeMs(kept) : await sharing.share(fleet, signal);
  const everyMs = Math.min(defaultProbeMs, askedMs ?? defaultProbeMs);
  const name = canaries ? canaryWatcher(vantage) : watcherName(vantage, shard);
  const owner = deps.randomHex(8);
  await deps.records.takeWatcher(name, { owner, plan: sharing.plan() }, signal);
  const isOurs = (): Promise<boolean> =>
    deps.records.keepWatcher(name, { owner, atMs: clock.epochMs() }, signal);
  const watching = new Watching(deps, { vantage, isOurs, kept }, signal);
  let rounds = 0;
  let looked = fleet.length;
  const told = (how: string) => ({
    rounds,
    started: watching.started,
    sentence: `Looked ${rounds} times at ${looked} validators; ${how}.`,
  });
  try {
    for (; rounds < maxRounds && remainingMs() > 2 * everyMs; rounds += 1) {
      const roundMs = clock.steadyMs();
      const leftMs = (): DurationMs =>
        durationMs(Math.max(0, everyMs - elapsedMs(roundMs, clock.steadyMs())));
      if (!(await isOurs())) {
        return told('the next watcher took over');
      }
      await sharing.look(signal);
      const mine = sharing.mine(fleet);
      looked = mine.length;
      const round = async (): Promise<void> => {
        await watching.round(mine, leftMs());
        // The canaries' rounds would hide that the fleet's watcher is silent.
        if (!canaries) measureRound(deps.measure, watching.all(), sharing.whole());
        await tellAll(deps, watching.all(), signal);
      };
      // The bell costs reads, so only the home watch listens.
      const rest =
        vantage === homeVantage ? watching.listen(leftMs) : clock.sleep(leftMs(), signal);
      await Promise.all([round(), rest]);
    }
    return told('nobody took over in time');
  } finally {
    await watching.end();
  }
};

export const handler = handlerOf({ name: 'Watch', ...contract }, watch, {
  clock: make.clock,
  randomHex: make.randomHex,
  records: make.fleetRecords,
  lease: make.fleetLease,
  limits: make.fleetLimits,
  workflow: make.workflow,
  notify: make.notify,
  chains: make.chains,
  measure: make.measure,
  lastHeads: () => headsHere,
});
