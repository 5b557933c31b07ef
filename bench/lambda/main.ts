import { readFileSync } from 'node:fs';
import { availableParallelism, cpus } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { loadDeployment, type DeployedFunction } from '../../local/deployment.ts';
import { templateFile } from '../../infra/build/built.ts';
import { bundleFunctions } from '../../infra/build/bundle.ts';
import { getRange, type Range } from '../figures.ts';
import { writeSection, writePlot } from '../page.ts';
import { formatSection, plot, formatTable, type Row } from './report.ts';
import { startOnce, type Timings } from './sandboxes.ts';
import { listClients, getTrivial } from './trivial.ts';

/**
 * Measures each function's bundle size and its cold and warm start, interleaved with an empty
 * function that has the same SDK clients. It reports wall time and CPU time; other load on the host
 * does not affect the latter. `npm run bench:lambda` prints the figures and then one line of JSON.
 * `--check` fails above bench/lambda/budget.json.
 */

interface Budget {
  readonly most: number;
  readonly functions: Readonly<Record<string, number>>;
}

const emptyRange: Range = { min: 0, median: 0, max: 0 };
const range = (values: readonly number[]): Range => getRange(values) ?? emptyRange;

/**
 * Events that every contract rejects, so that only the middleware is measured and no AWS service is
 * called.
 */
const events = Array.from({ length: 6 }, () => 'bench');
/** The duration of every invocation after the first. */
const getWarmRange = (timings: readonly Timings[]): Range =>
  range(timings.flatMap(({ tookMs }) => tookMs.slice(1)));

/** Enables every option, so that every function exists. */
const parameters = { SlackEnabled: 'true', RelayEnabled: 'true', DrillsEnabled: 'true' };

const buildEnvironment = ({ variables, name }: DeployedFunction): Record<string, string> => ({
  ...variables,
  ...{
    PATH: process.env['PATH'] ?? '',
    AWS_REGION: 'us-east-1',
    AWS_ACCESS_KEY_ID: 'AKLOCALROOT',
    AWS_SECRET_ACCESS_KEY: 'local',
  },
  AWS_LAMBDA_FUNCTION_NAME: name,
});

const measure = async (runs: number, only: string | undefined, budget: Budget): Promise<Row[]> => {
  const functions = loadDeployment(templateFile, parameters).functions;
  const bundles = await bundleFunctions(functions);
  const all = await Promise.all(
    functions
      .map((deployed, index) => ({ of: deployed, bundle: bundles[index] }))
      .flatMap(({ of: deployed, bundle }) =>
        bundle && (only === undefined || deployed.name.endsWith(only))
          ? [{ of: deployed, bundle }]
          : [],
      )
      .map(async ({ of: deployed, bundle }) => ({
        of: deployed,
        bundle,
        clients: listClients(bundle.file),
        trivial: await getTrivial(listClients(bundle.file)),
      })),
  );
  const timings = new Map<string, { own: Timings[]; trivial: Timings[] }>(
    all.map(({ of: deployed }) => [deployed.name, { own: [], trivial: [] }]),
  );
  // The first run is not counted, because the files are not cached yet.
  for (let run = 0; run <= runs; run += 1) {
    for (const { of: deployed, bundle, trivial } of all) {
      const env = buildEnvironment(deployed);
      const plain = await startOnce({ file: trivial.file, exported: 'handler', env, events });
      const own = await startOnce({
        file: bundle.file,
        exported: deployed.handler[1],
        env,
        events,
      });
      if (run === 0) continue;
      timings.get(deployed.name)?.own.push(own);
      timings.get(deployed.name)?.trivial.push(plain);
    }
  }
  return all.map(({ of: deployed, bundle, clients, trivial }): Row => {
    const { own, trivial: plain } = timings.get(deployed.name) ?? { own: [], trivial: [] };
    const initMs = range(own.map((timing) => timing.initMs));
    const trivialInitMs = range(plain.map((timing) => timing.initMs));
    const cpuMs = range(own.map((timing) => timing.cpuMs));
    const trivialCpuMs = range(plain.map((timing) => timing.cpuMs));
    const name = deployed.name.replace(/^baton-/, '');
    return {
      ...{ name, clients, bytes: bundle.bytes, initMs, warmMs: getWarmRange(own) },
      ...{ trivialBytes: trivial.bytes, trivialInitMs, trivialWarmMs: getWarmRange(plain) },
      ...{
        cpuMs,
        trivialCpuMs,
        ratio: cpuMs.median / trivialCpuMs.median,
        budget: budget.functions[name] ?? budget.most,
      },
    };
  });
};

const readBudget = (): Budget =>
  JSON.parse(readFileSync(join(import.meta.dirname, 'budget.json'), 'utf8')) as Budget;

if (import.meta.main) {
  const options = {
    runs: { type: 'string' },
    only: { type: 'string' },
    check: { type: 'boolean' },
    write: { type: 'boolean' },
  } as const;
  const { values } = parseArgs({ options });
  const runs = Number(values.runs ?? 10);
  const rows: Row[] = [];
  for (const row of await measure(runs, values.only, readBudget())) {
    // The median of a few starts is rough, so more starts decide about a row above its budget.
    const remeasured =
      row.ratio > row.budget ? await measure(runs * 4, row.name, readBudget()) : [];
    rows.push(remeasured.find(({ name }) => name === row.name) ?? row);
  }
  process.stdout.write(`${formatTable(rows)}\n`);
  const command = [
    'npm run bench:lambda',
    ...(process.argv.length > 2 ? ['--', ...process.argv.slice(2)] : []),
  ].join(' ');
  const caption = `${command}, Node ${process.versions.node}, ${availableParallelism()} × ${cpus()[0]?.model ?? 'CPU'}`;
  if (values.write === true) {
    writeSection('lambda', formatSection(rows, caption));
    writePlot('lambda', plot(rows, caption));
  }
  const overBudget = rows
    .filter(({ ratio, budget }) => ratio > budget)
    .map(({ name, ratio, budget }) => ({ name, ratio, budget }));
  process.stdout.write(`${JSON.stringify({ bench: 'lambda', over: overBudget, rows })}\n`);
  if (values.check === true && overBudget.length > 0) process.exitCode = 1;
}
