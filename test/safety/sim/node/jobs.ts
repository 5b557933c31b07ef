import { simulate, replayFlags, type Outcome } from '../simulate.ts';
import { runMachines } from '../machines/run.ts';
import { addCounts, type CommandCounts } from '../operator/operator.ts';
import { runOperator } from '../operator/run.ts';
import { planFaultPairs, planSingleFaults } from '../faults/fault-plans.ts';
import { swarmOptions } from '../faults/swarm.ts';
import type { Verdict } from '../checks/violations.ts';
import { addVerdict, emptyResults, type Results } from '../results.ts';
import type { WorldOptions } from '../world.ts';

/** A batch of runs, divided between workers by index. */

export interface Batch {
  readonly seeds: number;
  /** Runs with two stacks and a careless operator. Their seeds also begin at `from`. */
  readonly operatorSeeds: number;
  /** Runs with several validators on shared machines. */
  readonly machineSeeds: number;
  readonly from: number;
  readonly singles: boolean;
  readonly pairs: boolean;
}

export interface Failure {
  readonly replay: string;
  readonly verdict: Verdict;
  readonly lines: readonly string[];
}

export interface Tally extends Results {
  seeds: number;
  operatorSeeds: number;
  machineSeeds: number;
  singles: number;
  pairs: number;
  sites: number;
  classes: number;
  events: number;
  virtualMs: number;
  signatures: number;
  /** The number of faults injected. */
  faults: number;
  /** How executions ended. */
  readonly ends: Record<string, number>;
  /** How many liveness checks ended in recovery, in each exemption, or stuck. */
  readonly liveness: Record<string, number>;
  maxRecoveryMs: number;
  readonly commands: CommandCounts;
  /** How many runs violated either property. */
  violations: number;
  seedsMs: number;
}

export const emptyTally = (): Tally => ({
  seeds: 0,
  operatorSeeds: 0,
  machineSeeds: 0,
  singles: 0,
  pairs: 0,
  sites: 0,
  classes: 0,
  events: 0,
  virtualMs: 0,
  signatures: 0,
  faults: 0,
  ends: {},
  liveness: {},
  maxRecoveryMs: 0,
  commands: {},
  violations: 0,
  ...emptyResults(),
  seedsMs: 0,
});

/** Failures of liveness never end a search. */
const maxUnsafeRuns = 10;

export type OnFailure = (failure: Failure) => void;

const add = (tally: Tally, outcome: Outcome, replay: string, onFailure: OnFailure): void => {
  tally.events += outcome.events;
  tally.virtualMs += outcome.virtualMs;
  tally.signatures += outcome.signatures;
  tally.faults += outcome.struck.length;
  for (const end of outcome.ends) tally.ends[end] = (tally.ends[end] ?? 0) + 1;
  for (const check of outcome.liveness) {
    const name =
      'wasAdvised' in check && check.wasAdvised ? `${check.result}, advised` : check.result;
    tally.liveness[name] = (tally.liveness[name] ?? 0) + 1;
    if (check.result === 'recovered') {
      tally.maxRecoveryMs = Math.max(tally.maxRecoveryMs, check.afterMs);
    }
  }
  addVerdict(tally, outcome.verdict);
  if (outcome.violations.length === 0) return;
  tally.violations += 1;
  onFailure({ replay, verdict: outcome.verdict, lines: outcome.lines });
};

/** Which part of a batch a worker runs. */
export interface Share {
  readonly index: number;
  readonly of: number;
}

// The event loop must run now and then, so that what promises left behind can be freed.
const yieldToEventLoop = (): Promise<void> =>
  new Promise((resolve) => {
    setImmediate(resolve);
  });

const runAll = async (
  jobs: readonly WorldOptions[],
  share: Share,
  tally: Tally,
  onFailure: OnFailure,
): Promise<number> => {
  let ran = 0;
  for (
    let index = share.index;
    index < jobs.length && tally.failed.safety < maxUnsafeRuns;
    index += share.of
  ) {
    const job = jobs[index];
    if (!job) break;
    add(tally, await simulate(job), replayFlags(job), onFailure);
    ran += 1;
    await yieldToEventLoop();
  }
  return ran;
};

/** @param nowMs a real clock, for the statistics. */
export const runBatch = async (
  batch: Batch,
  share: Share,
  nowMs: () => number,
  onFailure: OnFailure,
  simulateSeed = simulate,
): Promise<Tally> => {
  const tally = emptyTally();
  if (batch.singles) {
    const { jobs, sites } = await planSingleFaults();
    tally.sites = sites;
    tally.singles = await runAll(jobs, share, tally, onFailure);
  }
  if (batch.pairs) {
    const { jobs, sites } = await planFaultPairs();
    tally.classes = sites;
    tally.pairs = await runAll(jobs, share, tally, onFailure);
  }
  const startMs = nowMs();
  const runSeeds = async (count: number, run: (seed: number) => Promise<void>): Promise<number> => {
    let ran = 0;
    for (
      let seed = batch.from + share.index;
      seed < batch.from + count && tally.failed.safety < maxUnsafeRuns;
      seed += share.of
    ) {
      await run(seed);
      ran += 1;
      await yieldToEventLoop();
    }
    return ran;
  };
  tally.seeds = await runSeeds(batch.seeds, async (seed) => {
    add(tally, await simulateSeed(swarmOptions(seed)), `--seed ${seed}`, onFailure);
  });
  tally.seedsMs = nowMs() - startMs;
  tally.operatorSeeds = await runSeeds(batch.operatorSeeds, async (seed) => {
    const outcome = await runOperator(seed);
    add(tally, outcome, `--operator --seed ${seed}`, onFailure);
    addCounts(tally.commands, outcome.commands);
  });
  tally.machineSeeds = await runSeeds(batch.machineSeeds, async (seed) => {
    add(tally, await runMachines({ seed }), `--machines --seed ${seed}`, onFailure);
  });
  return tally;
};
