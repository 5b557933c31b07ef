import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { durationMs } from '../../../core/safety/time.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { NearDriver } from './driver.ts';
import { IdleClient } from '../../../test/support/systemd/node-units.ts';

/**
 * A neard that takes minutes to start, and is unresponsive until then. For a responsive one, see
 * test/system/chains/near.slow.test.ts.
 */

let home = '';
let rpc: Server;
beforeEach(async () => {
  rpc = createServer((_, response) => {
    response.writeHead(503).end();
  }).listen(0, '127.0.0.1');
  await once(rpc, 'listening');
  home = tempDirForTest('near-');
  mkdirSync(join(home, 'run'));
  writeFileSync(
    join(home, 'config.json'),
    `// neard allows comments\n${JSON.stringify({ validator_key_file: join(home, 'run', 'validator_key.json') })}`,
  );
});
afterEach(() => {
  rpc.close();
});

const createDriver = (
  hangUp = async () => true,
): { driver: NearDriver; clock: VirtualClock; did: string[] } => {
  const clock = new VirtualClock();
  const { units, log: did } = new IdleClient('neard.service');
  const driver = new NearDriver({
    ...{
      unit: 'neard.service',
      stopMs: durationMs(1_000),
      paths: { keyDir: join(home, 'run'), stateDir: home },
    },
    ...{
      clock,
      units,
      run: async () => ({ exitCode: 0, stdout: '' }),
      clearWatermark: () => undefined,
      startsWithoutKey: () => true,
      hangUp,
    },
    chain: {
      kind: 'near',
      accountId: 'a.near',
      publicKey: 'ed25519:x',
      home,
      rpc: `http://127.0.0.1:${(rpc.address() as AddressInfo).port}`,
    },
  });
  return { driver, clock, did };
};

const { signal } = new AbortController();

test('neard is never told to load a key that has come back', async () => {
  const hangUp = vi.fn<() => Promise<boolean>>(async () => true);
  const { driver, clock } = createDriver(hangUp);
  await driver.start();
  writeFileSync(join(home, 'config.json'), '{}');
  writeFileSync(join(home, 'validator_key.json'), 'a key');
  await clock.run(driver.demote(signal));
  await expect(driver.cancelRestart()).rejects.toThrow(join(home, 'validator_key.json'));
  expect(hangUp).not.toHaveBeenCalled();
});

test('a standby reports that neard would look for the key elsewhere', async () => {
  const { driver, clock } = createDriver();
  await clock.run(driver.demote(signal));
  writeFileSync(join(home, 'config.json'), JSON.stringify({ validator_key_file: 'own.json' }));
  expect((await driver.health(false, signal)).distress?.message).toContain('validator_key_file');
});

test('once it responds, a health check costs one request', async () => {
  const status = { chain_id: 'testnet', sync_info: { latest_block_height: 7, syncing: false } };
  let requests = 0;
  rpc.removeAllListeners('request').on('request', (_, response) => {
    requests += 1;
    response.end(JSON.stringify(status));
  });
  const health = await createDriver().driver.health(false, signal);
  expect(health).toMatchObject({ synced: true, height: 7, client: { phase: 'ready' } });
  expect(requests).toBe(1);
});

test('a neard started without its key is not restarted by the next demotion', async () => {
  const { driver, clock, did } = createDriver();
  await clock.run(driver.demote(signal));
  await driver.start();
  for (let round = 0; round < 3; round += 1) await clock.run(driver.demote(signal));
  expect(did).toEqual(['stop', 'start']);
});
