import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../adapters/os/clock.ts';
import { tempDirForFile } from '../../test/support/temp-dir.ts';
import { loadDeployment } from '../deployment.ts';
import { closeServer } from '../loopback.ts';
import { LambdaPool } from './pool.ts';
import { hangMs } from '../../test/support/wait.ts';

/** Which addresses a locally run function reaches. */

const dir = tempDirForFile('baton-network-');
const file = join(dir, 'probe.mjs');
// With `resolvesTo`, the URL's host name resolves to that address.
writeFileSync(
  file,
  `import { get } from 'node:http';
  export const handler = ({ url, resolvesTo, timeoutMs }) => {
    const signal = AbortSignal.timeout(timeoutMs);
    if (!resolvesTo) return fetch(url, { signal }).then(({ status }) => status, ({ name }) => name);
    const lookup = (_, __, done) => done(null, [{ address: resolvesTo, family: 4 }]);
    return new Promise((resolve) => {
      get(url, { lookup, signal }, ({ statusCode }) => resolve(statusCode)).on('error', ({ cause }) => resolve(cause?.name));
    });
  };`,
);

const template = join(import.meta.dirname, '../../template.yaml');
const subnets = { VantageSubnetIds: 'subnet-0a1b2c3d', VantageSecurityGroupIds: 'sg-0a1b2c3d' };
const toSpec = (name: string, id: string, parameters: Record<string, string>) => ({
  name,
  file,
  exported: 'handler',
  timeoutMs: hangMs,
  env: {
    ...loadDeployment(template, parameters).functions.find(({ logicalId }) => logicalId === id)
      ?.variables,
  },
});
const pool = new LambdaPool({
  clock: systemClock,
  logFile: join(dir, 'log'),
  functions: [
    toSpec('Watch without subnets', 'WatchFunction', {}),
    toSpec('Watch with subnets', 'WatchFunction', subnets),
    toSpec('Settle with subnets', 'SettleFunction', subnets),
  ],
});
beforeAll(() => pool.start());
afterAll(() => pool.close());

test.runIf(process.platform === 'linux').each([
  ['Watch without subnets', '127.0.0.1', 200],
  ['Watch without subnets', '127.10.0.1', 'TimeoutError'],
  ['Watch with subnets', '127.10.0.1', 200],
  ['Settle with subnets', '127.10.0.1', 'TimeoutError'],
])('%s gets from %s: %s', async (name, address, payload) => {
  let connections = 0;
  const server = createServer((_, response) => response.end());
  server.on('connection', () => (connections += 1));
  await once(server.listen(0, address), 'listening');
  onTestFinished(() => closeServer(server));
  const { port } = server.address() as AddressInfo;
  const timeoutMs = payload === 200 ? hangMs : 200;
  for (const target of [
    { url: `http://${address}:${port}/` },
    { url: `http://rpc.test:${port}/`, resolvesTo: address },
  ]) {
    expect(await pool.invoke(name, { ...target, timeoutMs })).toEqual({ ok: true, payload });
  }
  expect(connections > 0).toBe(payload === 200);
});
