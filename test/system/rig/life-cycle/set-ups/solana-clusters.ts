import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { callRpc } from '../../../../../chains/shared/rpc/rpc.ts';
import { fetchGenesisHash } from '../../../../../chains/solana/protocol/node-rpc.ts';
import type { Pair } from '../../../chains/fakes/solana/pair.ts';
import { SolanaCluster } from '../../../chains/fakes/solana/server.ts';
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
import { stakedPair } from '../../hand-over/clients/agave.ts';
import { clientLog, writeTimeline } from '../../hand-over/site.ts';
import { waitFor } from '../../hand-over/wait.ts';
import { chainAddress } from '../../net.ts';
import type { Machine } from '../machine.ts';
import type { SetUp, SetUpOptions, Witness } from '../set-up.ts';
import { FakeNetwork, getFakeClient } from './fake-network.ts';

/** The two clusters on which Solana's row can run: real agave, and a fake. */

const command = '/home/sol/bin/agave-validator';
/** A probe gives a vote as long to land. */
const landingSlots = 8;

export interface Cluster extends Witness, Pick<SetUp, 'program' | 'binds'> {
  readonly genesisHash: string;
  readonly voteAccount: string;
  readonly identity: Pair;
  /** Absent if the identity votes. */
  readonly voter?: Pair;
  readonly vantages: readonly [string, string];
  /** Gives a machine what its client needs to join. */
  prepare(machine: Machine): void;
  adaptUnit(unit: string, machine: Machine): string;
}

export const startFakeCluster = async ({ dir, installation }: SetUpOptions): Promise<Cluster> => {
  const cluster = new SolanaCluster(stakedPair);
  const first = cluster.node({ name: 'first', ledger: join(dir, 'first') });
  const second = cluster.node({ name: 'second', ledger: join(dir, 'second') });
  await Promise.all([first.start(), second.start()]);
  const network = new FakeNetwork(cluster.slot, 400, (signers) => {
    for (const node of signers) cluster.take({ slot: cluster.slot + 1, node });
    cluster.tick();
  });
  return {
    ...network.witness,
    genesisHash: cluster.genesisHash,
    voteAccount: cluster.voteAccount,
    identity: stakedPair,
    vantages: [first.url, second.url],
    program: command,
    binds: [[getFakeClient(installation), command]],
    prepare: (machine) => writeTimeline(machine, network.timeline),
    adaptUnit: (unit) => unit,
  };
};

const waitForSlot = (slot: number): Promise<boolean> =>
  waitFor(`slot ${slot}`, async () => (await readSlot('leader')) >= slot);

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

export const startAgaveCluster = async ({ dir }: SetUpOptions): Promise<Cluster> => {
  // With so little stake, the schedule that the RPC shows agrees with the fixed one.
  const leader = new Leader(dir, { address: chainAddress, stake: 10 });
  const genesis = join(dir, 'genesis');
  cpSync(leader.ledger, genesis, { recursive: true });
  leader.start();
  await waitForSlot(1);
  const machines: Machine[] = [];
  return {
    ...createWitness(machines),
    genesisHash: await fetchGenesisHash(callRpc, getRpcUrl('leader'), rpcTimeout()),
    voteAccount: keys.voter.address,
    identity: keys.staked,
    voter: keys.voter,
    vantages: [getRpcUrl('leader'), relayLeaderRpc()],
    program: nodeProgram,
    binds: [
      [agaveFiles.validator, command],
      [agaveFiles.node, nodeProgram],
      [join(agaveFiles.lib, 'librocksdb.so'), '/usr/lib/librocksdb.so'],
    ],
    prepare: (machine) => {
      machines.push(machine);
      cpSync(genesis, join(machine.root, ledger), { recursive: true });
    },
    adaptUnit: (unit, { name, address }) => {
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
