import { startFleet, type FleetNode } from '../../test/safety/sim/fleet.ts';
import { startDrain } from '../../test/safety/sim/machines/commands.ts';
import { inSandbox } from '../../test/safety/sim/operator/sandbox.ts';
import { Prng } from '../../test/safety/sim/prng.ts';
import type { World } from '../../test/safety/sim/world.ts';
import { AwsTiming } from './aws.ts';

/** One switchover, or one drain of a whole site, in the simulator. */

export const validatorsPerMachine = 16;
/** Long enough for the guards to slow down to their steady pace, before and after the request. */
const quietMs = 35_000;
const maxMs = 600_000;

export interface Measurement {
  /** From the approval until the last validator's first signature on its new node. */
  readonly movedMs: number;
  /** From the approval until the command exits. Null for a switchover. */
  readonly safeMs: number | null;
  /** The most blocks in which one validator signed nothing. */
  readonly maxMissedBlocks: number;
  readonly coldStarts: number;
  readonly throttled: Readonly<Record<string, number>>;
  readonly problems: readonly string[];
  readonly log: readonly string[];
}

const getNodes = (index: number): FleetNode[] =>
  ['fra', 'ams'].map((site) => ({
    name: `${site}-${1 + Math.floor(index / validatorsPerMachine)}`,
    labels: { site },
  }));

/** Notes when the request is approved, and when each validator first signs on its standby. */
const trackMoves = (world: World): { approvedMs: number; readonly signedMs: number[] } => {
  const times = { approvedMs: NaN, signedMs: [] as number[] };
  world.writeListeners.push(({ pk, after }) => {
    if (!pk.startsWith('approval#') || after?.['state']?.S !== 'approved') return;
    if (Number.isNaN(times.approvedMs)) times.approvedMs = world.scheduler.nowMs;
  });
  for (const entry of world.validators) {
    const { holder } = entry.lease();
    let hasMoved = false;
    entry.signatureListeners.push((machine) => {
      if (hasMoved || machine.id === holder) return;
      hasMoved = true;
      times.signedMs.push(world.scheduler.nowMs);
    });
  }
  return times;
};

const simulate = async (
  kind: 'switchover' | 'drain',
  validators: number,
  seed: number,
): Promise<Measurement> => {
  let aws: AwsTiming | undefined;
  const world = await startFleet({
    seed,
    validators,
    nodes: getNodes,
    isOneChain: true,
    timing: {},
    approveAfterMs: quietMs,
    hasQuietTimes: false,
    switches: { drift: 0, maxViewLag: 0, lateDutyChance: 0 },
    createTiming: (scheduler, random) => (aws = new AwsTiming(scheduler, random)),
  });
  const { scheduler, chain } = world;
  const times = trackMoves(world);
  const fromHeight = chain.head;
  const command = kind === 'drain' ? startDrain(world, [], { label: ['site=fra'] }) : null;
  if (!command) world.startByOperator('switchover', 0);
  const isOver = (): boolean => command?.isOver ?? times.signedMs.length > 0;
  // Every signature and write is checked. Probing 200 gates after each event would cost too much.
  await scheduler.run(scheduler.nowMs + maxMs, isOver, () => undefined);
  scheduler.end();
  const requests = world.approvals.records.size;
  return {
    movedMs: Math.max(...times.signedMs) - times.approvedMs,
    safeMs: command && scheduler.nowMs - times.approvedMs,
    maxMissedBlocks: Math.max(
      ...world.validators.map(({ signatures }) => signatures.countMissed(fromHeight, chain.head)),
    ),
    coldStarts: aws?.coldStarts ?? 0,
    throttled: aws?.throttled ?? {},
    problems: [
      ...world.violations,
      ...(times.signedMs.length === validators ? [] : [`only ${times.signedMs.length} moved`]),
      ...(requests === 1 ? [] : [`${requests} requests for approval`]),
      ...(command?.isSafeToReboot === false ? ['it did not end with "safe to reboot"'] : []),
    ],
    log: world.lines,
  };
};

export const measure: typeof simulate = (kind, validators, seed) =>
  inSandbox(new Prng(seed), () => simulate(kind, validators, seed));
