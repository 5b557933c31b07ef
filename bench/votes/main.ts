import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Worker } from 'node:worker_threads';
import { systemClock as clock } from '../../adapters/os/clock.ts';
import { findMissingRequirement } from '../../test/system/rig/rootfs.ts';
import { percentile } from '../figures.ts';
import { readCpuMs, readResidentMb } from '../guard/process-usage.ts';
import { waitFor } from '../guard/stack.ts';
import { describeMachine, writeSection } from '../page.ts';
import { startGuard } from './guard.ts';
import type { NodeOptions, Phase, Timings } from './node.ts';
import { getSocketPath, startKeyFile, startTmkms } from './signers.ts';

/** The time of a CometBFT vote with the guard, tmkms and a key file. See bench/README.md. */

const rows = {
  guard: { title: "Baton's guard", syncs: 'the file and its folder' },
  tmkms: { title: 'tmkms, softsign', syncs: 'nothing' },
  keyFile: { title: "CometBFT's key file", syncs: 'the file, but not its rename' },
  floor: { title: 'Floor: one signature and one synced write', syncs: 'the data' },
};

const flag = { type: 'boolean', default: false } as const;
const { values } = parseArgs({ options: { quick: flag, write: flag } });
const warmUp: Phase = { lengthMs: 3_000, pauseMs: 5 };
const busy: Phase = { lengthMs: values.quick ? 20_000 : 120_000, pauseMs: 10 };
const idle: Phase = { lengthMs: values.quick ? 10_000 : 60_000, pauseMs: 250 };

const missing = findMissingRequirement();
if (missing !== null) throw new Error(`The benchmark cannot run: ${missing}`);

const createFolder = (): string => mkdtempSync(join(tmpdir(), 'baton-votes-'));
const folders = { guard: createFolder(), tmkms: createFolder(), keyFile: createFolder() };
const ownFolder = createFolder();
const workerData: NodeOptions = {
  sockets: Object.fromEntries(
    Object.entries(folders).map(([name, folder]) => [name, getSocketPath(folder)]),
  ),
  floorFolder: ownFolder,
};
const node = new Worker(join(import.meta.dirname, 'node.ts'), { workerData });

const runPhase = async (phase: Phase): Promise<Timings> => {
  node.postMessage(phase);
  const [timings] = (await once(node, 'message')) as [Timings];
  return timings;
};

const listRefusers = (timings: Timings): string[] =>
  Object.keys(timings).filter((name) => timings[name]?.some(Number.isNaN));

const measure = async (phase: Phase): Promise<Timings> => {
  await waitFor('every signer', async () => listRefusers(await runPhase(warmUp)).length === 0);
  const timings = await runPhase(phase);
  const refusers = listRefusers(timings);
  if (refusers.length > 0) throw new Error(`${refusers.join(' and ')} refused a vote`);
  return timings;
};

console.error(`If the run fails, the logs stay in ${Object.values(folders).join(', ')}.`);
const signers = {
  tmkms: await startTmkms(folders.tmkms),
  keyFile: await startKeyFile(folders.keyFile),
  guard: await startGuard(folders.guard),
};
const timings = await measure(busy);
await signers.guard.calmDown();
await measure(warmUp);

const before = Object.entries(signers).map(([name, { pid }]) => ({
  name,
  pid,
  cpuMs: readCpuMs(pid),
}));
const startedMs = clock.monotonicMs();
await runPhase(idle);
const idleMs = clock.monotonicMs() - startedMs;
const usage = new Map(
  before.map(({ name, pid, cpuMs }) => [
    name,
    { cpuPercent: (100 * (readCpuMs(pid) - cpuMs)) / idleMs, residentMb: readResidentMb(pid) },
  ]),
);
for (const { stop } of Object.values(signers)) await stop();
for (const folder of [...Object.values(folders), ownFolder]) rmSync(folder, { recursive: true });

const getPercentile = (name: string, share: number): number =>
  percentile(timings[name] ?? [], share);

const results = Object.entries(rows).map(([name, row]) => ({
  ...row,
  medianMs: getPercentile(name, 0.5),
  floors: getPercentile(name, 0.5) / getPercentile('floor', 0.5),
  p99Ms: getPercentile(name, 0.99),
  maxMs: getPercentile(name, 1),
  ...usage.get(name),
}));
const section = [
  '| Signer | Syncs before it responds | Median, ms | Times the floor | 99th percentile, ms | Max, ms | Idle CPU, % of a core | Memory, MB |',
  '|---|---|---|---|---|---|---|---|',
  ...results.map(({ title, syncs, medianMs, floors, p99Ms, maxMs, cpuPercent, residentMb }) => {
    const figures = [medianMs, floors, p99Ms, maxMs, cpuPercent].map((value) => value?.toFixed(2));
    return `| ${[title, syncs, ...figures, residentMb?.toFixed(0)].join(' | ')} |`;
  }),
  '',
  `*npm run bench:votes, ${timings['floor']?.length} votes each, ${describeMachine()}*`,
].join('\n');
console.log(`${section}\n${JSON.stringify({ results })}`);
if (values.write) writeSection('votes', section);
// The fake servers are still listening.
process.exit(0);
