import { expect, test } from 'vitest';
import type { HttpRequest } from '../../../chains/shared/rpc/http.ts';
import { readRecording, watchRecorded } from './replay.ts';

/**
 * Tendermint 0.34 with the kvstore app, which answers every ABCI query as a missing key. The one
 * recorded commit is served for each height, and the set consists of the validator in `/status`.
 */

const read = (name: string): string => readRecording(`tendermint-rs/v0_34/${name}.json`);

const { validator_info: own, sync_info: sync } = (
  JSON.parse(read('status')) as {
    result: {
      validator_info: { address: string; pub_key: { value: string } };
      sync_info: { latest_block_height: string; latest_block_time: string };
    };
  }
).result;

const routes: Partial<Record<string, (height: string) => string>> = {
  '/status': () => read('status'),
  '/consensus_state': () => read('consensus_state'),
  '/abci_query': () => read('abci_query_with_non_existent_key'),
  '/commit': (height) =>
    read('commit_at_height_10').replaceAll(/"height": ?"10"/g, `"height": "${height}"`),
  '/validators': (height) => {
    const validators = [{ ...own, proposer_priority: '0' }];
    return JSON.stringify({ result: { block_height: height, validators, count: '1', total: '1' } });
  },
};

const request: HttpRequest = async ({ pathname, searchParams }) => {
  const text = routes[pathname]?.(searchParams.get('height') ?? sync.latest_block_height);
  return text === undefined ? { status: 404, text: '' } : { status: 200, text };
};

test.each([
  ['address', own.address],
  ['public key', own.pub_key.value],
])(
  'the validator is found by its %s, and is healthy without any SDK module',
  async (_, validator) => {
    const nowMs = Date.parse(sync.latest_block_time);
    const health = await watchRecorded(request, { kind: 'cometbft', validator, nowMs });
    expect(health, JSON.stringify(health.checks)).toMatchObject({
      chain: 'cometbft dockerchain',
      probe: { observation: 'signing', head: 67 },
      level: 'ok',
      status: 'active',
      conditions: [],
    });
  },
);
