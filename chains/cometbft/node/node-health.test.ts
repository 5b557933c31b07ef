import { expect, test } from 'vitest';
import { durationMs } from '../../../core/safety/time.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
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

test.each<[string, () => Promise<unknown>]>([
  ['ValidatorDown', () => Promise.reject(new Error('refused'))],
  ['NodeUnreadable', async () => ({})],
  [
    'WrongChain',
    async () => ({
      node_info: { network: 'other' },
      sync_info: { latest_block_height: '9', catching_up: false },
    }),
  ],
])('%s names the address that was tried, without its password', async (code, fetchJson) => {
  const clock = new VirtualClock();
  const rpc = 'http://user:hunter2@127.0.0.1:14957';
  const node = new NodeHealth({ clock, rpc, chainId: 'hub', fetchJson, signed: () => null });
  await clock.run(clock.sleep(durationMs(5_000)));
  const { distress } = await node.check(false, new AbortController().signal);
  expect(distress?.code).toBe(code);
  expect(distress?.message).toContain('http://127.0.0.1:14957');
});
