import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { callRpc } from '../../../../../chains/shared/rpc/rpc.ts';
import { fetchEpoch, fetchGenesisHash } from '../../../../../chains/solana/protocol/node-rpc.ts';
import { agaveFiles } from '../../../clients/solana-build.ts';
import {
  getRpcUrl,
  gossipPorts,
  keys,
  Leader,
  ledger,
  nodeEnvironment,
  nodeProgram,
  readSlot,
  rpcTimeout,
} from '../../agave/site.ts';
import { relayLeaderRpc } from '../../agave/stack.ts';
import { listVotes, readLandedVote } from '../../agave/votes.ts';
import { clientLog } from '../../hand-over/site.ts';
import { waitFor } from '../../hand-over/wait.ts';
import { chainAddress } from '../../net.ts';
import type { Machine } from '../machine.ts';
import type { SetUpOptions, Witness } from '../set-up.ts';

/** The cluster of real agave nodes on which Solana's row runs. */

const command = '/home/sol/bin/agave-validator';
/** A probe gives a vote as long to land. */
const landingSlots = 8;
/** A vote earns its credits when it is rooted, this much later. */
const rootSlots = 32;

const waitForSlot = (slot: number): Promise<boolean> =>
  waitFor(`slot ${slot}`, async () => (await readSlot('leader')) >= slot);

/** The first epochs are short, so a validator that joins in one earns only a part of its credits. */
const waitForNextEpoch = async (): Promise<void> => {
  await waitForSlot((await readSlot('leader')) + rootSlots);
  const { end } = await fetchEpoch(callRpc, getRpcUrl('leader'), rpcTimeout());
  await waitForSlot(end + landingSlots);
};

const createWitness = (machines: readonly Machine[]): Witness => ({
  findSigners: async () => {
    const head = await readSlot('leader');
    await waitForSlot(head + landingSlots);
    const landed = await readLandedVote();
    const votes = landed > head ? machines.flatMap(listVotes) : [];
    return votes.filter(({ slot }) => slot === landed).map(({ node }) => node);
  },
  countConflicts: async () => {
    const votes = machines.flatMap(listVotes).sort((a, b) => a.atMs - b.atMs);
    return votes.filter(({ slot }, index) => slot <= (votes[index - 1]?.slot ?? -1)).length;
  },
});

export const startAgaveCluster = async ({ dir }: SetUpOptions) => {
  // With so little stake, the schedule that the RPC shows agrees with the fixed one.
  const leader = new Leader(dir, { address: chainAddress, stake: 10 });
  const genesis = join(dir, 'genesis');
  cpSync(leader.ledger, genesis, { recursive: true });
  leader.start();
  await waitForSlot(1);
  const machines: Machine[] = [];
  return {
    ...createWitness(machines),
    beforeWatch: waitForNextEpoch,
    genesisHash: await fetchGenesisHash(callRpc, getRpcUrl('leader'), rpcTimeout()),
    voteAccount: keys.voter.address,
    identity: keys.staked,
    voter: keys.voter,
    vantages: [getRpcUrl('leader'), relayLeaderRpc()] as const,
    program: nodeProgram,
    binds: [
      [agaveFiles.validator, command],
      [agaveFiles.node, nodeProgram],
      [join(agaveFiles.lib, 'librocksdb.so'), '/usr/lib/librocksdb.so'],
    ] as const,
    /** Gives a machine what its client needs to join. */
    prepare: (machine: Machine) => {
      machines.push(machine);
      cpSync(genesis, join(machine.root, ledger), { recursive: true });
    },
    adaptUnit: (unit: string, { name, address }: Machine) => {
      const settings = [
        `Environment=${nodeEnvironment}`,
        `StandardOutput=append:${clientLog}`,
        `ExecStart=${nodeProgram} --bind-address ${address} --gossip-port ${gossipPorts[name]} --allow-private-addr`,
      ];
      return unit
        .replace(`ExecStart=${command}`, settings.join('\n'))
        .replace(/(?<=--entrypoint )\S+/, `${chainAddress}:${gossipPorts.leader}`);
    },
  };
};
