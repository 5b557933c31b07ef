import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { callRpc, RpcRefused, type RpcCall } from '../../../chains/rpc.ts';
import { packVotes } from '../../../chains/solana/packed-votes.ts';
import { isValidVotesFile, type SolanaConsensus } from '../../../chains/solana/saved-votes.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';
import { SolanaCluster } from '../chains/fakes/solana/server.ts';
import { root } from '../../../adapters/os/installation.ts';
import { agave } from './solana-build.ts';
import {
  noting,
  readingsOf,
  type SolanaExchange,
  type SolanaRecording,
} from './solana-questions.ts';

/** The readers and the stand-in, held to what the real solana-test-validator answered. */

const signal = new AbortController().signal;
const recordingOf = (consensus: SolanaConsensus): SolanaRecording =>
  JSON.parse(
    readFileSync(join(root, 'chains', 'solana', 'fixtures', `agave-${consensus}.json`), 'utf8'),
  ) as SolanaRecording;

/** Answers only what the real one was asked, in the same order. */
const replaying = (exchanges: readonly SolanaExchange[]): RpcCall => {
  const left = [...exchanges];
  return async (_, call) => {
    const { result, error, ...asked } = left.shift() ?? {};
    expect(call).toEqual(asked);
    if (error) throw new RpcRefused(error.code, 'as recorded');
    return result;
  };
};

/** Fields and types. A list counts by its first entry, and a public key as a field has no name. */
const shapeOf = (value: unknown): unknown => {
  if (value === null) return null;
  if (Array.isArray(value)) return value.slice(0, 1).map(shapeOf);
  if (typeof value !== 'object') return typeof value;
  return Object.fromEntries(
    Object.entries(value).map(([name, one]) => [name.length > 40 ? 'KEY' : name, shapeOf(one)]),
  );
};

describe.each(['tower', 'alpenglow'] as const)('%s', (consensus) => {
  const recording = recordingOf(consensus);
  const { identity, exchanges } = recording;

  test('the readers ask what the real one was asked, and read its replies', async () => {
    const read = await readingsOf(replaying(exchanges), { ...recording, url: '' }, signal);
    expect(read).toMatchObject({
      version: { 'solana-core': agave.version },
      identity,
      consensus,
      account: { node: identity, staked: true, admitted: true, delinquent: false },
      strangersAccount: null,
      strangerLeads: [],
      leadsLater: null,
    });
    expect(read.leads?.[0]).toBe(read.epoch.start);
    expect(Math.abs(read.confirmed - (read.account?.lastVote ?? 0))).toBeLessThan(32);
  });

  test('the stand-in answers with the same fields and types', async () => {
    const ledger = tempDirForTest('sol-');
    const cluster = Object.assign(new SolanaCluster(), { consensus, leaderSlots: [0] });
    onTestFinished(async () => {
      await cluster.close();
    });
    const node = cluster.node({ name: 'amber', ledger });
    await node.start();
    const told: SolanaExchange[] = [];
    const of = {
      url: node.url,
      identity: cluster.identity.address,
      voteAccount: cluster.voteAccount,
    };
    await readingsOf(noting(callRpc, told), of, signal);
    // The stand-in is of 4.4, which refuses an identity without leader slots; 4.2 answers {}.
    const as42 = told.map(({ error, ...rest }) =>
      error?.code === -32022 ? { ...rest, result: {} } : rest,
    );
    const shapes = (all: readonly SolanaExchange[]): unknown[] =>
      all.map(({ method, result }) => [method, shapeOf(result)]);
    expect(shapes(as42)).toEqual(shapes(exchanges));
  });
});

test('a real tower holds for its identity alone, and fits into a report as it is', () => {
  const { tower: text = '', identity, voteAccount } = recordingOf('tower');
  const tower = Buffer.from(text, 'base64');
  expect(isValidVotesFile(tower, identity, 'tower')).toBe(true);
  expect(isValidVotesFile(tower, voteAccount, 'tower')).toBe(false);
  expect(isValidVotesFile(tower, identity, 'alpenglow')).toBe(false);
  expect(packVotes(tower)).toEqual(tower);
});
