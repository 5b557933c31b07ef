import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { z } from 'zod';
import type { Clock } from '../../core/safety/time.ts';
import { createCometbftView } from '../../cli/operations/sandbox/chain-cometbft.ts';
import { toWitness } from '../../cli/operations/sandbox/chain.ts';
import { runDrill } from '../../cli/commands/drill/run.ts';
import { runFault } from '../../local/fault-run.ts';
import { until } from '../../local/until.ts';
import { NodeSandbox } from '../../local/node/sandbox.ts';
import { cometbftBinary } from '../../local/testnet/binary.ts';
import { Testnet } from '../../local/testnet/testnet.ts';
import { waitForSigners } from '../gate/wait-for-signers.ts';
import { faults } from '../gate/faults.ts';
import { names, nodeUnit } from '../gate/cluster.ts';
import { startWorld } from '../gate/world.ts';
import type { Sample } from './report.ts';

/**
 * Runs each way once on a fresh chain. All counts are read from the chain, over the same number of
 * heights.
 */

type Log = (line: string) => void;

/** The file stores numbers as strings. */
const stateFile = z.object({ height: z.coerce.number() });
const limitMs = 60_000;

interface Interruption {
  readonly net: Testnet;
  readonly clock: Clock;
  /** The highest height that was signed by the time `stop` has finished. */
  readonly lastSigned: () => number;
  readonly stop: () => Promise<unknown>;
}

/**
 * Measures the missed blocks and the time from the fault until the chain shows a newer signature.
 */
const measureInterruption = async ({
  net,
  clock,
  lastSigned,
  stop,
}: Interruption): Promise<Omit<Sample, 'way'>> => {
  const view = createCometbftView(net, clock, lastSigned);
  const { gapMs, counts } = await runFault({
    clock,
    witness: toWitness(view),
    inject: stop,
    untilTakeover: () =>
      until(clock, limitMs, 'a signature after the fault', () =>
        view.firstSignedAbove(lastSigned()),
      ),
  });
  return {
    missed: counts.missed,
    toVerdictMs: null,
    toSignatureMs: gapMs ?? 0,
    signedTwice: counts.doubleSigned,
  };
};

/** Kills a node that has the key on its disk, and restarts it immediately. */
export const restart = async (clock: Clock, log: Log): Promise<Sample> => {
  const dir = mkdtempSync(join(tmpdir(), 'chain-'));
  const net = new Testnet({
    dir: join(dir, 'c'),
    binary: await cometbftBinary(log),
    clock,
    standbys: 0,
  });
  const sandbox = new NodeSandbox({ root: join(dir, 'amber'), clock, endpoints: {}, env: {} });
  try {
    await net.prepare({ guarded: false });
    net.startPeers();
    await sandbox.prepare();
    const [home = 0] = net.own;
    sandbox.unit(nodeUnit, { argv: net.getArgv(home) });
    await sandbox.powerOn();
    await sandbox.systemctl('start', nodeUnit);
    const state = join(net.homes[home]?.dir ?? '', 'data', 'priv_validator_state.json');
    const lastSigned = (): number =>
      stateFile.parse(JSON.parse(readFileSync(state, 'utf8'))).height;
    await until(
      clock,
      limitMs,
      'the first signatures',
      async () => (await net.head()) > 5 && (await net.signedAt((await net.head()) - 1)),
    );
    let killedAt = 0;
    const stop = async (): Promise<void> => {
      await sandbox.killUnit(nodeUnit);
      // Wait until all of its processes are gone.
      await sandbox.systemctl('stop', nodeUnit);
      killedAt = lastSigned();
      await sandbox.systemctl('start', nodeUnit);
    };
    return {
      way: 'restart',
      ...(await measureInterruption({ net, clock, lastSigned: () => killedAt, stop })),
    };
  } finally {
    await sandbox.close();
    await net.close();
    rmSync(dir, { recursive: true, force: true });
  }
};

/**
 * Runs a drill.
 * @throws Error if it fails for a reason other than a double signature, because there is nothing to
 * measure then.
 */
export const measureDrill = async (
  clock: Clock,
  log: Log,
  way: 'switchover' | 'defaults' | 'crash',
): Promise<Sample> => {
  const result = await runDrill(
    {
      chain: 'cometbft',
      scenario: way === 'crash' ? 'crash' : 'switchover',
      defaults: way === 'defaults',
      guarded: true,
      keep: false,
      built: null,
      clock,
      ask: null,
      report: log,
    },
    () => undefined,
  );
  const { ok, signedTwice, findings, faultToVerdictMs, verdictToSignatureMs, sentence } = result;
  if (!signedTwice && (!ok || verdictToSignatureMs === null)) {
    throw new Error(`${way} ended in ${result.end}: ${sentence}`);
  }
  return {
    way,
    missed: findings.missed,
    toVerdictMs: faultToVerdictMs,
    toSignatureMs: verdictToSignatureMs ?? 0,
    signedTwice: findings.doubleSigned + findings.late,
  };
};

/**
 * Kills one of three nodes and its guard, and keeps them down.
 * @param turn selects the node.
 */
export const activeActive = async (clock: Clock, log: Log, turn: number): Promise<Sample> => {
  const world = await startWorld(clock, log);
  try {
    const { net, recorder, nodes } = world;
    const name = names[turn % names.length] ?? 'amber';
    await waitForSigners(clock, world, names, await net.head());
    let killedAt = 0;
    const stop = async (): Promise<void> => {
      await Promise.all(
        (['signer', 'node'] as const).map((part) => faults[part].begin(nodes[name], world, name)),
      );
      killedAt = Math.max(
        0,
        ...recorder.answers
          .filter(({ signature }) => signature !== null)
          .map(({ height }) => height),
      );
    };
    const sample = await measureInterruption({ net, clock, lastSigned: () => killedAt, stop });
    return {
      way: 'gate',
      ...sample,
      signedTwice: sample.signedTwice + recorder.conflicts(),
    };
  } finally {
    await world.close();
  }
};
