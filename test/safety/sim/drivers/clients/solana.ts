import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { votesFile } from '../../../../../chains/solana/node/saved-votes.ts';
import type { SolanaConsensus } from '../../../../../chains/solana/protocol/node-rpc.ts';
import { replyTo } from '../../../../system/chains/fakes/rpc-server.ts';
import { createAdminHandler } from '../../../../system/chains/fakes/solana/admin.ts';
import { agaveValidator } from '../../../../system/chains/fakes/solana/agave-validator.ts';
import { buildTower, buildVoteHistory } from '../../../../system/chains/fakes/solana/saved.ts';
import {
  keypairFile,
  SolanaCluster,
  type FakeSolanaNode,
} from '../../../../system/chains/fakes/solana/server.ts';
import { failure, printed } from '../../operator/systemd.ts';
import type { Prng } from '../../prng.ts';
import { json, type Request, type Response } from '../loopback.ts';
import { clientUrl, type Client, type DriverModel, type Site } from '../network.ts';
import { toPlainLaunch } from '../../../../support/guard/plain-launch.ts';

const program = '/usr/local/bin/agave-validator';
/** agave reports healthy while it is at most this far behind. */
const healthySlots = 128;
/** Linux writes a file back within 30 s, and agave does not sync its votes. */
const unsyncedSlots = 75;
const catchUp = { waits: 15, speed: 4 };

const serve = (node: FakeSolanaNode, { body }: Request): Response =>
  json(replyTo(body, (method, params) => node.answer(method, params)));

const createClient = (
  cluster: SolanaCluster,
  node: FakeSolanaNode,
  { home: ledger, process, hasOwnKey }: Site,
  random: Prng,
): Client => {
  const { identity, consensus } = cluster;
  const spareKeypair = keypairFile(join(ledger, 'spare.json'), node.spare);
  const handle = createAdminHandler(node);
  const callAdmin = async (_ledger: string, method: string, params: unknown): Promise<unknown> => {
    const reply = await process.admin(() => ({ result: handle(method, params) }));
    if (reply === null) throw new Error('Connection refused');
    return reply.result;
  };
  const loseVotesAbove = (slot: number): void => {
    const file = votesFile(ledger, identity.address, consensus);
    const last = cluster.votes.findLast((vote) => vote.node === node.name);
    if (!last || last.slot <= slot || !existsSync(file)) return;
    writeFileSync(file, (consensus === 'tower' ? buildTower : buildVoteHistory)(identity, slot));
  };
  node.head.backTo(cluster.slot, catchUp);
  const commandLine = `${program} --identity ${spareKeypair} --ledger ${ledger} --full-rpc-api --no-xdp`;
  return {
    commandLine,
    driverOptions: { readLaunch: async () => toPlainLaunch(commandLine) },
    guardChain: {
      kind: 'solana',
      client: 'agave',
      command: [program],
      ledger,
      identity: identity.address,
      spareIdentity: node.spare.address,
      spareKeypair,
      rpc: clientUrl,
    },
    hasKey: () => node.identity.address === identity.address,
    onStage: (stage) => {
      if (stage === 'loading') node.launch();
      node.loading = stage !== 'running';
      if (node.loading || !hasOwnKey) return;
      node.addVoter(cluster.voter);
      node.setIdentity(identity, false, false);
    },
    onExit: (ending) => {
      const isLossy = ending === 'power cut' && !node.loading;
      const kept = node.head.at(cluster.slot) - (isLossy ? random.int(unsyncedSlots) : 0);
      if (isLossy) loseVotesAbove(kept);
      node.up = false;
      node.head.backTo(kept, catchUp);
    },
    serve: (request) => serve(node, request),
    run: ([name, ...args], input) =>
      name === program
        ? agaveValidator(args, input, callAdmin).then(printed, () => failure)
        : undefined,
  };
};

export const solana = (consensus: SolanaConsensus): DriverModel => ({
  kind: 'solana',
  tickMs: 400,
  dutyMs: 400,
  pace: { loadMs: 240_000, replayMs: 60_000, stopMs: 10_000, adminMs: 50 },
  allowsAuto: true,
  createNetwork: (folder, random) => {
    const cluster = new SolanaCluster();
    cluster.consensus = consensus;
    const { genesisHash, voteAccount, identity } = cluster;
    const vantage = cluster.node({ name: 'vantage', ledger: folder });
    const sites = new Map<string, Site>();
    return {
      chain: { kind: 'solana', genesisHash, voteAccount, identity: identity.address },
      key: Buffer.from(identity.text),
      publicKey: identity.address,
      watermark: { kind: 'slot', slot: cluster.slot },
      createClient: (site) => {
        sites.set(site.name, site);
        const node = cluster.node({ name: site.name, ledger: site.home });
        return createClient(cluster, node, site, random);
      },
      tick: () => {
        const known = cluster.votes.length;
        for (const node of cluster.nodes) {
          node.behind = cluster.slot - node.head.at(cluster.slot) > healthySlots;
        }
        cluster.tick();
        for (const { node, slot } of cluster.votes.slice(known)) {
          sites.get(node)?.onSigned(slot === cluster.slot);
        }
      },
      serve: (request) => serve(vantage, request),
      countConflicts: () => cluster.doubles + cluster.forgotten,
    };
  },
});
