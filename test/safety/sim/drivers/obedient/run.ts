import { addVerdict, emptyResults, hasPassed, printResults, printVerdict } from '../../results.ts';
import { memberModels, models, selectModels } from '../models.ts';
import { toVerdict } from '../simulate.ts';
import { reportUnfollowed } from './coverage.ts';
import { drawObedientPlan, openStream, type ObedientPlan } from './plan.ts';
import { simulateObedience } from './rules.ts';
import { stories } from './stories/stories.ts';

/** `npm run sim -- --obedient`. */

export interface ObedientOptions {
  readonly driver?: string | undefined;
  readonly story?: string | undefined;
  readonly from: number;
  readonly seeds: number;
  readonly printLog: ((lines: readonly string[]) => void) | undefined;
}

const allModels = { ...models, ...memberModels };

export const drawRun = (
  seed: number,
  { driver = 'all', story }: Pick<ObedientOptions, 'driver' | 'story'>,
): { name: string; plan: ObedientPlan | null } => {
  const name = openStream(seed).pick(selectModels(driver, allModels));
  return { name, plan: drawObedientPlan(allModels[name], seed, story) };
};

const validate = ({ from, seeds, story, driver = 'all' }: ObedientOptions): void => {
  if (![from, seeds].every((value) => Number.isSafeInteger(value) && value > 0)) {
    throw new RangeError('--seed, --seeds and --from: give whole numbers above 0.');
  }
  const ids = stories.map(({ id }) => id);
  if (story !== undefined && !ids.includes(story)) {
    throw new RangeError(`--story ${story}: expected ${ids.join(', ')}.`);
  }
  selectModels(driver, allModels);
};

type Counts = Record<string, number>;

const count = (counts: Counts, names: Iterable<string>): void => {
  for (const name of names) counts[name] = (counts[name] ?? 0) + 1;
};

/** Resolves with the exit code. */
export const runObedient = async (options: ObedientOptions): Promise<number> => {
  const { from, seeds, story, printLog } = options;
  try {
    validate(options);
  } catch (error) {
    console.error((error as Error).message);
    return 2;
  }
  const results = emptyResults();
  const counts: Record<'followed' | 'skipped' | 'runsWith', Counts> = {
    followed: {},
    skipped: {},
    runsWith: {},
  };
  const total = { runs: 0, violations: 0, acts: 0, virtualSeconds: 0 };
  for (let seed = from; seed < from + seeds; seed += 1) {
    const { name, plan } = drawRun(seed, options);
    if (!plan) continue;
    const { findings, ...outcome } = await simulateObedience(plan);
    printLog?.(outcome.lines);
    count(counts.followed, outcome.followed);
    count(counts.skipped, outcome.skipped);
    count(counts.runsWith, new Set(findings.map(({ code }) => code)));
    total.runs += 1;
    total.acts += outcome.acts.length;
    total.virtualSeconds += Math.round(outcome.virtualMs / 1_000);
    const verdict = toVerdict(findings);
    addVerdict(results, verdict);
    if (findings.length === 0) continue;
    total.violations += 1;
    printVerdict(verdict);
    const events = [
      `${plan.nodes} nodes ${plan.policy} ${plan.hosting}`,
      plan.story?.id ?? 'no story',
      ...plan.steps.map(({ event }) => event.id),
    ];
    const flags = `--driver ${name} --seed ${seed}${story ? ` --story ${story}` : ''}`;
    console.log(`The run: ${events.join(', ')}.`);
    console.log(`SEED=${seed} npm run sim -- --obedient ${flags}`);
  }
  if (seeds > 1)
    reportUnfollowed(new Set(Object.keys(counts.followed))).forEach((line) => console.log(line));
  printResults(results);
  const cpuSeconds = Math.round(process.cpuUsage().user / 100_000) / 10;
  console.log(JSON.stringify({ ...total, ...counts, cpuSeconds }));
  return hasPassed(results) ? 0 : 1;
};
