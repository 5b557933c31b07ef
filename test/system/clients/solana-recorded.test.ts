import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { describe, expect, onTestFinished, test } from 'vitest';
import { callRpc, RpcRefused, type RpcCall } from '../../../chains/shared/rpc/rpc.ts';
import { packVotes } from '../../../chains/solana/node/packed-votes.ts';
import { isValidVotesFile } from '../../../chains/solana/node/saved-votes.ts';
import type { SolanaConsensus } from '../../../chains/solana/protocol/node-rpc.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';
import { SolanaCluster } from '../chains/fakes/solana/server.ts';
import { root } from '../../../adapters/os/installation.ts';
import { agave } from './solana-build.ts';
import { alpenglowGates } from '../watch/solana-chain.ts';
import { checkHealth } from './solana-health.ts';
import { noting, runQueries, type SolanaExchange, type SolanaRecording } from './solana-queries.ts';

/** The readers and the fake, checked against responses from the real solana-test-validator. */

const signal = new AbortController().signal;
const readRecording = (consensus: SolanaConsensus): SolanaRecording =>
  JSON.parse(
    readFileSync(join(root, 'chains', 'solana', 'fixtures', `agave-${consensus}.json`), 'utf8'),
  ) as SolanaRecording;

/** Accepts only the recorded requests, in the same order. */
const replaying = (exchanges: readonly SolanaExchange[]): RpcCall => {
  const left = [...exchanges];
  return async (_, call) => {
    const { result, error, ...request } = left.shift() ?? {};
    expect(call).toEqual(request);
    if (error) throw new RpcRefused(call.method, error.code, 'as recorded');
    return result;
  };
};

/** Fields and types. A list counts by its first entry, and a public key as a field has no name. */
const toShape = (value: unknown): unknown => {
  if (value === null) return null;
  if (Array.isArray(value)) return value.slice(0, 1).map(toShape);
  if (typeof value !== 'object') return typeof value;
  return Object.fromEntries(
    Object.entries(value).map(([name, item]) => [name.length > 40 ? 'KEY' : name, toShape(item)]),
  );
};

describe.each(['tower', 'alpenglow'] as const)('%s', (consensus) => {
  const recording = readRecording(consensus);
  const { identity, exchanges } = recording;

  test('the readers send the recorded requests, and parse the replies', async () => {
    const read = await runQueries(
      replaying(exchanges),
      { ...recording, url: 'http://recorded.invalid' },
      signal,
    );
    expect(read).toMatchObject({
      version: { 'solana-core': agave.version },
      identity,
      consensus,
      account: { node: identity, admitted: true, delinquent: false },
      strangersAccount: null,
      strangerLeads: [],
      leadsLater: null,
    });
    expect(read.leads?.[0]).toBe(read.epoch.start);
    expect(Math.abs(read.confirmed - (read.account?.lastVote ?? 0))).toBeLessThan(32);
  });

  test('the monitor tells a healthy, a delinquent and an unadmitted validator apart', async () => {
    const recorded: RpcCall = async (_, { method, params }) => {
      const { result, error } =
        recording.health.find(
          (exchange) => exchange.method === method && isDeepStrictEqual(exchange.params, params),
        ) ?? expect.fail(`${method} ${JSON.stringify(params)} was not recorded`);
      if (error) throw new RpcRefused(method, error.code, 'as recorded');
      return result;
    };
    // The recorded version predates this gate, so its cluster had no such account.
    const call: RpcCall = async (url, query) => {
      const [addresses, options] = (query.params ?? []) as [string[]?, unknown?];
      if (addresses?.[0] !== alpenglowGates['4.4']) return recorded(url, query, signal);
      const params = [addresses.slice(1), options];
      const result = (await recorded(url, { ...query, params }, signal)) as { value: unknown[] };
      return { ...result, value: [null, ...result.value] };
    };
    const target = { ...recording, consensus, url: 'http://recorded.invalid' };
    await expect(checkHealth(call, target, signal)).resolves.toBeUndefined();
  });

  test('the fake responds with the same fields and types', async () => {
    const ledger = tempDirForTest('sol-');
    const cluster = Object.assign(new SolanaCluster(), { consensus, leaderSlots: [0] });
    onTestFinished(async () => {
      await cluster.close();
    });
    const node = cluster.node({ name: 'amber', ledger });
    await node.start();
    const faked: SolanaExchange[] = [];
    const target = {
      url: node.url,
      identity: cluster.identity.address,
      voteAccount: cluster.voteAccount,
    };
    await runQueries(noting(callRpc, faked), target, signal);
    // The fake follows 4.4, which refuses an identity without leader slots. 4.2 returns {}.
    const as42 = faked.map(({ error, ...rest }) =>
      error?.code === -32022 ? { ...rest, result: {} } : rest,
    );
    const shapes = (all: readonly SolanaExchange[]): unknown[] =>
      all.map(({ method, result }) => [method, toShape(result)]);
    expect(shapes(as42)).toEqual(shapes(exchanges));
  });
});

test('a real tower is valid only for its identity, and fits in a report uncompressed', () => {
  const { tower: text = '', identity, voteAccount } = readRecording('tower');
  const tower = Buffer.from(text, 'base64');
  expect(isValidVotesFile(tower, identity, 'tower')).toBe(true);
  expect(isValidVotesFile(tower, voteAccount, 'tower')).toBe(false);
  expect(isValidVotesFile(tower, identity, 'alpenglow')).toBe(false);
  expect(packVotes(tower)).toEqual(tower);
});
