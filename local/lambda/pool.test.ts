import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { getPriority } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { systemClock } from '../../adapters/os/clock.ts';
import { tempDirForFile } from '../../test/support/temp-dir.ts';
import { closeServer, listen } from '../loopback.ts';
import { LambdaPool } from './pool.ts';
import { hangMs } from '../../test/support/wait.ts';

/** Where a locally run function's calls to Slack go, and its CPU priority. */

const root = join(import.meta.dirname, '..', '..');
const requests: string[] = [];
const server = createServer((request, response) => {
  requests.push(`${request.method} ${request.url} ${String(request.headers['authorization'])}`);
  response.end('here');
});
const dir = tempDirForFile('baton-pool-');
const file = join(dir, 'asks.mjs');
// The handler fetches the URL that it is given, and returns the response.
writeFileSync(
  file,
  `import { getPriority } from 'node:os';
  export const priority = async () => getPriority();
  export const handler = async ({ url }) => {
    const init = { method: 'POST', headers: { authorization: 'Bearer x' }, redirect: 'error' };
    return fetch(url, init).then((response) => response.text(), (error) => 'failed: ' + error.message);
  };`,
);

let url = '';
let pool: LambdaPool;
beforeAll(async () => {
  url = await listen(server);
  const spec = (name: string, env: Record<string, string>) => ({
    name,
    file,
    exported: 'handler',
    env,
    timeoutMs: hangMs,
  });
  pool = new LambdaPool({
    clock: systemClock,
    logFile: join(dir, 'log'),
    functions: [
      spec('with', { LOCAL_SLACK_URL: url }),
      spec('without', {}),
      { ...spec('normal', {}), exported: 'priority' },
      { ...spec('nice', {}), exported: 'priority', nice: 19 },
    ],
  });
  await pool.start();
});
afterAll(async () => {
  await pool.close();
  await closeServer(server);
});

test('lowers the priority of only those functions that ask for it', async () => {
  expect(await pool.invoke('nice', {})).toEqual({ ok: true, payload: 19 });
  expect(await pool.invoke('normal', {})).toEqual({ ok: true, payload: getPriority() });
});

test.each([
  ['https://slack.com/api/chat.postMessage', 'POST /api/chat.postMessage Bearer x'],
  ['https://hooks.slack.com/actions/T0BATON/1/abc?x=1', 'POST /actions/T0BATON/1/abc?x=1 Bearer x'],
])('%s goes to the drill’s Slack', async (requested, expected) => {
  requests.length = 0;
  expect(await pool.invoke('with', { url: requested })).toEqual({ ok: true, payload: 'here' });
  expect(requests).toEqual([expected]);
});

describe('other hosts are not redirected', () => {
  test.each([
    'http://slack.com.localhost:1/',
    'http://127.0.0.1:1/api/auth.test',
    'https://slack.com.invalid/api/auth.test',
    'http://slack.com.invalid/',
  ])('%s', async (requested) => {
    requests.length = 0;
    expect(await pool.invoke('with', { url: requested })).toEqual({
      ok: true,
      payload: 'failed: fetch failed',
    });
    expect(requests).toEqual([]);
  });
  test('a loopback URL is fetched unchanged', async () => {
    requests.length = 0;
    for (const name of ['with', 'without']) await pool.invoke(name, { url: `${url}/${name}` });
    expect(requests).toEqual(['POST /with Bearer x', 'POST /without Bearer x']);
  });
});

test('no deployed code uses the variable', () => {
  const deployed = ['core', 'adapters', 'chains', 'functions']
    .filter((folder) => existsSync(join(root, folder)))
    .flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((name) =>
        join(root, folder, name),
      ),
    );
  const sources = [join(root, 'template.yaml'), ...deployed.filter((name) => name.endsWith('.ts'))];
  expect(sources.length).toBeGreaterThan(100);
  expect(sources.filter((name) => readFileSync(name, 'utf8').includes('LOCAL_SLACK'))).toEqual([]);
});
