import { systemClock } from '../../adapters/os/clock.ts';
import { elapsedMs } from '../../core/safety/time.ts';
import { runFault } from '../../local/fault-run.ts';
import type { Cluster } from './cluster.ts';
import type { Phase } from './faults.ts';
import { waitForSigners } from './wait-for-signers.ts';

/** Runs one fault on a cluster, and counts the blocks that it costs. */

const clock = systemClock;
const startedMs = clock.monotonicMs();
export const log = (line: string): void => {
  process.stderr.write(
    `${(elapsedMs(startedMs, clock.monotonicMs()) / 1_000).toFixed(1).padStart(6)}  ${line}\n`,
  );
};

/** How many blocks it takes for a timely vote to land. */
const settleBlocks = 3;

export interface Row {
  readonly fault: string;
  readonly blocks: number;
  readonly missed: number;
  /**
   * The most blocks that another validator missed in the same range. Those have no fault, so their
   * misses come from the host's load.
   */
  readonly othersMissed: number;
  readonly spared: boolean;
  readonly refused: number;
}

/** The signing requests for a missed height, in order, for debugging. */
const describeMiss = ({ recorder }: Cluster, height: number): string[] => {
  const requests = recorder.answers
    .filter((request) => request.height === height)
    .toSorted((a, b) => a.atMs - b.atMs);
  const first = requests[0]?.atMs ?? clock.monotonicMs();
  return [
    `missed ${height}:`,
    ...requests.map(({ name, duty, atMs, tookMs, signature, reason }) => {
      const result = signature === null ? reason : `signed ${signature.slice(0, 8)}`;
      return `${Math.round(elapsedMs(first, atMs))} ms ${name}: ${duty}: ${result} (${Math.round(tookMs)} ms)`;
    }),
  ];
};

const findMissed = async (
  { net }: Cluster,
  from: number,
  to: number,
): Promise<{ missed: number[]; othersMissed: number }> => {
  const missed: number[] = [];
  const others = new Map<string, number>();
  for (let height = from; height <= to; height += 1) {
    const signers = await net.signersAt(height);
    if (!signers.includes(net.address)) missed.push(height);
    for (const signer of signers)
      if (signer !== net.address) others.set(signer, (others.get(signer) ?? 0) + 1);
  }
  return { missed, othersMissed: to - from + 1 - Math.min(...others.values()) };
};

export const runPhase = async (
  cluster: Cluster,
  phase: Phase,
  apply: (step: 'begin' | 'end') => Promise<unknown>,
): Promise<Row> => {
  const { net, recorder } = cluster;
  const before = recorder.answers.length;
  const { counts } = await runFault({
    clock,
    witness: {
      head: () => net.head(),
      settle: (height) => net.waitHeight(height + settleBlocks),
      count: async ({ from }) => {
        const to = (await net.head()) - 1;
        const refusals = recorder.answers
          .slice(before)
          .filter(({ signature }) => signature === null);
        return {
          blocks: to - from,
          refused: refusals.length,
          ...(await findMissed(cluster, from + 1, to)),
        };
      },
    },
    inject: () => apply('begin'),
    // No node takes over here: the others sign on, and the run waits for the broken ones to return.
    untilTakeover: async ({ from }) => {
      await net.waitHeight(from + phase.blocks);
      await apply('end');
      await waitForSigners(
        clock,
        cluster,
        phase.hits.map(([, name]) => name),
        await net.head(),
      );
      return null;
    },
  });
  const { blocks, refused, missed, othersMissed } = counts;
  const row = {
    fault: phase.name,
    blocks,
    missed: missed.length,
    othersMissed,
    spared: phase.spared,
    refused,
  };
  log(
    `${row.fault}: ${row.blocks} blocks, ${row.missed} missed (${row.othersMissed} by another validator), ${row.refused} requests refused`,
  );
  for (const height of missed) for (const line of describeMiss(cluster, height)) log(`    ${line}`);
  return row;
};
