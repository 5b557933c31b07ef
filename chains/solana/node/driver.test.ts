import { expect, test } from 'vitest';
import { durationMs } from '../../../core/safety/time.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { NodeUnits } from '../../../test/support/systemd/node-units.ts';
import { SolanaDriver } from './driver.ts';

const staked = '2'.repeat(43);
const spare = '3'.repeat(43);
const other = '4'.repeat(43);

test.each([
  [spare, undefined],
  [other, 'IdentityUnknown'],
])('a standby that runs as %s reports %s', async (identity, code) => {
  const folder = tempDirForTest('solana-');
  const methods: string[] = [];
  const replies: Record<string, unknown> = {
    getIdentity: { identity },
    getSlot: 7,
    getHealth: 'ok',
  };
  const machine = { up: true, start: async () => undefined, stop: async () => undefined };
  const driver = new SolanaDriver({
    unit: 'sol.service',
    stopMs: durationMs(1_000),
    paths: { keyDir: folder, stateDir: folder },
    clock: new VirtualClock(),
    units: new NodeUnits('sol.service', machine),
    run: async () => ({ exitCode: 0, stdout: '' }),
    clearWatermark: () => undefined,
    startsWithoutKey: () => true,
    call: async (_, { method }) => {
      methods.push(method);
      return replies[method];
    },
    chain: {
      kind: 'solana',
      client: 'agave',
      command: ['agave-validator'],
      ledger: folder,
      identity: staked,
      spareIdentity: spare,
      spareKeypair: '/spare.json',
      rpc: 'http://127.0.0.1:9',
    },
  });
  const health = await driver.health(false, new AbortController().signal);
  expect([health.height, health.distress?.code]).toEqual([7, code]);
  expect(methods.filter((method) => method === 'getIdentity')).toHaveLength(1);
});
