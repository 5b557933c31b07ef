import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { systemClock as clock } from '../../adapters/os/clock.ts';
import { cometbftVersion } from '../../local/testnet/binary.ts';
import { dynamoMs } from '../failover/profile.ts';
import { percentile } from '../figures.ts';
import { describeMachine, writeSection } from '../page.ts';
import { names, type Cluster } from './cluster.ts';
import { deadSigner, single } from './faults.ts';
import { startHorcrux } from './horcrux.ts';
import type { RecordedResponse } from './recorder.ts';
import { log, runPhase, type Row } from './run-phase.ts';
import { waitForSigners } from './wait-for-signers.ts';
import { startWorld } from './world.ts';

/** Active-active beside horcrux. See bench/README.md. */

interface Times {
  readonly count: number;
  readonly medianMs: number;
  readonly p99Ms: number;
}

interface Result {
  /** From a duty's first request at any node to its first signature at any node. */
  readonly duties: Times;
  readonly requests: Times;
  readonly deaths: readonly Row[];
  /** The slowest duty while a signer was dead. */
  readonly slowestMs: number;
  readonly doubleSignatures: number;
}

const summarize = (timesMs: readonly number[]): Times => ({
  count: timesMs.length,
  medianMs: percentile(timesMs, 0.5),
  p99Ms: percentile(timesMs, 0.99),
});

const isSigned = ({ signature }: RecordedResponse): boolean => signature !== null;

/** Leaves out the duties that were never signed, which count as missed blocks. */
const timeDuties = (responses: readonly RecordedResponse[]): number[] =>
  [...new Set(responses.filter(isSigned).map(({ duty }) => duty))].map((duty) => {
    const same = responses.filter((response) => response.duty === duty);
    const signedMs = same.filter(isSigned).map(({ atMs, tookMs }) => atMs + tookMs);
    return Math.min(...signedMs) - Math.min(...same.map(({ atMs }) => atMs));
  });

const measure = async (cluster: Cluster, blocks: number): Promise<Result> => {
  const { net, recorder, nodes } = cluster;
  const waitBlocks = async (count: number): Promise<number> => {
    const head = await net.head();
    // One at a time, because each wait has a time limit.
    for (let next = 1; next <= count; next += 1) await net.waitHeight(head + next);
    return head + count;
  };
  try {
    await waitForSigners(clock, cluster, names, await net.head());
    const from = await waitBlocks(blocks / 5);
    const to = await waitBlocks(blocks);
    const deaths: Row[] = [];
    // Each in turn, so that one of them is the leader.
    for (const name of names) {
      const phase = single('signer', name, blocks / 10);
      deaths.push(await runPhase(cluster, phase, (step) => deadSigner[step](nodes[name])));
      // A cosigner serves its node before the others have connected to it again.
      await waitBlocks(blocks / 5);
    }
    const healthy = recorder.answers.filter(({ height }) => height > from && height <= to);
    return {
      duties: summarize(timeDuties(healthy)),
      requests: summarize(healthy.filter(isSigned).map(({ tookMs }) => tookMs)),
      deaths,
      slowestMs: Math.max(...timeDuties(recorder.answers.filter(({ height }) => height > to))),
      doubleSignatures: await net.evidence(1, await net.head()),
    };
  } finally {
    await cluster.close();
  }
};

const formatRow = (title: string, { duties, requests, deaths, slowestMs }: Result): string => {
  const times = [duties, requests].map(
    ({ medianMs, p99Ms }) => `${medianMs.toFixed(1)} / ${p99Ms.toFixed(1)}`,
  );
  const missed = deaths.map((row) => row.missed).join(', ');
  return `| ${[title, duties.count, ...times, missed, slowestMs.toFixed(0)].join(' | ')} |`;
};

/** @returns false if Baton signed twice, or missed more blocks than a validator without faults. */
export const compareWithHorcrux = async (
  path: string,
  { quick, write }: { readonly quick: boolean; readonly write: boolean },
): Promise<boolean> => {
  const program = resolve(path);
  if (!existsSync(program)) {
    throw new Error(
      `HORCRUX is "${path}", but there is no such file. Set it to horcrux's program.`,
    );
  }
  const blocks = quick ? 30 : 100;
  const cosigners = await startHorcrux(clock, log, { program, roundTripMs: dynamoMs });
  const horcrux = await measure(cosigners, blocks);
  const guards = await startWorld(clock, log, { tableMs: dynamoMs });
  const baton = await measure(guards, blocks);
  const section = [
    '| Signer | Votes and proposals | Until the first signature, ms (median / 99th percentile) | At each node, ms | Blocks missed as each member dies | Slowest signature meanwhile, ms |',
    '|---|---|---|---|---|---|',
    formatRow('Baton, custody `gate`', baton),
    formatRow('horcrux, 2 of 3', horcrux),
    '',
    `*HORCRUX=FILE npm run bench:gate-chain, latency ${dynamoMs} ms, CometBFT ${cometbftVersion}, ${describeMachine()}*`,
  ].join('\n');
  console.log(`${section}\n${JSON.stringify({ baton, horcrux })}`);
  if (write) writeSection('horcrux', section);
  const isSafe = baton.doubleSignatures === 0 && guards.recorder.conflicts() === 0;
  return isSafe && baton.deaths.every(({ missed, othersMissed }) => missed <= othersMissed);
};
