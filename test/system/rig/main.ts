import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { cometbftBinary } from '../../../local/testnet/binary.ts';
import { plant } from '../../safety/planted/bug.ts';
import { newCopy, removeCopies } from '../../safety/planted/copy.ts';
import { codeRemoved } from './control.ts';
import { cleanUpOnSignal, runIsolated } from './isolate.ts';
import { findMissingRequirement, rootfs } from './rootfs.ts';
import type { Removal, RigScenario, Row } from './scenario.ts';
import { scenarios } from './scenarios.ts';
import { foundTwoSigners, formatResult, buildSummary, formatTable, type Result } from './report.ts';

/**
 * `npm run rig` runs every scenario on real machines in separate namespaces, and then again without
 * its safety mechanism.
 */

const root = join(import.meta.dirname, '..', '..', '..');
const maxJobs = 8;
const usage = `Usage: npm run rig -- [--only NAME,NAME] [--quick] [--no-control] [--jobs N] [--list]

  --only NAMES    these scenarios, by their names as --list shows them
  --quick         only the short ones
  --no-control    not once more without the safety mechanism
  --jobs N        runs at a time, 1 to ${maxJobs}; each waits more than it works (2)
  --list          the scenarios
`;
const { values } = parseArgs({
  options: {
    only: { type: 'string' },
    quick: { type: 'boolean', default: false },
    'no-control': { type: 'boolean', default: false },
    jobs: { type: 'string', default: '2' },
    list: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});

const print = (line: string): void => {
  process.stdout.write(`${line}\n`);
};
const refuse = (message: string): number => {
  process.stderr.write(`${message}\n`);
  return 2;
};

/** One copy of the source tree for each mechanism that is removed from the code. */
const buildControlTrees = (chosen: readonly RigScenario[]): Map<Removal, string> => {
  const trees = new Map<Removal, string>();
  for (const removal of new Set(chosen.flatMap(({ control }) => control))) {
    const edits = codeRemoved[removal];
    if (!edits) continue;
    const copy = newCopy();
    plant(edits, copy);
    trees.set(removal, copy);
  }
  return trees;
};

const tryRun = async (run: () => Promise<Row>): Promise<Row | string> =>
  run().catch((error: unknown) => (error instanceof Error ? error.message : String(error)));

/**
 * A loaded host may miss a time limit, so a failed run is retried once. A run with a double
 * signature is never retried.
 */
const runWithRetry = async (
  run: () => Promise<Row>,
  isExpected: (row: Row) => boolean,
): Promise<Row | string> => {
  const first = await tryRun(run);
  return typeof first !== 'string' && (isExpected(first) || foundTwoSigners(first))
    ? first
    : tryRun(run);
};

const runAll = async (
  chosen: readonly RigScenario[],
  jobs: number,
  withControl: boolean,
): Promise<Result[]> => {
  const system = rootfs();
  const binary = await cometbftBinary(print);
  const runOnce = ({ name }: RigScenario, control: boolean, tree: string): Promise<Row> =>
    runIsolated<Row>({
      program: join(tree, 'test', 'system', 'rig', 'child.ts'),
      flags: { scenario: name, rootfs: system, control },
      env: { BATON_COMETBFT: binary },
      timeoutMs: 420_000,
      logFolder: join(
        root,
        '.cache/rig/logs',
        name.replaceAll(/\W+/g, '-') + (control ? '-control' : ''),
      ),
      isExpected: (row) => (control ? foundTwoSigners(row) : row.ok),
    });
  const trees = buildControlTrees(withControl ? chosen : []);
  for (const tree of [root, ...trees.values()]) {
    execFileSync(process.execPath, [join(tree, 'test', 'system', 'rig', 'build.ts')], {
      cwd: tree,
      stdio: 'pipe',
    });
  }
  const results = new Map<RigScenario, Result>();
  const queue = [...chosen];
  const worker = async (): Promise<void> => {
    for (let scenario = queue.shift(); scenario; scenario = queue.shift()) {
      const current = scenario;
      const row = await runWithRetry(
        () => runOnce(current, false, root),
        ({ ok }) => ok,
      );
      const tree = current.control.flatMap((removal) => trees.get(removal) ?? [])[0] ?? root;
      const without =
        withControl && current.control.length > 0
          ? await runWithRetry(() => runOnce(current, true, tree), foundTwoSigners)
          : null;
      results.set(current, { scenario: current, row, without });
      print(formatResult({ scenario: current, row, without }));
    }
  };
  await Promise.all(Array.from({ length: jobs }, worker));
  return chosen.flatMap((scenario) => results.get(scenario) ?? []);
};

const main = async (): Promise<number> => {
  if (values.help) {
    print(usage);
    return 0;
  }
  if (values.list) {
    for (const { name, about } of scenarios) print(`${name.padEnd(30)} ${about}`);
    return 0;
  }
  const selected = values.only?.split(',').map((name) => name.trim());
  const unknown =
    selected?.filter((name) => !scenarios.some((scenario) => scenario.name === name)) ?? [];
  if (unknown.length > 0) {
    return refuse(`--only names no scenario: ${unknown.join(', ')}. Next: npm run rig -- --list`);
  }
  const jobs = Number(values.jobs);
  if (!Number.isInteger(jobs) || jobs < 1 || jobs > maxJobs) {
    return refuse(`--jobs is ${values.jobs}: expected a number from 1 to ${maxJobs}`);
  }
  const missing = findMissingRequirement();
  if (missing !== null) return refuse(`The rig cannot run here: ${missing}`);
  const chosen = scenarios.filter(({ name, quick }) =>
    selected ? selected.includes(name) : !values.quick || quick,
  );
  const results = await runAll(chosen, jobs, !values['no-control']);
  print(`\n${formatTable(results)}\n`);
  const { ok, json } = buildSummary(results);
  print(JSON.stringify(json));
  return ok ? 0 : 1;
};

cleanUpOnSignal();
const code = await main();
removeCopies();
process.exit(code);
