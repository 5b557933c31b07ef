import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import * as z from 'zod';
import { parseWith } from '../../core/parse.ts';
import { bundleGuard } from '../../infra/build/bundle-guard.ts';
import { describeMachine, writeSection } from '../page.ts';
import { startCometbft, startEthereum, type Client } from '../guard/clients.ts';
import { measureAgeing, type Ageing, type Sample } from './measure.ts';

/** Compares a guard after a year with its first day. Exits with 1 if it needs much more of anything. */

const maxRatio = 1.5;

const clients = {
  cometbft: startCometbft,
  'ethereum-100': () => startEthereum(100),
  'ethereum-1000': () => startEthereum(1_000),
} satisfies Record<string, (folder: string) => Promise<Client>>;
const names = Object.keys(clients) as (keyof typeof clients)[];

const rows: readonly { field: keyof Sample; title: string; unit: number }[] = [
  { field: 'diskBytes', title: 'disk, KB', unit: 1e3 },
  { field: 'files', title: 'files and folders', unit: 1 },
  { field: 'residentBytes', title: 'resident memory, MB', unit: 1e6 },
  { field: 'heapBytes', title: 'live heap, MB', unit: 1e6 },
  { field: 'startCpuMs', title: 'first signature, ms of CPU', unit: 1 },
  { field: 'startMs', title: 'first signature, ms', unit: 1 },
];

const { values } = parseArgs({
  options: {
    only: { type: 'string', multiple: true, default: names },
    moves: { type: 'string', default: '300' },
    'last-term': { type: 'string', default: '3' },
    write: { type: 'boolean' },
  },
});
const count = z.coerce.number().int().min(1);
const options = parseWith(
  z.object({
    only: z.array(z.enum(names)),
    moves: count.multipleOf(2).max(10_000),
    'last-term': count,
  }),
  values,
  { what: 'the options', code: 'InputInvalid' },
);

const formatNumber = (value: number): string => Math.round(value).toLocaleString('en-US');
const getRatio = ({ day, year }: Ageing, field: keyof Sample): number => year[field] / day[field];

const formatSection = (name: string, result: Ageing): string => {
  const { day, year, duties } = result;
  return [
    `| ${name} | first day | after a year and ${options.moves} moves | ratio |`,
    '|---|---|---|---|',
    `| duties signed | ${formatNumber(duties.day)} | ${formatNumber(duties.year)} of ${formatNumber(duties.real)} | |`,
    ...rows.map(
      ({ field, title, unit }) =>
        `| ${title} | ${formatNumber(day[field] / unit)} | ${formatNumber(year[field] / unit)} | ${getRatio(result, field).toFixed(2)} |`,
    ),
    '',
    `*npm run bench:age, ${describeMachine()}*`,
  ].join('\n');
};

const root = mkdtempSync(join(tmpdir(), 'baton-age-'));
console.log(`If a run fails, the guard's log stays in ${root}.\n`);
await bundleGuard({ outdir: join(root, 'guard') });
const results: Record<string, Ageing> = {};
for (const name of options.only) {
  const folder = join(root, name);
  mkdirSync(folder);
  const result = await measureAgeing(await clients[name](folder), {
    program: join(root, 'guard', 'guard.mjs'),
    folder,
    moves: options.moves,
    lastTerm: options['last-term'],
  });
  results[name] = result;
  const section = formatSection(name, result);
  console.log(`${section}\n`);
  if (values.write) writeSection(`age-${name}`, section);
}
rmSync(root, { recursive: true });

// On a busy machine, elapsed time measures the other processes.
const isBusy = (loadavg()[1] ?? 0) > availableParallelism();
const judged = rows.filter(({ field }) => field !== 'startMs' || !isBusy);
const exceeded = Object.entries(results).flatMap(([name, result]) =>
  judged
    .filter(({ field }) => getRatio(result, field) > maxRatio)
    .map(({ field }) => `${name} ${field}`),
);
console.log(JSON.stringify({ results, isBusy, exceeded }));
// The fake servers are still listening.
process.exit(exceeded.length === 0 ? 0 : 1);
