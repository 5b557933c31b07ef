import { createHash } from 'node:crypto';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { durationMs } from '../../core/safety/time.ts';
import { keysIn, type Call } from '../../test/safety/sim/cloud/clients.ts';
import { listAttempts } from '../../test/safety/sim/on-call.ts';
import {
  advance,
  startUnattended,
  type UnattendedOptions,
} from '../../test/safety/sim/unattended.ts';
import type { World } from '../../test/safety/sim/world.ts';
import { startPlainNode } from './plain-node.ts';
import type { Measurement, Setup } from './report.ts';
import { Stage, type UptimeEvent } from './stage.ts';

/** Runs one event in one set-up. */

const personArrivesMs = 30 * 60_000;
/** A validator that does not sign this long after the last fault has not recovered. */
const giveUpMs = 35 * 60_000;
/** A run ends when the faults are over, and the validator has signed for this long with no move. */
const calmMs = 30_000;
const stepMs = 1_000;
/** From the loss of power until EC2 reports `stopped`: 20 s in all, as in bench:failover. */
const stopReportMs = 18_000;

/** What differs if the machines are not on EC2. */
export type Hosting = Required<Pick<UnattendedOptions, 'configure' | 'prepare' | 'attests'>>;

interface Run {
  readonly stage: Stage;
  /** When the latest term was taken. */
  takenMs: number;
  /** For each term in which Baton cut a machine's power, when that term was taken. */
  readonly powerOffs: Map<number, number>;
}

/** Each event meets another moment of the schedules, and the same one when it is replayed. */
const deriveSeed = (event: UptimeEvent, seed: number): number =>
  createHash('sha256').update(`${seed} ${event.id}`).digest().readUInt32BE();

const record = (run: Run, call: Call): void => {
  const { world } = run.stage;
  const isLeaseWrite = call.action === 'UpdateItem' && keysIn(call.input)[0]?.startsWith('lease#');
  if (call.actor === 'TakeTerm' && isLeaseWrite) run.takenMs = world.scheduler.nowMs;
  if (call.action === 'StopInstances') run.powerOffs.set(world.lease().term, run.takenMs);
  run.stage.observe(call);
};

/** The simulator's chain announces its duties in advance, which CometBFT does not. */
const configure = (config: ValidatorConfig): ValidatorConfig => ({
  ...config,
  timing: { ...config.timing, quietWaitMs: durationMs(0) },
});

const prepareEc2 = ({ machines }: World): void => {
  for (const machine of machines.values()) {
    machine.stopReportMs = stopReportMs;
    machine.credentials = { kind: 'role' };
  }
};

const ec2: Hosting = { configure: (config) => config, prepare: prepareEc2, attests: false };

const startRun = async (
  event: UptimeEvent,
  setup: Setup,
  baseSeed: number,
  hosting: Hosting,
): Promise<Run> => {
  const seed = deriveSeed(event, baseSeed);
  let run: Run | null = null;
  const onCall = (call: Call): void => {
    if (run) record(run, call);
  };
  const world =
    setup === 'plain'
      ? await startPlainNode(seed)
      : await startUnattended({
          ...hosting,
          mode: setup,
          seed,
          onCall,
          configure: (config) => hosting.configure(configure(config)),
        });
  run = { stage: new Stage(world, setup !== 'plain'), takenMs: 0, powerOffs: new Map() };
  world.log(`The event ${event.id} begins.`);
  event.begin(run.stage);
  return run;
};

const runToEnd = async (stage: Stage): Promise<void> => {
  const { world } = stage;
  const { scheduler, signatures, states } = world;
  let signedMs = scheduler.nowMs;
  let unsettledMs = scheduler.nowMs;
  while (scheduler.nowMs - Math.max(unsettledMs, stage.busyUntilMs) < calmMs) {
    await advance(world, stepMs);
    const { nowMs } = scheduler;
    const isSigning = signatures.isSigning(nowMs);
    if (isSigning) signedMs = nowMs;
    if (!isSigning || states.running) unsettledMs = nowMs;
    if (nowMs - stage.busyUntilMs > giveUpMs) return;
    if (!stage.hasBaton && nowMs - signedMs >= personArrivesMs) {
      stage.repair(stage.machine('holder'));
      signedMs = nowMs;
    }
  }
};

/**
 * Repeats the run with a power switch that does nothing in this term. The power-off was needless if
 * the guard or the SSM agent then gives a proof within `timing.powerOffAfterMs` of the term.
 */
const wasNeedless = async (run: Run, term: number, takenMs: number): Promise<boolean> => {
  const { world } = run.stage;
  await advance(world, takenMs - world.scheduler.nowMs);
  for (const machine of world.machines.values()) machine.stopInstance = () => undefined;
  const isProven = (): boolean => {
    const { evidence } = world.lease();
    return evidence?.term === term && ['relinquished', 'stopped'].includes(evidence.kind);
  };
  await advance(world, world.config.timing.powerOffAfterMs, isProven);
  world.scheduler.end();
  return isProven();
};

const describeAttempts = (world: World): string[] =>
  listAttempts(world).map(
    ({ execution, end }) => `${execution}: ${end ? `${end.name}. ${end.what}` : 'no end recorded'}`,
  );

export const measure = async (
  event: UptimeEvent,
  setup: Setup,
  seed: number,
  hosting = ec2,
): Promise<{ measurement: Measurement; log: readonly string[] }> => {
  const { stage, powerOffs } = await startRun(event, setup, seed, hosting);
  const { world } = stage;
  const { scheduler, signatures, chain, checker } = world;
  const from = { ms: scheduler.nowMs, height: chain.head };
  await runToEnd(stage);
  scheduler.end();
  let needlessPowerOffs = 0;
  for (const [term, takenMs] of powerOffs) {
    if (await wasNeedless(await startRun(event, setup, seed, hosting), term, takenMs)) {
      needlessPowerOffs += 1;
    }
  }
  const downtimeMs =
    stage.neighbour?.downtimeMs ?? signatures.getDowntimeMs(from.ms, scheduler.nowMs);
  const measurement: Measurement = {
    seconds: Math.round(downtimeMs / 1_000),
    recovered: signatures.isSigning(scheduler.nowMs),
    missedDuties: signatures.countMissed(from.height, chain.head),
    reachedStep: stage.waitingFaults === 0,
    powerOffs: powerOffs.size,
    needlessPowerOffs,
    doubleSignatures: checker.doubleSignatures,
    violations: checker.violations,
  };
  return { measurement, log: [...world.lines, ...describeAttempts(world)] };
};
