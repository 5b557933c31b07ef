import { addVerdict, emptyResults, hasPassed, printResults, printVerdict } from '../results.ts';
import { plants } from './bugs.ts';
import { simulateActiveActive, type ActiveActiveOutcome } from './world.ts';

/**
 * `npm run sim -- --gate`: independent active-active runs. A violation prints the command that
 * replays it.
 */

export interface ActiveActiveRun {
  /** Runs this one seed and prints its log. Otherwise runs `seeds` seeds, starting at `from`. */
  readonly seed: number | undefined;
  readonly seeds: number;
  readonly from: number;
  /** The name of a planted bug that must be found. */
  readonly plant: string | undefined;
  readonly faults: readonly string[];
  readonly nowMs: () => number;
}

const getPlant = (name: string | undefined) => {
  if (name === undefined) return {};
  const plant = plants[name];
  if (plant) return { plant };
  throw new Error(`there is no plant ${name}: ${Object.keys(plants).join(', ')}`);
};

const printOutcome = (
  { lines, verdict }: ActiveActiveOutcome,
  seed: number,
  flags: string,
): void => {
  for (const [index, line] of lines.slice(-80).entries()) {
    console.log(`${String(index + 1).padStart(4)}. ${line}`);
  }
  printVerdict(verdict);
  console.log(`SEED=${seed} npm run sim -- --gate --seed ${seed}${flags}`);
};

/** Resolves with false if there was a violation. */
export const runActiveActive = async ({
  seed,
  seeds,
  from,
  plant,
  faults,
  nowMs,
}: ActiveActiveRun): Promise<boolean> => {
  const startMs = nowMs();
  const totals = {
    seeds: 0,
    violations: 0,
    events: 0,
    signatures: 0,
    faults: 0,
    seedsWithKeyInKms: 0,
  };
  const results = emptyResults();
  const last = seed ?? from + seeds - 1;
  for (let current = seed ?? from; current <= last; current += 1) {
    const outcome = await simulateActiveActive({
      seed: current,
      planned: faults,
      ...getPlant(plant),
    });
    addVerdict(results, outcome.verdict);
    totals.seeds += 1;
    totals.violations += outcome.violations.length;
    totals.events += outcome.events;
    totals.signatures += outcome.left;
    totals.faults += outcome.struck.length;
    totals.seedsWithKeyInKms += outcome.inKms ? 1 : 0;
    const replayFlags = [
      ...faults.map((fault) => ` --fault '${fault}'`),
      ...(plant === undefined ? [] : [` --plant ${plant}`]),
    ].join('');
    if (seed !== undefined || outcome.violations.length > 0)
      printOutcome(outcome, current, replayFlags);
  }
  printResults(results);
  console.log(
    JSON.stringify({ gate: true, ...totals, seconds: Math.round((nowMs() - startMs) / 100) / 10 }),
  );
  return hasPassed(results);
};
