import { expect, test } from 'vitest';
import { VirtualClock } from '../../test/support/virtual-clock.ts';
import { NodeHealth } from './node-health.ts';

test.each([
  ['hub', { synced: true, height: 900, distress: null }],
  ['hub-testnet', { synced: false, height: null, distress: { code: 'WrongChain' } }],
])('a node on %s, with a guard for hub', async (network, expected) => {
  const status = {
    node_info: { network },
    sync_info: { latest_block_height: '900', catching_up: false },
  };
  const node = new NodeHealth({
    clock: new VirtualClock(),
    rpc: 'http://127.0.0.1:9',
    chainId: 'hub',
    fetchJson: async () => status,
    signed: () => null,
  });
  expect(await node.check(true, new AbortController().signal)).toMatchObject(expected);
});
