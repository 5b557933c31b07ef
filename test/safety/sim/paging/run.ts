import { addVerdict, emptyResults, hasPassed, printResults, printVerdict } from '../results.ts';
import { simulatePaging } from './property.ts';

/** `npm run sim -- --paging`. Resolves with the exit code. */
export const runPaging = async (options: {
  readonly scenario?: string | undefined;
  readonly from: number;
  readonly seeds: number;
  readonly printLog: ((lines: readonly string[]) => void) | undefined;
}): Promise<number> => {
  const { scenario, from, seeds, printLog } = options;
  const results = emptyResults();
  let violations = 0;
  let maxLateMs = 0;
  for (let seed = from; seed < from + seeds; seed += 1) {
    const { world, ...outcome } = await simulatePaging(seed, { incident: scenario });
    printLog?.(world?.lines ?? []);
    const verdict = {
      safety: world?.verdict.safety ?? [],
      liveness: [...(world?.verdict.liveness ?? []), ...outcome.violations],
    };
    addVerdict(results, verdict);
    maxLateMs = Math.max(maxLateMs, Math.round(outcome.lateMs));
    if (verdict.safety.length + verdict.liveness.length === 0) continue;
    violations += 1;
    printVerdict(verdict);
    console.log(`The run: ${outcome.incident}, ${JSON.stringify(outcome.fault)}.`);
    console.log(
      `SEED=${seed} npm run sim -- --paging --scenario ${outcome.incident} --seed ${seed}`,
    );
  }
  printResults(results);
  console.log(JSON.stringify({ runs: seeds, violations, maxLateMs }));
  return hasPassed(results) ? 0 : 1;
};
