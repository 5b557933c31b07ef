import { setTimeout as sleep } from 'node:timers/promises';
import { createEndpoint } from '../../../../chains/shared/rpc/round-cache.ts';
import { fetchVoteAccount } from '../../../../chains/solana/observe/vote-accounts.ts';
import { clientLog, listLoggedDuties, readFile } from '../hand-over/site.ts';
import type { ValidatorMachine } from '../hand-over/validator-machine.ts';
import { waitFor } from '../hand-over/wait.ts';
import type { NodeName } from '../net.ts';
import type { RigNode } from '../node.ts';
import { getRpcUrl, keys, readSlot, rpcTimeout } from './site.ts';

/** What the validators did, read from their own logs and the chain. */

export interface EventCost {
  /** The longest run of slots without a vote, and the time between the votes around it. */
  readonly gapSlots: number;
  readonly gapMs: number;
  /** The same on the chain, which rejects the votes of a node with an incomplete tower. */
  readonly landedGapSlots: number;
  /** The median time between two votes. */
  readonly slotMs: number;
  /** Votes that are not above the one before, or that the old node cast after the new one began. */
  readonly conflicts: number;
  /** How often each client started. */
  readonly starts: Readonly<Record<string, number>>;
}

interface LoggedVote {
  readonly node: NodeName;
  readonly slot: number;
  readonly atMs: number;
}

export const listVotes = (machine: RigNode): LoggedVote[] =>
  listLoggedDuties(machine).map((duty) => {
    const [slot = NaN, atMs = NaN] = duty.split('@').map(Number);
    return { node: machine.name, slot, atMs };
  });

export const countStarts = (machine: RigNode): number =>
  readFile(machine, clientLog).match(/^started$/gm)?.length ?? 0;

export const waitForSync = ({ name }: ValidatorMachine): Promise<boolean> =>
  waitFor(`${name} to catch up`, async () => {
    const head = await readSlot('leader');
    return head > 8 && (await readSlot(name)) >= head - 1;
  });

export const readLandedVote = async (): Promise<number> => {
  const endpoint = createEndpoint(getRpcUrl('leader'), rpcTimeout());
  return (await fetchVoteAccount(endpoint, keys.voter.address))?.lastVote ?? NaN;
};

/** Polls the vote account until the work is done, and returns the most slots that it passed over. */
const findLandedGap = async (work: () => Promise<unknown>): Promise<number> => {
  let last = await readLandedVote();
  let gap = 0;
  const done = work().then(() => true);
  for (let isDone = false; !isDone;) {
    isDone = await Promise.race([done, sleep(100, false)]);
    const slot = await readLandedVote();
    [gap, last] = [Math.max(gap, slot - last - 1), slot];
  }
  return gap;
};

export const waitForLandedVote = async (machine: ValidatorMachine): Promise<void> => {
  await waitForSync(machine);
  const head = await readSlot('leader');
  const known = listVotes(machine).length;
  await waitFor(`a vote of ${machine.name} on the chain`, async () => {
    const landed = await readLandedVote();
    const votes = listVotes(machine).slice(known);
    return votes.some(({ slot }) => slot > head + 4 && slot === landed);
  });
};

/** @param event ends when a vote has landed again, and returns the machine that has cast it. */
export const measureEvent = async (
  machines: readonly RigNode[],
  event: () => Promise<RigNode>,
): Promise<EventCost> => {
  const listAll = (): LoggedVote[] => machines.flatMap(listVotes).sort((a, b) => a.atMs - b.atMs);
  const known = listAll().length;
  const starts = machines.map(countStarts);
  let voter: NodeName | undefined;
  const landedGapSlots = await findLandedGap(async () => (voter = (await event()).name));
  const votes = listAll().slice(known - 1);
  const steps = votes.slice(1).map((vote, index) => {
    const last = votes[index] ?? vote;
    const isInOrder = vote.slot > last.slot && [last.node, voter].includes(vote.node);
    return { isInOrder, gapSlots: vote.slot - last.slot - 1, gapMs: vote.atMs - last.atMs };
  });
  const times = steps.map(({ gapMs }) => gapMs).sort((a, b) => a - b);
  const longest = steps.reduce((a, b) => (b.gapSlots > a.gapSlots ? b : a));
  return {
    gapSlots: longest.gapSlots,
    gapMs: longest.gapMs,
    landedGapSlots,
    conflicts: steps.filter(({ isInOrder }) => !isInOrder).length,
    slotMs: times[Math.floor(times.length / 2)] ?? NaN,
    starts: Object.fromEntries(
      machines.map((machine, index) => [machine.name, countStarts(machine) - (starts[index] ?? 0)]),
    ),
  };
};
