import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { bundleGuard } from '../../infra/build/bundle-guard.ts';
import { describeMachine, writeSection } from '../page.ts';
import { burstKeys, measureBursts, measureSlowSyncs, syncMs } from './delays.ts';
import { measureIdle } from './idle.ts';

/** What a guard costs while idle, and what its votes wait for. See bench/README.md. */

const flag = { type: 'boolean', default: false } as const;
const { values } = parseArgs({ options: { only: { type: 'string' }, quick: flag, write: flag } });
const folder = mkdtempSync(join(tmpdir(), 'baton-guard-'));
await bundleGuard({ outdir: join(folder, 'release') });
const site = { folder, program: join(folder, 'release', 'guard.mjs') };

interface Row {
  readonly measure: string;
  readonly value: number;
  readonly beside: string;
  readonly base: number;
}

const parts: Record<string, () => Promise<Row[]>> = {
  idle: async () => {
    const { guardPercent, barePercent } = await measureIdle(folder, values.quick ? 30 : 120);
    const measure = 'An idle holder with its children, % of a core';
    return [{ measure, value: guardPercent, beside: 'A bare program in Node', base: barePercent }];
  },
  syncs: async () => {
    const { medianMs, maxMs } = await measureSlowSyncs(site);
    return Object.entries({ median: medianMs, slowest: maxMs }).map(([name, value]) => ({
      measure: `The ${name} vote if each sync takes ${syncMs} ms, ms`,
      value,
      beside: 'Its own two syncs',
      base: 2 * syncMs,
    }));
  },
  bursts: async () =>
    (await measureBursts(site)).map(({ connections, areNew, voteMs, burstMs }) => ({
      measure: `An attestation behind ${burstKeys} proofs on ${connections} ${areNew ? 'new' : 'open'} connections, ms`,
      value: voteMs,
      beside: 'The whole burst',
      base: burstMs,
    })),
};

const rows: Row[] = [];
for (const [name, measure] of Object.entries(parts)) {
  if ((values.only?.split(',') ?? [name]).includes(name)) rows.push(...(await measure()));
}
rmSync(folder, { recursive: true });

const format = (value: number): string => value.toFixed(value < 10 ? 2 : 0);
const section = [
  '| Measure | Guard | Beside | | Ratio |',
  '|---|---|---|---|---|',
  ...rows.map(
    ({ measure, value, beside, base }) =>
      `| ${measure} | ${format(value)} | ${beside} | ${format(base)} | ${format(value / base)} |`,
  ),
  '',
  `*npm run bench:guard, ${describeMachine()}*`,
].join('\n');
console.log(`${section}\n${JSON.stringify({ rows })}`);
if (values.write) writeSection('guard', section);
// The fake servers are still listening.
process.exit(0);
