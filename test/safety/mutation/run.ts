import { readFileSync, globSync } from 'node:fs';
import { join, relative } from 'node:path';
import { performance } from 'node:perf_hooks';
import { parseArgs } from 'node:util';
import { Stryker } from '@stryker-mutator/core';
import { countMutants, proofFaults, computeScore, type Count, type Mutant } from './score.ts';
import { targetNamed, targets, type Target } from './targets.ts';

/**
 * Mutation testing: `npm run mutate -- [--only core] [--mutate core/safety/lease.ts] [--concurrency
 * 2] [--without-static]`. Static mutants, in what runs once when a module loads (schemas, tables),
 * are one in seven and take more than half of the time. The last line is one JSON object. Exit code
 * 1 below a target's least score, or with an exception that has no proof.
 */

const root = join(import.meta.dirname, '..', '..', '..');
const { values: requested } = parseArgs({
  options: {
    only: { type: 'string' },
    mutate: { type: 'string', multiple: true },
    concurrency: { type: 'string', default: '2' },
    'without-static': { type: 'boolean', default: false },
  },
});

const readMutants = async (target: Target): Promise<Mutant[]> => {
  process.env['MUTATION_TARGET'] = target.name;
  process.env['MUTATION_REUSE_THREAD'] = String(requested['without-static']);
  // With static mutants each run gets a new thread, which would compile zod and Vitest again.
  process.env['NODE_COMPILE_CACHE'] ??= join(root, '.cache', 'mutation', 'compiled');
  const stryker = new Stryker({
    mutate: [...(requested.mutate ?? target.mutate)],
    testRunner: 'vitest',
    // The target's own list of tests is the choice, not what imports what.
    vitest: { configFile: 'test/safety/mutation/vitest.config.ts', related: false },
    plugins: ['@stryker-mutator/vitest-runner'],
    coverageAnalysis: 'perTest',
    ignoreStatic: requested['without-static'],
    concurrency: Number(requested.concurrency),
    // The sandbox runs what Node strips; types are another check's business.
    disableTypeChecks: false,
    ignorePatterns: ['.cache', 'dist'],
    tempDirName: '.stryker-tmp',
    reporters: ['json', 'progress-append-only'],
    jsonReporter: { fileName: `.cache/mutation/${target.name}.json` },
    allowEmpty: false,
    warnings: {
      slow: false,
      unknownOptions: true,
      preprocessorErrors: true,
      unserializableOptions: true,
    },
  });
  const found = await stryker.runMutationTest();
  const evaluated = requested['without-static']
    ? found.filter((mutant) => mutant.static !== true)
    : found;
  return evaluated.map((mutant) => ({
    ...mutant,
    file: relative(root, mutant.fileName),
    line: mutant.location.start.line,
  }));
};

const oneLine = (text: string): string => text.replace(/\s+/g, ' ').slice(0, 120);

const log = (mutants: readonly Mutant[]): void => {
  const files = [...new Set(mutants.map(({ file }) => file))].sort();
  for (const mutant of mutants.filter(({ status }) =>
    ['Survived', 'NoCoverage', 'RuntimeError', 'CompileError'].includes(status),
  )) {
    console.log(
      `${mutant.status} ${mutant.file}:${mutant.line} ${mutant.mutatorName} → ${oneLine(mutant.replacement)}`,
    );
  }
  for (const file of files) {
    const count = countMutants(mutants.filter((mutant) => mutant.file === file));
    console.log(
      `${file.padEnd(40)} ${computeScore(count).toFixed(2).padStart(6)}  ${count.killed + count.timeout} of ${count.mutants}`,
    );
  }
};

const run = async (target: Target): Promise<{ count: Count; failed: boolean }> => {
  const mutants = await readMutants(target);
  log(mutants);
  const faults = [...new Set(mutants.map(({ file }) => file))].flatMap((file) =>
    proofFaults(
      file,
      readFileSync(join(root, file), 'utf8'),
      mutants.filter((mutant) => mutant.file === file),
    ),
  );
  for (const fault of faults) console.log(fault);
  const count = countMutants(mutants);
  return { count, failed: computeScore(count) < target.minScore || faults.length > 0 };
};

if (requested.mutate && requested.only === undefined) {
  throw new Error('--mutate needs --only: which tests are to notice it?');
}
for (const pattern of requested.mutate ?? []) {
  // Stryker only warns of it. What follows a colon is a range of lines.
  if (globSync(pattern.replace(/:.*/, ''), { cwd: root }).length === 0) {
    throw new Error(`--mutate ${pattern}: there is no such file`);
  }
}
const started = performance.now();
const results = new Map<string, Count & { score: number }>();
let failed = false;
for (const target of requested.only === undefined ? targets : [targetNamed(requested.only)]) {
  const result = await run(target);
  results.set(target.name, {
    ...result.count,
    score: Number(computeScore(result.count).toFixed(2)),
  });
  failed ||= result.failed;
}
const total = [...results.values()].reduce<Count>(
  (sum, result) => ({
    mutants: sum.mutants + result.mutants,
    killed: sum.killed + result.killed,
    timeout: sum.timeout + result.timeout,
    survived: sum.survived + result.survived,
    equivalent: sum.equivalent + result.equivalent,
    broken: sum.broken + result.broken,
  }),
  countMutants([]),
);
const seconds = Math.round((performance.now() - started) / 1_000);
console.log(
  JSON.stringify({
    ...total,
    score: Number(computeScore(total).toFixed(2)),
    seconds,
    targets: Object.fromEntries(results),
  }),
);
process.exitCode = failed ? 1 : 0;
