import { toAddress } from '../../chains/cometbft/protocol/identity.ts';
import { submitDecision } from '../../cli/operations/move/decision.ts';
import { drain } from '../../cli/commands/drain/drain.ts';
import { createSilentOutput } from '../../cli/operations/sandbox/enrol.ts';
import { cloudContext } from '../../cli/operations/sandbox/context.ts';
import { buildLocalPolicy, type ValidatorSpec } from '../../cli/commands/local/fleet-spec.ts';
import { startFleet, type RunningFleet } from '../../cli/commands/local/fleet.ts';
import { validatorId } from '../../core/safety/ids.ts';
import { durationMs, elapsedMs, type Clock, type MonotonicMs } from '../../core/safety/time.ts';
import { operatorArns } from '../../local/cloud.ts';
import type { Commit, Testnet } from '../../local/testnet/testnet.ts';
import { until } from '../../local/until.ts';

/** One drain on a fresh chain. Every count is read from the chain's final commits. */

interface BlockCount {
  readonly blocks: number;
  /** The mean time between them. */
  readonly blockMs: number;
  /** For each validator, the heights whose commit lacks its vote. */
  readonly missed: readonly (readonly number[])[];
  /** A proposer that is away costs a round. */
  readonly extraRounds: number;
}

export interface DrainSample {
  readonly commitMs: number;
  /** From the approval until the command reports "safe to reboot". */
  readonly drainMs: number;
  /** From before the request until the drained machine has been off for some blocks. */
  readonly drain: BlockCount;
  /** After the new holders' machine has lost its power too. */
  readonly control: BlockCount;
  readonly evidence: number;
}

interface RunOptions {
  readonly dir: string;
  readonly clock: Clock;
  readonly commitMs: number;
  readonly log: (line: string) => void;
}

const limitMs = 180_000;
/** Long enough for a late vote of the old holder to become evidence. */
const blocksBeforePowerOff = 3;
const blocksAfterPowerOff = 4;

const specs: readonly ValidatorSpec[] = ['hub-1', 'hub-2', 'hub-3'].map((id) => ({
  id,
  chain: 'cometbft',
  custody: 'release',
  holder: 'amber',
  nodes: ['amber', 'birch'].map((name) => ({ name, machine: name, power: true })),
  policy: buildLocalPolicy({
    mode: 'approve',
    quorum: 1,
    evidence: ['relinquished', 'stopped', 'powered-off'],
    approvalMs: 900_000,
  }),
}));

/** Waits for `blocks` more blocks, and counts from `from` to the last final commit. */
const countBlocks = async (net: Testnet, from: number, blocks: number): Promise<BlockCount> => {
  const to = (await net.head()) + blocks;
  await net.waitHeight(to + 1, limitMs);
  const commits: Commit[] = [];
  for (let height = from; height <= to; height += 1) commits.push(await net.commitAt(height));
  const spanMs = (commits.at(-1)?.timeMs ?? 0) - (commits[0]?.timeMs ?? 0);
  return {
    blocks: commits.length,
    blockMs: Math.round(spanMs / (commits.length - 1)),
    missed: net.tested.map(({ publicKey }) =>
      commits.flatMap(({ signers }, index) =>
        signers.includes(toAddress(publicKey)) ? [] : [from + index],
      ),
    ),
    extraRounds: commits.reduce((sum, { round }) => sum + round, 0),
  };
};

/** Requests the drain, and gives exactly one approval. @returns the time from that until the end. */
const drainAmber = async ({ cloud }: RunningFleet, { clock, log }: RunOptions): Promise<number> => {
  const output = { ...createSilentOutput(log), progress: log };
  const approver = cloudContext(cloud, operatorArns.approver, output);
  const approve = async (): Promise<MonotonicMs> => {
    const { validator, planHash } = await until(clock, limitMs, 'the approval request', () =>
      approver.approvals.waiting(validatorId.parse(specs[0]?.id)),
    );
    await submitDecision(approver, validator, {
      answer: 'approve',
      purpose: 'approval',
      plan: planHash.slice(0, 12),
    });
    return clock.monotonicMs();
  };
  const requester = {
    ...cloudContext(cloud, operatorArns.requester, output),
    interrupted: () => clock.timeout(durationMs(limitMs)),
  };
  const [{ lines, json }, approvedMs] = await Promise.all([
    drain(requester, ['amber'], { reason: 'kernel update', yes: true, wait: true }),
    approve(),
  ]);
  log(lines.join('\n'));
  if (!('safeToReboot' in json && json.safeToReboot))
    throw new Error('amber is not safe to reboot');
  return elapsedMs(approvedMs, clock.monotonicMs());
};

const measure = async (fleet: RunningFleet, options: RunOptions): Promise<DrainSample> => {
  const { clock, log, commitMs } = options;
  const { testnet: net, machines } = fleet;
  const [amber, birch] = machines;
  if (!net || !amber || !birch) throw new Error('the fleet lacks its chain or a machine');
  await until(clock, limitMs, 'three full commits in a row', async () => {
    const { missed } = await countBlocks(net, (await net.head()) + 1, 3);
    return missed.flat().length === 0;
  });

  const from = await net.head();
  log(`Draining amber at height ${from}.`);
  const drainMs = await drainAmber(fleet, options);
  await net.waitHeight((await net.head()) + blocksBeforePowerOff, limitMs);
  log(await amber.break('amber', { how: 'power-off' }));
  const drained = await countBlocks(net, from, blocksAfterPowerOff);

  log(`The control: ${await birch.break('birch', { how: 'power-off' })}`);
  const control = await countBlocks(net, (await net.head()) + 1, blocksAfterPowerOff);
  let evidence = 0;
  for (const { publicKey } of net.tested) {
    evidence += await net.evidence(1, await net.head(), toAddress(publicKey));
  }
  return { commitMs, drainMs: Math.round(drainMs), drain: drained, control, evidence };
};

/** @throws Error if the drain does not end with "safe to reboot". */
export const measureDrain = async (options: RunOptions): Promise<DrainSample> => {
  const cleanups: (() => Promise<void>)[] = [];
  try {
    const fleet = await startFleet(specs, {
      ...options,
      // Baton's defaults.
      timing: {},
      progress: options.log,
      addCleanup: (cleanup) => cleanups.push(cleanup),
    });
    return await measure(fleet, options);
  } finally {
    for (const cleanup of cleanups.toReversed()) await cleanup();
  }
};
