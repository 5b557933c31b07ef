import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '../../../../adapters/os/clock.ts';
import { callRpc } from '../../../../chains/shared/rpc/rpc.ts';
import { fetchSlot } from '../../../../chains/solana/protocol/node-rpc.ts';
import { durationMs } from '../../../../core/safety/time.ts';
import { randomPair, type Pair } from '../../chains/fakes/solana/pair.ts';
import { agaveFiles } from '../../clients/solana-build.ts';
import {
  formatUnit,
  listLoggedDuties,
  readFile,
  unitFile,
  type Settings,
  type Site,
} from '../hand-over/site.ts';
import type { NodeName } from '../net.ts';

/**
 * A cluster of real agave nodes on one loopback. A third node, the leader, has 78 % of the stake:
 * enough to go on during a move, but not enough to restart the cluster.
 */

export const command = '/usr/local/bin/agave-validator';
export const ledger = '/mnt/ledger';
export const files = {
  staked: '/home/sol/staked.json',
  voter: '/home/sol/voter.json',
  spare: '/home/sol/spare.json',
};
export const keys = { staked: randomPair(), voter: randomPair() };
export const ownKeyFlags = `--identity ${files.staked} --authorized-voter ${files.voter}`;
export const spareFlags = `--identity ${files.spare}`;
/** The guide's timing, except that no move waits. The RPC does not show the fixed leader schedule. */
export const timing = { stopMs: 5_000, coolDownMs: 1_000, quietWaitMs: 0 };

const guardFile = '/root/guard.json';
const leaderKeys = { staked: randomPair(), voter: randomPair() };
const schedule = `${leaderKeys.staked.address},${leaderKeys.voter.address}`;
export const nodeEnvironment = `STAKED_IDENTITY=${keys.staked.address} LEADER=${schedule}`;
export const nodeProgram = '/usr/local/bin/agave-node';
/** With the leader's pause between two blocks, a slot takes about 400 ms. */
const ticks = { perSlot: '6', ms: '45' };
export const gossipPorts = { leader: 8_000, amber: 8_100, birch: 8_200 };
type ClusterNode = keyof typeof gossipPorts;

export const getRpcPort = (name: ClusterNode): number => gossipPorts[name] + 90;
export const getRpcUrl = (name: ClusterNode): string => `http://127.0.0.1:${getRpcPort(name)}`;
export const rpcTimeout = (): AbortSignal => systemClock.timeout(durationMs(10_000));

/** Returns 0 while the node does not respond. */
export const readSlot = (name: ClusterNode): Promise<number> =>
  fetchSlot(callRpc, getRpcUrl(name), rpcTimeout()).catch(() => 0);

const loopback = '127.0.0.1';

const formatNetworkFlags = (name: ClusterNode, address = loopback): string =>
  `--bind-address ${address} --gossip-port ${gossipPorts[name]} --rpc-port ${getRpcPort(name)} --private-rpc --full-rpc-api --allow-private-addr --no-xdp --log -`;

export const formatSettings = (name: NodeName, flags = spareFlags): Settings => ({
  [unitFile]: formatUnit(
    'User=sol',
    'LimitNOFILE=16384',
    `Environment=${nodeEnvironment}`,
    `ExecStart=${nodeProgram} ${flags} --vote-account ${keys.voter.address} --ledger ${ledger} \\`,
    `  --entrypoint 127.0.0.1:${gossipPorts.leader} ${formatNetworkFlags(name)}`,
  ),
});

export class Leader {
  readonly ledger: string;
  readonly #dir: string;
  readonly #address: string;
  readonly #env = {
    PATH: process.env['PATH'],
    LD_LIBRARY_PATH: agaveFiles.lib,
    STAKED_IDENTITY: leaderKeys.staked.address,
    LEADER: schedule,
  };
  #process: ChildProcess | undefined;

  /** Writes the genesis. `stake` is that of the protected validator, in SOL. */
  constructor(dir: string, { address = loopback, stake = 220_000 } = {}) {
    this.#dir = dir;
    this.#address = address;
    this.ledger = join(dir, 'ledger');
    const args = [
      ...['genesis', this.ledger, ticks.perSlot, ticks.ms],
      ...[this.#save(leaderKeys.staked), this.#save(leaderKeys.voter), '780000'],
      ...[this.#save(keys.staked), this.#save(keys.voter), String(stake)],
    ];
    execFileSync(agaveFiles.node, args, { env: this.#env });
  }

  #save({ address, text }: Pair): string {
    writeFileSync(join(this.#dir, address), text);
    return join(this.#dir, address);
  }

  start(flags = '--no-wait-for-vote-to-start-leader'): void {
    const { staked, voter } = leaderKeys;
    const log = openSync(join(this.#dir, 'notes'), 'a');
    const args = [
      ...['--identity', this.#save(staked), '--authorized-voter', this.#save(voter)],
      ...['--vote-account', voter.address, '--ledger', this.ledger],
      ...`${flags} ${formatNetworkFlags('leader', this.#address)}`.split(' '),
    ];
    this.#process = spawn(agaveFiles.node, args, { env: this.#env, stdio: ['ignore', log, log] });
  }

  truncate(slot: number): void {
    execFileSync(agaveFiles.node, ['truncate', this.ledger, String(slot)], { env: this.#env });
  }

  async stop(): Promise<void> {
    if (this.#process?.kill('SIGKILL')) await once(this.#process, 'exit');
  }
}

/** Both machines begin with the staked keys, as with an operator's own failover script. */
export const createAgaveSite = (leader: Leader): Site => {
  const spares = { amber: randomPair(), birch: randomPair() };
  return {
    programs: [
      [agaveFiles.validator, command],
      [agaveFiles.node, nodeProgram],
      [join(agaveFiles.lib, 'librocksdb.so'), '/usr/lib/librocksdb.so'],
    ],
    settings: formatSettings('amber', ownKeyFlags),
    edits: formatSettings('amber'),
    keyFiles: [files.staked, files.voter],
    key: `{"identity": ${keys.staked.text}, "voter": ${keys.voter.text}}`,
    setUp: async (node) => {
      // The ledger grows by about 50 MB a minute.
      execFileSync('mount', ['-o', 'remount,size=4g', join(node.root, '../disk')]);
      const guard = JSON.parse(readFile(node, guardFile)) as object;
      node.write(guardFile, JSON.stringify({ ...guard, timing }));
      node.write(files.spare, spares[node.name].text, 0o600);
      node.write(files.staked, keys.staked.text, 0o600);
      node.write(files.voter, keys.voter.text, 0o600);
      cpSync(leader.ledger, join(node.root, ledger), { recursive: true });
      await node.must(`set -e; useradd sol; chown -R sol: /home/sol ${ledger}`);
    },
    getGuardChain: (name) => ({
      kind: 'solana',
      client: 'agave',
      command: [command],
      ledger,
      identity: keys.staked.address,
      spareIdentity: spares[name].address,
      spareKeypair: files.spare,
      rpc: getRpcUrl(name),
    }),
    readHead: () => readSlot('leader'),
    listDuties: listLoggedDuties,
  };
};
