import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { asProgram } from '../../../chains/fakes/solana/admin-client.ts';
import { agaveValidator } from '../../../chains/fakes/solana/agave-validator.ts';
import { pairFromSeed, readPair, type Pair } from '../../../chains/fakes/solana/pair.ts';
import { SolanaCluster } from '../../../chains/fakes/solana/server.ts';
import { followChain, getHead, openDatabase } from './timeline.ts';

export const stakedPair = pairFromSeed(Buffer.alloc(32, 1));

const loadPair = (file: string): Pair => readPair(readFileSync(file, 'utf8'));

/** `agave-validator`. It does not start if a keypair that its flags name cannot be read. */
export const agave = async (args: string[]): Promise<void> => {
  if (['set-identity', 'authorized-voter', 'contact-info'].some((name) => args.includes(name))) {
    return asProgram(agaveValidator);
  }
  const text = { type: 'string', default: '' } as const;
  const { values } = parseArgs({
    args,
    options: {
      identity: text,
      'authorized-voter': { type: 'string', multiple: true },
      'vote-account': text,
      ledger: text,
      accounts: text,
      log: text,
      entrypoint: text,
      'expected-genesis-hash': text,
      'no-xdp': { type: 'boolean' },
      'limit-ledger-size': { type: 'boolean' },
      'rpc-port': text,
      'private-rpc': { type: 'boolean' },
      'full-rpc-api': { type: 'boolean' },
    },
  });
  if (values['vote-account'].includes('/')) loadPair(values['vote-account']);
  const identity = loadPair(values.identity);
  const voters = values['authorized-voter']?.map(loadPair) ?? [identity];

  await openDatabase();
  const cluster = new SolanaCluster(stakedPair);
  cluster.slot = cluster.landed = getHead();
  const node = cluster.node({ name: 'local', ledger: values.ledger });
  await node.start(Number(values['rpc-port']));
  node.setIdentity(identity, false, false);
  for (const voter of voters) node.addVoter(voter);
  await followChain(async (head) => {
    const before = cluster.votes.length;
    while (cluster.slot < head) cluster.tick();
    return cluster.votes.slice(before).map(({ slot }) => slot);
  });
};
