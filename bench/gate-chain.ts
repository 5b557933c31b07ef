import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { durationMs, elapsedMs } from '../core/safety/time.ts';
import { runFault } from '../local/fault-run.ts';
import { NodeSandbox } from '../local/node/sandbox.ts';
import { cometbftBinary } from '../local/testnet/binary.ts';
import { Testnet } from '../local/testnet/testnet.ts';
import { systemClock } from '../adapters/os/clock.ts';
import { percentile } from './figures.ts';
import { waitForSigners } from './gate/wait-for-signers.ts';
import { faults, listPhases } from './gate/faults.ts';
import { names, nodeUnit } from './gate/cluster.ts';
import { compareWithHorcrux } from './gate/compare.ts';
import { log, runPhase, type Row } from './gate/run-phase.ts';
import { startWorld } from './gate/world.ts';

/**
 * Active-active on a real CometBFT chain: one validator on three nodes with three guards, and an
 * arbiter that decides each signature. Each signer, node and connection to the arbiter is broken in
 * turn, and then two at once.
 *
 * `npm run bench:gate-chain` prints a table and then one line of JSON. It fails if a duty was
 * signed twice, or if a single fault caused more missed blocks than a validator without faults had.
 *
 * `--quick` is shorter, and fails only on a double signature. `--kms` keeps the key in the local
 * KMS, which takes `--kms-ms` per signature. `--control` runs the nodes unguarded with the key on
 * each disk, and must find slashing evidence. If HORCRUX names horcrux's program, the run compares
 * the two instead, and `--write` updates the manual.
 */

const clock = systemClock;
const startedMs = clock.monotonicMs();

const round = (value: number): number => Math.round(value * 10) / 10;

/** Counts refused requests by reason. */
const countRefusals = (reasons: readonly string[]): Record<string, number> => {
  const kinds = {
    behind: 'the arbiter refuses',
    silent: 'the arbiter does not answer',
    noMember: 'this node is no member',
  };
  const count = (start: string): number =>
    reasons.filter((reason) => reason.startsWith(start)).length;
  const counted = Object.fromEntries(
    Object.entries(kinds).map(([name, start]) => [name, count(start)]),
  );
  return {
    ...counted,
    other: reasons.length - Object.values(counted).reduce((sum, value) => sum + value, 0),
  };
};

const formatTable = (rows: readonly Row[]): string =>
  [
    '| fault | blocks | missed | missed by another validator | refused requests |',
    '|---|---|---|---|---|',
    ...rows.map(
      ({ fault, blocks, missed, othersMissed, refused }) =>
        `| ${fault} | ${blocks} | ${missed} | ${othersMissed} | ${refused} |`,
    ),
  ].join('\n');

const activeActive = async (quick: boolean, signMs: number | null): Promise<boolean> => {
  const world = await startWorld(clock, log, { signMs });
  try {
    const { net, recorder } = world;
    await waitForSigners(clock, world, names, await net.head());
    log('Three nodes sign for one validator; each signature is decided by the arbiter.');
    const from = await net.head();
    const answersBefore = recorder.answers.length;
    const writesBefore = world.writes();
    const readsBefore = world.reads();
    const signedBefore = world.signatures();
    const rows: Row[] = [];
    for (const phase of listPhases(quick)) {
      const apply = (step: 'begin' | 'end'): Promise<unknown> =>
        Promise.all(
          phase.hits.map(([part, name]) => faults[part][step](world.nodes[name], world, name)),
        );
      rows.push(await runPhase(world, phase, apply));
    }
    const to = (await net.head()) - 1;
    const answers = recorder.answers.slice(answersBefore);
    const durations = answers.flatMap(({ signature, tookMs }) =>
      signature === null ? [] : [tookMs],
    );
    const evidence = await net.evidence(1, to);
    const conflicts = recorder.conflicts();
    const missed = (spared: boolean): number =>
      rows.filter((row) => row.spared === spared).reduce((sum, row) => sum + row.missed, 0);
    const figures = {
      bench: 'gate-chain',
      quick,
      signers: names.length,
      blocks: to - from,
      evidence,
      conflicts,
      missedUnderSingleFaults: missed(true),
      missedUnderMore: missed(false),
      missedByOthers: rows.reduce((sum, row) => sum + row.othersMissed, 0),
      signatures: durations.length,
      refused: countRefusals(
        answers.flatMap(({ signature, reason }) => (signature === null ? [reason] : [])),
      ),
      signingMs: {
        p50: round(percentile(durations, 0.5)),
        p99: round(percentile(durations, 0.99)),
        max: round(percentile(durations, 1)),
      },
      writesPerBlock: round((world.writes() - writesBefore) / Math.max(1, to - from)),
      readsPerBlock: round((world.reads() - readsBefore) / Math.max(1, to - from)),
      ...(signMs === null
        ? {}
        : {
            kmsSignMs: signMs,
            kmsSignaturesPerBlock: round(
              (world.signatures() - signedBefore) / Math.max(1, to - from),
            ),
          }),
      seconds: Math.round(elapsedMs(startedMs, clock.monotonicMs()) / 1_000),
      rows: rows.map(({ spared: _, ...row }) => row),
    };
    process.stdout.write(`${formatTable(rows)}\n${JSON.stringify(figures)}\n`);
    // Misses that a validator without faults also has are caused by the host. A quick run has too
    // few blocks to compare, so it checks only for double signatures.
    return (
      evidence === 0 &&
      conflicts === 0 &&
      (quick || rows.every((row) => !row.spared || row.missed <= row.othersMissed))
    );
  } finally {
    await world.close();
  }
};

const controlMs = 120_000;

/** The control: the same nodes with the key on each disk, and no arbiter. */
const control = async (): Promise<boolean> => {
  const dir = mkdtempSync(join(tmpdir(), 'gate-'));
  const net = new Testnet({
    dir: join(dir, 'c'),
    binary: await cometbftBinary(log),
    clock,
    standbys: 1,
  });
  const sandboxes: NodeSandbox[] = [];
  try {
    await net.prepare({ guarded: false });
    net.startPeers();
    for (const [index, home] of net.own.entries()) {
      const sandbox = new NodeSandbox({
        root: join(dir, String(index)),
        clock,
        endpoints: {},
        env: {},
      });
      sandboxes.push(sandbox);
      await sandbox.prepare();
      sandbox.unit(nodeUnit, { argv: net.getArgv(home) });
      await sandbox.powerOn();
    }
    const { faultMs, counts: evidence } = await runFault<number>({
      clock,
      witness: { head: () => net.head(), count: async () => net.evidence(1, await net.head()) },
      inject: async () => {
        for (const sandbox of sandboxes) await sandbox.systemctl('start', nodeUnit);
        log('Without a gate: two nodes sign with the same key.');
      },
      control: { timeoutMs: controlMs, fired: (count) => count > 0 },
    });
    const seconds = Math.round(elapsedMs(faultMs, clock.monotonicMs()) / 1_000);
    process.stdout.write(
      `${JSON.stringify({ bench: 'gate-chain-control', signers: net.own.length, evidence, head: await net.head(), seconds })}\n`,
    );
    return evidence > 0;
  } finally {
    for (const sandbox of sandboxes) await sandbox.close();
    await net.close();
    rmSync(dir, { recursive: true, force: true });
  }
};

/** AWS publishes no latency for Sign. This assumes several round trips within a Region. */
const assumedSignMs = '50';
const flag = { type: 'boolean', default: false } as const;
const { values } = parseArgs({
  options: {
    quick: flag,
    control: flag,
    kms: flag,
    write: flag,
    'kms-ms': { type: 'string', default: assumedSignMs },
  },
});
const signMs = values.kms ? durationMs(Number(values['kms-ms'])) : null;
const horcrux = process.env['HORCRUX'];

const run = (): Promise<boolean> => {
  if (values.control) return control();
  if (horcrux && !values.kms) return compareWithHorcrux(horcrux, values);
  return activeActive(values.quick, signMs);
};
process.exitCode = (await run()) ? 0 : 1;
