import { deepStrictEqual } from 'node:assert';
import { createHash } from 'node:crypto';
import { createReadStream, mkdtempSync, rmSync, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { parseArgs } from 'node:util';
import * as z from 'zod';
import { systemClock } from '../adapters/os/clock.ts';
import { HistoryStore } from '../chains/ethereum/node/signer/store.ts';
import { parseWith } from '../core/parse.ts';
import { makeKeys, votedIn, writeLongHistory } from '../test/support/chains/long-history.ts';
import { getRange } from './figures.ts';
import { describeMachine, writeSection } from './page.ts';

/** The Ethereum signer's history: opening one that an earlier release let grow, and then voting. */

const { values } = parseArgs({
  options: { days: { type: 'string', default: '60' }, write: { type: 'boolean' } },
});
const days = parseWith(z.coerce.number().int().min(1), values.days, {
  what: '--days',
  code: 'InputInvalid',
});
const epochsPerDay = 225;
const epochs = days * epochsPerDay;
const keys = makeKeys(1_000);
const chain = `0x${'0a'.repeat(32)}`;
const floor = { kind: 'eip3076', slot: 0, source: 0, target: 0 } as const;

const measure = async (action: () => Promise<void>) => {
  const delays = monitorEventLoopDelay();
  delays.enable();
  const startedMs = systemClock.monotonicMs();
  const cpuBefore = process.cpuUsage();
  await action();
  delays.disable();
  const { user, system } = process.cpuUsage(cpuBefore);
  return {
    seconds: (systemClock.monotonicMs() - startedMs) / 1e3,
    cpuSeconds: (user + system) / 1e6,
    stallMs: delays.max / 1e6,
    peakMb: process.resourceUsage().maxRSS / 1_024,
  };
};

const hashFile = async (file: string): Promise<void> => {
  const hash = createHash('sha256');
  for await (const piece of createReadStream(file, { highWaterMark: 512 * 1024 })) {
    hash.update(piece as Buffer);
  }
};

const measureVotes = (store: HistoryStore, file: string) => {
  const usual: number[] = [];
  const compacting: number[] = [];
  let largestBytes = 0;
  for (let epoch = epochs + 1; epoch <= epochs + 21; epoch += 1) {
    const history = votedIn(epoch);
    for (const key of keys) {
      const { size } = statSync(file);
      const startedMs = systemClock.monotonicMs();
      store.advance(key, history);
      const tookMs = systemClock.monotonicMs() - startedMs;
      (statSync(file).size < size ? compacting : usual).push(tookMs);
      largestBytes = Math.max(largestBytes, size);
    }
  }
  return {
    usualMs: getRange(usual)?.median,
    compactingMs: getRange(compacting)?.median,
    largestBytes,
  };
};

const run = async (file: string) => {
  writeLongHistory({ file, chain, epochs, getVoters: () => keys });
  const written = await open(file);
  await written.sync();
  await written.close();
  const { size: bytes } = statSync(file);
  const hashing = await measure(() => hashFile(file));
  const store = new HistoryStore({ file, chain });
  const opening = await measure(async () => {
    await store.shrink(new AbortController().signal);
    store.open({ keys, floor, unknown: { ...floor, target: epochs + 1 } });
  });
  for (const key of keys) deepStrictEqual(store.get(key), votedIn(epochs));
  const votes = measureVotes(store, file);
  store.close();
  return { bytes, hashing, opening, votes };
};

const formatRow = (name: string, row: Awaited<ReturnType<typeof measure>>): string =>
  `| ${name} | ${row.seconds.toFixed(1)} | ${row.cpuSeconds.toFixed(1)} | ${row.stallMs.toFixed(0)} | ${row.peakMb.toFixed(0)} |`;

const folder = mkdtempSync(join(tmpdir(), 'baton-history-'));
const result = await run(join(folder, 'signed.jsonl')).finally(() =>
  rmSync(folder, { recursive: true }),
);
const { bytes, hashing, opening, votes } = result;
const section = [
  "## The Ethereum signer's history",
  '',
  `With 1,000 keys the file reaches ${(votes.largestBytes / 1e6).toFixed(1)} MB. Saving a vote takes ${votes.usualMs?.toFixed(1)} ms, and ${votes.compactingMs?.toFixed(1)} ms together with a compaction (medians). So the guard compacts in a pause after a slot's votes, and within a vote only if two epochs have had no pause.`,
  '',
  `After ${days} days, a guard of release 0.4 leaves ${(bytes / 1e9).toFixed(1)} GB. Compacting that takes ${(opening.cpuSeconds / hashing.cpuSeconds).toFixed(1)} times the CPU time of hashing it. The file is in the page cache; a slow disk adds its reading time.`,
  '',
  '| | s | s of CPU | longest stall of the event loop, ms | peak memory of the process, MB |',
  '|---|---|---|---|---|',
  formatRow('SHA-256 alone', hashing),
  formatRow('compact and open', opening),
  '',
  `*npm run bench:history, ${describeMachine()}*`,
].join('\n');
console.log(section);
if (values.write) writeSection('history', section);
console.log(JSON.stringify(result));
