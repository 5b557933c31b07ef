import {
  addVerdict,
  emptyResults,
  hasPassed,
  printResults,
  printVerdict,
  type Results,
} from '../results.ts';
import { listEvents } from './events.ts';
import { faults } from './faults.ts';
import { driverNames, memberModels, models, selectModels } from './models.ts';
import { bringOldFilesBack, planOldFiles, planOldFilesOfMembers } from './old-files/rule.ts';
import { drawPlan, listSetups, planEvent, type Plan } from './plan.ts';
import { simulateDriver, toVerdict } from './simulate.ts';
import { listKeyEvents } from './key-events.ts';

/** `npm run sim -- --driver NAME`. */

export interface DriverRunOptions {
  readonly driver: string;
  readonly event?: string | undefined;
  readonly setup?: string | undefined;
  readonly hasOldFiles: boolean;
  readonly from: number;
  readonly seeds: number;
  readonly printLog: ((lines: readonly string[]) => void) | undefined;
}

const allModels = { ...models, ...memberModels };
type ModelName = keyof typeof allModels;

const createPlan = (name: ModelName, seed: number, options: DriverRunOptions): Plan => {
  const model = allModels[name];
  const hasMembers = name in memberModels;
  if (options.hasOldFiles) {
    const plan = hasMembers ? planOldFilesOfMembers : planOldFiles;
    if ((options.event ?? options.setup) === undefined) return plan(model, seed);
    throw new RangeError('--old-files draws its own events and set-up: omit --event and --setup.');
  }
  if (hasMembers) throw new RangeError(`--driver ${name} needs an operator: add --old-files.`);
  const events = [...listEvents(model), ...listKeyEvents(model), ...faults];
  const setups = [...listSetups(model), 'plain' as const];
  const event = events.find(({ id }) => id === options.event);
  const setup = setups.find((known) => known === options.setup);
  if (options.event !== undefined && !event) {
    const ids = events.map(({ id }) => id).join(', ');
    throw new RangeError(`--event ${options.event}: ${name} has ${ids}.`);
  }
  if (options.setup !== undefined && !setup) {
    throw new RangeError(`--setup ${options.setup}: ${name} has ${setups.join(', ')}.`);
  }
  const plan = event
    ? planEvent(model, event, { seed, setup: 'unanswered' })
    : drawPlan(model, seed);
  return { ...plan, ...(setup && { setup }) };
};

type Counts = Record<string, number>;

const count = (counts: Counts, names: Iterable<string>): void => {
  for (const name of names) counts[name] = (counts[name] ?? 0) + 1;
};

/** Adds each run to `results`, and resolves with the driver's statistics. */
const runSeeds = async (
  driver: ModelName,
  options: DriverRunOptions,
  results: Results,
): Promise<object> => {
  const { from, seeds, event, setup, hasOldFiles, printLog } = options;
  const flags = `${event ? ` --event ${event}` : ''}${setup ? ` --setup ${setup}` : ''}${hasOldFiles ? ' --old-files' : ''}`;
  const run = hasOldFiles ? bringOldFilesBack : undefined;
  const total = { violations: 0, starts: 0, missedSeconds: 0, virtualSeconds: 0 };
  const counts: Record<'proofs' | 'exempt' | 'runsWith', Counts> = {
    proofs: {},
    exempt: {},
    runsWith: {},
  };
  const cpu = process.cpuUsage();
  for (let seed = from; seed < from + seeds; seed += 1) {
    const { findings, ...outcome } = await simulateDriver(createPlan(driver, seed, options), run);
    printLog?.(outcome.lines);
    count(counts.proofs, outcome.proofs);
    if (outcome.exemption) count(counts.exempt, [outcome.exemption]);
    total.starts += outcome.starts;
    total.missedSeconds += Math.round(outcome.missedMs / 1_000);
    total.virtualSeconds += Math.round(outcome.virtualMs / 1_000);
    const verdict = toVerdict(findings);
    addVerdict(results, verdict);
    if (findings.length === 0) continue;
    total.violations += 1;
    count(counts.runsWith, new Set(findings.map(({ code }) => code)));
    printVerdict(verdict);
    console.log(`SEED=${seed} npm run sim -- --driver ${driver} --seed ${seed}${flags}`);
  }
  const cpuSeconds = Math.round(process.cpuUsage(cpu).user / 100_000) / 10;
  return { driver, seeds, ...total, ...counts, cpuSeconds };
};

/** Resolves with the exit code. */
export const runDrivers = async (options: DriverRunOptions): Promise<number> => {
  let names: ModelName[];
  try {
    if (![options.from, options.seeds].every((value) => Number.isSafeInteger(value) && value > 0)) {
      throw new RangeError('--seed, --seeds and --from: give whole numbers above 0.');
    }
    const isLeaseOnly = options.driver === 'all' && !options.hasOldFiles;
    names = isLeaseOnly ? driverNames : selectModels(options.driver, allModels);
    for (const name of names) createPlan(name, options.from, options);
  } catch (error) {
    console.error((error as Error).message);
    return 2;
  }
  const results = emptyResults();
  const summaries: object[] = [];
  for (const name of names) summaries.push(await runSeeds(name, options, results));
  printResults(results);
  for (const summary of summaries) console.log(JSON.stringify(summary));
  return hasPassed(results) ? 0 : 1;
};
