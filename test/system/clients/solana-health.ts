import assert from 'node:assert/strict';
import { nearMonitor } from '../../../chains/near/observe/monitor.ts';
import { RoundCache, type Endpoint } from '../../../chains/shared/rpc/round-cache.ts';
import type { RpcCall } from '../../../chains/shared/rpc/rpc.ts';
import { solanaMonitor } from '../../../chains/solana/observe/monitor.ts';
import { solanaProbe } from '../../../chains/solana/observe/probe.ts';
import type { SolanaConsensus } from '../../../chains/solana/protocol/node-rpc.ts';
import type { HealthReading } from '../../../core/health/reading.ts';
import { makeConfig } from '../../support/core.ts';
import { readMonitor } from '../../support/health-reader.ts';
import { getAbsentee } from './solana-genesis.ts';
import { toEndpoint } from './solana-queries.ts';

/** What the monitor must find on agave's test validator. It runs against the node and its recording. */

export interface HealthTarget {
  readonly url: string;
  readonly identity: string;
  readonly voteAccount: string;
  readonly consensus: SolanaConsensus;
}

const listRaised = ({ conditions }: HealthReading): string[] =>
  Object.entries(conditions)
    .flatMap(([type, condition]) => (condition ? [type] : []))
    .sort();

export const checkHealth = async (
  call: RpcCall,
  { url, identity, voteAccount, consensus }: HealthTarget,
  signal: AbortSignal,
): Promise<void> => {
  const cache = new RoundCache().forVantage({ kind: 'solana', vantage: 'node', url });
  const endpoint: Endpoint = { ...toEndpoint(call, url, signal), cache };
  const find = async (query: string) => {
    const found = await solanaMonitor.findValidator(endpoint, query);
    assert.ok(found);
    return { ...makeConfig(), chain: found.chain };
  };
  const configs = [
    await find(identity),
    await find(getAbsentee('dead').voteAccount),
    await find(getAbsentee('unready').identity),
  ];
  assert.equal(configs[0]?.chain['voteAccount'], voteAccount);
  assert.equal(await nearMonitor.findValidator(endpoint, identity), null);

  // The cluster may be younger than the two minutes after which delinquency is first reported.
  const open = new Set(['Delinquent'] as const);
  const [healthy, dead, unready] = await Promise.all(
    configs.map((config) =>
      readMonitor(solanaMonitor, { config, endpoint, memory: {}, open, nowMs: 0 }),
    ),
  );
  assert.ok(healthy && dead && unready);
  assert.equal(healthy.status, 'active');
  assert.deepEqual(listRaised(healthy), ['ChainDegraded']);
  assert.match(healthy.conditions.ChainDegraded?.message ?? '', /\b16 %/);
  // A query that fails leaves its conditions out, so these show that every response was understood.
  const checked = { HighSkipRate: null, LowBalance: null, LowTicket: null };
  assert.partialDeepStrictEqual(healthy.conditions, checked);
  // Under Alpenglow the test validator pays no credits in its first epoch.
  const credits = [healthy, dead].map(({ gauges }) => gauges.rewardsRatio);
  assert.deepEqual(credits, consensus === 'tower' ? [1, 0] : [undefined, undefined]);
  assert.ok(healthy.gauges.nextProposalTimestampSeconds !== undefined);

  const lowBalance = consensus === 'tower' ? ['LowBalance'] : [];
  assert.equal(dead.status, 'delinquent');
  assert.deepEqual(listRaised(dead), [
    'ChainDegraded',
    'Delinquent',
    'HighSkipRate',
    ...lowBalance,
  ]);
  assert.equal(dead.gauges.skipRatio, 1);

  assert.deepEqual(listRaised(unready), ['ChainDegraded', ...lowBalance, 'LowTicket', 'NotInSet']);
  const message = unready.conditions.LowTicket?.message ?? '';
  assert.equal(message.includes('0.5 SOL'), consensus !== 'tower', message);
  assert.match(message, /BLS/);

  const probed = [];
  for (const config of configs) {
    const { result } = await solanaProbe.observe(config, endpoint, null);
    probed.push(result.noDuty ?? result.observation);
  }
  assert.deepEqual(probed, ['signing', 'failing', 'inactive']);
};
