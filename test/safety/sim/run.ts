import { parseArgs } from 'node:util';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { systemClock } from '../../../adapters/os/clock.ts';
import { parsePlannedFault } from './faults/faults.ts';
import { runActiveActive } from './active-active/run.ts';
import {
  emptyTally,
  runBatch,
  type Batch,
  type Failure,
  type Share,
  type Tally,
} from './node/jobs.ts';
import { simulate, type Outcome } from './simulate.ts';
import { runMachines } from './machines/run.ts';
import { machineScenarios } from './machines/scenarios.ts';
import { addCounts, type CommandCounts } from './operator/operator.ts';
import { runOperator } from './operator/run.ts';
import { properties } from './checks/violations.ts';
import { addVerdict, emptyResults, hasPassed, printResults, printVerdict } from './results.ts';
import { getScenario } from './scenarios.ts';
import { swarmOptions } from './faults/swarm.ts';

/**
 * The simulator's command line. It prints one result for safety and one for liveness, and exits
 * with 1 if either has failed. The last line of output is a JSON object.
 *
 *     npm run sim -- [--seed N [--scenario S] [--fault F]…] [--seeds N] [--from N]
 *                    [--singles] [--pairs] [--ci] [--workers N] [--verbose]
 *
 * The other chains' drivers, against slow clients. NAME may be `all`:
 *
 *     npm run sim -- --driver NAME [--seed N] [--seeds N] [--from N] [--event E] [--setup S]
 *
 * The same, with an operator who brings old configurations and key files back. NAME may also be
 * `cometbft-active-active` or `ethereum-active-active`, and `all` includes both:
 *
 *     npm run sim -- --driver NAME --old-files [--seed N] [--seeds N] [--from N]
 *
 * An operator who does whatever Baton advises, on a random driver and set-up:
 *
 *     npm run sim -- --obedient [--driver NAME] [--story ID] [--seed N] [--seeds N] [--from N]
 *
 * An incident, and a fault of one service on its way to the operator on call:
 *
 *     npm run sim -- --paging [--scenario S] [--seed N] [--seeds N] [--from N]
 *
 * Active-active runs:
 *
 *     npm run sim -- --gate [--seed N [--fault F]…] [--seeds N] [--from N] [--plant NAME]
 *
 * Only the runs with random commands:
 *
 *     npm run sim -- --operator [--seed N] [--seeds N] [--from N]
 *
 * Only the runs with drains and shared machines. `--calm` injects no random faults:
 *
 *     npm run sim -- --machines [--seed N [--scenario S] [--validators N] [--calm]]
 *                    [--seeds N] [--from N]
 */

const { values } = parseArgs({
  options: {
    seed: { type: 'string' },
    seeds: { type: 'string' },
    from: { type: 'string', default: '1' },
    scenario: { type: 'string' },
    fault: { type: 'string', multiple: true, default: [] },
    singles: { type: 'boolean', default: false },
    pairs: { type: 'boolean', default: false },
    ci: { type: 'boolean', default: false },
    workers: { type: 'string', default: '1' },
    driver: { type: 'string' },
    event: { type: 'string' },
    setup: { type: 'string' },
    'old-files': { type: 'boolean', default: false },
    obedient: { type: 'boolean', default: false },
    paging: { type: 'boolean', default: false },
    story: { type: 'string' },
    gate: { type: 'boolean', default: false },
    operator: { type: 'boolean', default: false },
    machines: { type: 'boolean', default: false },
    validators: { type: 'string' },
    calm: { type: 'boolean', default: false },
    plant: { type: 'string' },
    verbose: { type: 'boolean', default: false },
  },
});

const ciSeeds = 2_000;
const defaultSeeds = 500;
const defaultDriverSeeds = 20;
/** An operator run costs about twice as much as another. */
const seedsPerOperatorRun = 2;
const maxPrintedLines = 80;
const nowMs = (): number => systemClock.monotonicMs();

const printLines = (lines: readonly string[]): void => {
  for (const [index, line] of lines.entries()) {
    console.log(`${String(index + 1).padStart(4)}. ${line}`);
  }
};

const printFailure = ({ replay, verdict, lines }: Failure): void => {
  printLines(lines.slice(-maxPrintedLines));
  printVerdict(verdict);
  const seed = /--seed (\d+)/.exec(replay)?.[1] ?? '';
  console.log(`SEED=${seed} npm run sim -- ${replay}`);
};

const printCommands = (commands: CommandCounts): void => {
  const rows = Object.entries(commands).toSorted(([a], [b]) => a.localeCompare(b));
  if (rows.length > 0) console.table(Object.fromEntries(rows));
};

const runOne = async (seed: number): Promise<Outcome> => {
  if (values.operator) return runOperator(seed);
  if (values.machines) {
    const validators = values.validators === undefined ? undefined : Number(values.validators);
    return runMachines({ seed, scenario: values.scenario, validators, isCalm: values.calm });
  }
  if (values.scenario === undefined) return simulate(swarmOptions(seed));
  return simulate({
    seed,
    scenario: getScenario(values.scenario),
    planned: values.fault.map(parsePlannedFault),
  });
};

const replay = async (seed: number): Promise<boolean> => {
  const outcome = await runOne(seed);
  printLines(values.verbose ? outcome.lines : outcome.lines.slice(-maxPrintedLines));
  printVerdict(outcome.verdict);
  const results = emptyResults();
  addVerdict(results, outcome.verdict);
  printResults(results);
  const { hash, events, virtualMs, ends, liveness, struck } = outcome;
  console.log(
    JSON.stringify({
      seed,
      violations: outcome.violations.length,
      hash,
      events,
      virtualMs: Math.round(virtualMs),
      ends,
      liveness,
      struck,
    }),
  );
  return hasPassed(results);
};

const runInWorker = (batch: Batch, share: Share): Promise<Tally> =>
  new Promise((resolve, reject) => {
    const worker = new Worker(new URL(import.meta.url), { workerData: { batch, share } });
    worker.on('message', (message: { failure: Failure } | { tally: Tally }) => {
      if ('tally' in message) resolve(message.tally);
      else printFailure(message.failure);
    });
    worker.once('error', reject);
  });

const sum = (tallies: readonly Tally[]): Tally => {
  const all = emptyTally();
  for (const tally of tallies) {
    for (const key of [
      'seeds',
      'operatorSeeds',
      'machineSeeds',
      'singles',
      'pairs',
      'events',
      'virtualMs',
      'signatures',
      'faults',
      'runs',
      'violations',
    ] as const) {
      all[key] += tally[key];
    }
    for (const key of ['sites', 'classes', 'seedsMs', 'maxRecoveryMs'] as const) {
      all[key] = Math.max(all[key], tally[key]);
    }
    for (const key of ['ends', 'liveness'] as const) {
      for (const [name, count] of Object.entries(tally[key])) {
        all[key][name] = (all[key][name] ?? 0) + count;
      }
    }
    addCounts(all.commands, tally.commands);
    for (const property of properties) all.failed[property] += tally.failed[property];
  }
  return all;
};

const buildBatch = (): Batch => {
  const only = values.singles || values.pairs;
  const usualSeeds = only ? 0 : defaultSeeds;
  const seeds = Number(values.seeds ?? (values.ci ? ciSeeds : usualSeeds));
  const common = {
    from: Number(values.from),
    singles: values.singles || values.ci,
    pairs: values.pairs || values.ci,
  };
  // Each run with shared machines costs as much as ten others, so a batch has one for each scenario.
  const machineSeeds = values.seeds === undefined && !only ? machineScenarios.length : 0;
  if (values.machines) {
    return { ...common, seeds: 0, operatorSeeds: 0, machineSeeds: machineSeeds || seeds };
  }
  if (values.operator) return { ...common, seeds: 0, operatorSeeds: seeds, machineSeeds: 0 };
  return { ...common, seeds, operatorSeeds: Math.ceil(seeds / seedsPerOperatorRun), machineSeeds };
};

const runMany = async (): Promise<boolean> => {
  const workers = Math.max(1, Number(values.workers));
  const batch = buildBatch();
  const startMs = nowMs();
  const tallies =
    workers === 1
      ? [await runBatch(batch, { index: 0, of: 1 }, nowMs, printFailure)]
      : await Promise.all(
          Array.from({ length: workers }, (_, index) => runInWorker(batch, { index, of: workers })),
        );
  const { seedsMs, virtualMs, ...all } = sum(tallies);
  printCommands(all.commands);
  printResults(all);
  const summary = {
    ...all,
    cpuSeconds: Math.round(process.cpuUsage().user / 100_000) / 10,
    seconds: Math.round((nowMs() - startMs) / 100) / 10,
    seedsPerSecond: seedsMs === 0 ? 0 : Math.round((all.seeds / seedsMs) * 10_000) / 10,
    virtualHours: Math.round(virtualMs / 360_000) / 10,
  };
  console.log(JSON.stringify(summary));
  return hasPassed(all);
};

const selectSeeds = (seed: string | undefined) => {
  const printLog = (lines: readonly string[]): void =>
    printLines(values.verbose ? lines : lines.slice(-maxPrintedLines));
  return {
    from: Number(seed ?? values.from),
    seeds: seed === undefined ? Number(values.seeds ?? defaultDriverSeeds) : 1,
    printLog: seed === undefined ? undefined : printLog,
  };
};

const runDriver = async (driver: string, seed: string | undefined): Promise<number> => {
  const { runDrivers } = await import('./drivers/run.ts');
  // The path is computed, so that CI does not count every command as an input of the other modes.
  const mode = 'obedient';
  const run = values.obedient
    ? ((await import(`./drivers/${mode}/run.ts`)) as { runObedient: typeof runDrivers }).runObedient
    : runDrivers;
  return run({ ...values, driver, hasOldFiles: values['old-files'], ...selectSeeds(seed) });
};

const main = async (): Promise<void> => {
  const seed =
    values.seed ??
    (values.seeds === undefined && !values.singles && !values.pairs && !values.ci
      ? process.env['SEED']
      : undefined);
  if (values.driver !== undefined || values['old-files'] || values.obedient) {
    process.exitCode = await runDriver(values.driver ?? 'all', seed);
    return;
  }
  if (values.paging) {
    const { runPaging } = await import('./paging/run.ts');
    process.exitCode = await runPaging({ scenario: values.scenario, ...selectSeeds(seed) });
    return;
  }
  if (values.gate) {
    const { plant, fault: faults } = values;
    const options = {
      seeds: Number(values.seeds ?? 100),
      from: Number(values.from),
      plant,
      faults,
      nowMs,
    };
    process.exitCode = (await runActiveActive({
      seed: seed === undefined ? undefined : Number(seed),
      ...options,
    }))
      ? 0
      : 1;
    return;
  }
  const passed = seed === undefined ? await runMany() : await replay(Number(seed));
  process.exitCode = passed ? 0 : 1;
};

if (isMainThread) await main();
else {
  const { batch, share } = workerData as { batch: Batch; share: Share };
  const tally = await runBatch(batch, share, nowMs, (failure) => {
    parentPort?.postMessage({ failure });
  });
  parentPort?.postMessage({ tally });
}
