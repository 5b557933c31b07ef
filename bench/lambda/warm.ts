import { availableParallelism, cpus } from 'node:os';
import { parseArgs } from 'node:util';
import { hashJson } from '../../core/canonical.ts';
import { loadDeployment } from '../../local/deployment.ts';
import { startDynamo } from '../../local/dynamo.ts';
import { templateFile } from '../../infra/build/built.ts';
import { bundleFunctions } from '../../infra/build/bundle.ts';
import { getRange, type Range } from '../figures.ts';
import { writeSection } from '../page.ts';
import { formatRange } from './report.ts';
import { startOnce } from './sandboxes.ts';

/**
 * Measures what a warm-up saves in the functions of a failover: the start of the process, and the
 * extra time of a first event. The runs are interleaved, against an empty local DynamoDB, so each
 * event ends at its first reads. Run it with `npm run bench:warm`.
 */

const termFields = { validator: 'hub-1', term: 7, claim: 'hub-1.t6.0a1b2c3d' };
const holder = 'i-0a11ce0000000001';
const candidate = 'i-0b0b000000000002';
const cause = { kind: 'operator', by: 'robin', reason: 'a bench' };
const request = { validator: 'hub-1', kind: 'failover', execution: termFields.claim, cause };
const approval = { required: false, quorum: 1, approvers: [] };
const plan = {
  ...request,
  term: 6,
  phase: 'HELD',
  holder,
  candidate,
  accepts: ['relinquished'],
  approval,
  config: 'a'.repeat(64),
};
const planHash = hashJson(plan);

const events: Readonly<Record<string, unknown>> = {
  assess: request,
  'take-term': { plan, planHash, approvalId: null },
  fence: { ...termFields, holder, planHash, pass: 1, waitedMs: 0, approvalId: null },
  'release-key': { ...termFields, candidate },
  verify: { ...termFields, holder, pass: 1, waitedMs: 0, baseline: null },
  settle: termFields,
};

interface Row {
  readonly name: string;
  readonly beginsMs: Range;
  readonly firstMs: Range;
  readonly warmedMs: Range;
}

const emptyRange: Range = { min: 0, median: 0, max: 0 };

const measure = async (runs: number): Promise<Row[]> => {
  const { functions, table } = loadDeployment(templateFile, { DryRun: 'false' });
  const bundles = await bundleFunctions(functions);
  const dynamo = await startDynamo(table);
  try {
    const rows: Row[] = [];
    for (const [name, event] of Object.entries(events)) {
      const index = functions.findIndex(({ handler: [stem] }) => stem === name);
      const deployed = functions[index];
      const bundle = bundles[index];
      if (!deployed || !bundle) throw new Error(`there is no function ${name}`);
      const env = {
        ...deployed.variables,
        ...{
          PATH: process.env['PATH'] ?? '',
          AWS_REGION: 'us-east-1',
          AWS_ACCESS_KEY_ID: 'AKLOCALROOT',
          AWS_SECRET_ACCESS_KEY: 'local',
        },
        AWS_ENDPOINT_URL_DYNAMODB: dynamo.endpoint,
      };
      const start = { file: bundle.file, exported: deployed.handler[1], env };
      const [begins, first, warmed]: [number[], number[], number[]] = [[], [], []];
      // The first run is not counted, because the files are not cached yet.
      for (let run = 0; run <= runs; run += 1) {
        const cold = await startOnce({ ...start, events: [event] });
        const warm = await startOnce({ ...start, events: [{ warm: true }, event] });
        if (run === 0) continue;
        begins.push(cold.initMs);
        first.push(cold.tookMs[0] ?? Number.NaN);
        warmed.push(warm.tookMs[1] ?? Number.NaN);
      }
      rows.push({
        name,
        beginsMs: getRange(begins) ?? emptyRange,
        firstMs: getRange(first) ?? emptyRange,
        warmedMs: getRange(warmed) ?? emptyRange,
      });
    }
    return rows;
  } finally {
    await dynamo.close();
  }
};

const formatTable = (rows: readonly Row[]): string =>
  [
    '| function | start of a process, ms (min / median / max) | its first event, not warmed | after a warm-up | median time saved |',
    '|---|---|---|---|---|',
    ...rows.map(({ name, beginsMs, firstMs, warmedMs }) => {
      const saved = (beginsMs.median + firstMs.median - warmedMs.median).toFixed(0);
      return `| ${[name, formatRange(beginsMs), formatRange(firstMs), formatRange(warmedMs), saved].join(' | ')} |`;
    }),
  ].join('\n');

const formatSection = (rows: readonly Row[], caption: string): string =>
  [
    '## Kept warm',
    'A schedule calls the functions of a failover every five minutes. The table shows the time that this saves, in milliseconds.',
    '',
    formatTable(rows),
    '',
    `*${caption}*`,
  ].join('\n');

if (import.meta.main) {
  const { values } = parseArgs({
    options: { runs: { type: 'string' }, write: { type: 'boolean' } },
  });
  const rows = await measure(Number(values.runs ?? 10));
  process.stdout.write(`${formatTable(rows)}\n`);
  const command = [
    'npm run bench:warm',
    ...(process.argv.length > 2 ? ['--', ...process.argv.slice(2)] : []),
  ].join(' ');
  const caption = `${command}, Node ${process.versions.node}, ${availableParallelism()} × ${cpus()[0]?.model ?? 'CPU'}`;
  if (values.write === true) writeSection('warm', formatSection(rows, caption));
  process.stdout.write(`${JSON.stringify({ bench: 'warm', rows })}\n`);
}
