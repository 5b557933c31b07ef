import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { ArbiterStore } from '../../../adapters/aws/stores/arbiter.ts';
import { nodeId } from '../../../core/safety/ids.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { localCredentials, startDynamo } from '../../../local/dynamo.ts';
import { findConflicts } from './prysm/conflicts.ts';
import type { PrysmNet } from './prysm/net.ts';
import { memberMachine, buildKeyFile, openLanes, type MemberMachine } from './team.ts';

/**
 * Active-active on a real Prysm chain: three machines with the same keys, and the arbiter deciding
 * every block and vote. One machine is killed, and then another is cut off from the arbiter.
 * Nothing may conflict, and every key must vote in every epoch while one machine remains.
 */

const zero: Watermark = { kind: 'eip3076', slot: 0, source: 0, target: 0 };
const nodes = ['i-0a00000000000001', 'i-0b00000000000002', 'i-0c00000000000003'].map((id) =>
  nodeId.parse(id),
);

export interface GateReport {
  readonly ok: boolean;
  readonly conflicts: number;
  readonly keys: number;
  readonly slots: number;
  /** Votes that no machine published, counted per key and epoch, for each failure. */
  readonly missedVotes: Readonly<Record<'none' | 'oneKilled' | 'oneKilledOneCut', number>>;
  readonly votes: Readonly<Record<string, number>>;
  readonly blocks: Readonly<Record<string, number>>;
  readonly writes: number;
}

const countMissed = (
  machines: readonly MemberMachine[],
  options: { indices: readonly number[]; from: number; to: number },
): number => {
  const voted = new Set(
    machines
      .flatMap(({ proxy }) => proxy.published)
      .flatMap((duty) => (duty.kind === 'vote' ? [`${duty.validator}/${duty.target}`] : [])),
  );
  let missed = 0;
  for (const index of options.indices) {
    for (let epoch = options.from; epoch < options.to; epoch += 1) {
      missed += voted.has(`${index}/${epoch}`) ? 0 : 1;
    }
  }
  return missed;
};

const started = async (
  net: PrysmNet,
  options: { indices: readonly number[]; arbiter: ArbiterStore },
): Promise<MemberMachine[]> => {
  await openLanes(options.arbiter, options.indices, zero);
  const machines: MemberMachine[] = [];
  for (const [at, name] of ['amber', 'birch', 'cedar'].entries()) {
    const machine = await memberMachine(
      {
        net,
        indices: options.indices,
        arbiter: options.arbiter,
        node: nodes[at] ?? nodeId.parse('i-00000000'),
      },
      name,
    );
    const key = buildKeyFile(options.indices);
    await machine.driver.activate(key);
    key.fill(0);
    machines.push(machine);
  }
  return machines;
};

/** @param of.indices which of the chain's validators are on all three. */
export const runActiveActive = async (
  net: PrysmNet,
  options: { say: (line: string) => void; indices: readonly number[] },
): Promise<GateReport> => {
  await net.start();
  const { slotsPerEpoch } = net;
  let writes = 0;
  const dynamo = await startDynamo('baton', (action) => {
    if (action === 'UpdateItem') writes += 1;
  });
  try {
    const client = new DynamoDBClient({
      ...localCredentials,
      endpoint: dynamo.endpoint,
      maxAttempts: 1,
    });
    const machines = await started(net, {
      indices: options.indices,
      arbiter: new ArbiterStore({ client, table: 'baton' }),
    });
    const [amber, birch] = machines;
    if (!amber || !birch) throw new Error('no machines');
    const epochNow = async (): Promise<number> => Math.floor((await net.nowSlot()) / slotsPerEpoch);
    const steady = (await epochNow()) + 2;
    const firstSlot = steady * slotsPerEpoch;
    const middle = slotsPerEpoch / 2;
    await net.untilSlot((steady + 2) * slotsPerEpoch + middle);
    options.say('amber is killed.');
    await amber.crash();
    await net.untilSlot((steady + 4) * slotsPerEpoch + middle);
    options.say('birch has no way to the arbiter.');
    birch.reaches = false;
    const end = steady + 7;
    await net.untilSlot(end * slotsPerEpoch);
    const conflicts = findConflicts(machines.flatMap(({ proxy }) => proxy.published)).length;
    const missed = (from: number, to: number): number =>
      countMissed(machines, { indices: options.indices, from, to });
    const missedVotes = {
      none: missed(steady, steady + 2),
      oneKilled: missed(steady + 2, steady + 4),
      oneKilledOneCut: missed(steady + 4, end),
    };
    const count = (kind: 'vote' | 'block') =>
      Object.fromEntries(
        machines.map(({ name, proxy }) => [
          name,
          proxy.published.filter((duty) => duty.kind === kind).length,
        ]),
      );
    const votes = count('vote');
    const ok = conflicts === 0 && Object.values(votes).every((many) => many > 0);
    return {
      ok,
      conflicts,
      keys: options.indices.length,
      slots: end * slotsPerEpoch - firstSlot,
      missedVotes,
      votes,
      blocks: count('block'),
      writes,
    };
  } finally {
    await dynamo.close();
  }
};
