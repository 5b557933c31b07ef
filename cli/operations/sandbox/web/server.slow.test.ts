import { request, type IncomingHttpHeaders } from 'node:http';
import { afterEach, describe, expect, test } from 'vitest';
import { systemClock } from '../../../../adapters/os/clock.ts';
import { FakeWorld } from '../../../../test/support/deps.ts';
import { startWeb, parsePageRequest, type WebPage } from './server.ts';
import { readHeadline } from '../../../../test/support/cli/messages.ts';

const pages: WebPage[] = [];
afterEach(async () => {
  await Promise.all(pages.splice(0).map((page) => page.close()));
});

const start = async (): Promise<{ url: string; world: FakeWorld }> => {
  const world = new FakeWorld();
  const page = await startWeb({ ...world.deps(), clock: systemClock });
  pages.push(page);
  return { url: page.url, world };
};

interface PageResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/** Reads until the response ends or contains `until`. */
const fetchPage = (
  url: string,
  options: { method?: string; headers?: Record<string, string>; until?: string } = {},
): Promise<PageResponse> =>
  new Promise((resolve, reject) => {
    const sent = request(
      url,
      { method: options.method ?? 'GET', headers: options.headers ?? {} },
      (response) => {
        let body = '';
        const done = (): void => {
          resolve({ status: response.statusCode ?? 0, headers: response.headers, body });
        };
        response.on('data', (chunk: Buffer) => {
          body += chunk.toString();
          if (options.until === undefined || !body.includes(options.until)) return;
          done();
          sent.destroy();
        });
        response.on('end', done);
        response.on('error', () => undefined);
      },
    );
    sent.on('error', reject);
    sent.end();
  });

test('the page is served on loopback, is never cached, and runs only its own script', async () => {
  const { url } = await start();
  expect(url).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/$/);
  const { status, headers, body } = await fetchPage(`${url}failover/by-hand`);
  expect(status).toBe(200);
  expect(headers).toMatchObject({
    'cache-control': 'no-store',
    'content-type': 'text/html; charset=utf-8',
    'x-content-type-options': 'nosniff',
    'content-security-policy':
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src data:; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
  });
  expect(readHeadline(body)).toMatchSnapshot();
  expect((await fetchPage(`${url}console.css`)).headers['content-type']).toBe(
    'text/css; charset=utf-8',
  );
  expect((await fetchPage(`${url}console.js`)).headers['content-type']).toBe(
    'text/javascript; charset=utf-8',
  );
});

describe('a request from another host or origin is refused', () => {
  test.each([
    ['another name of this machine', { host: 'evil.example' }],
    ['another port', { host: '127.0.0.1:1' }],
    ['another page', { origin: 'https://evil.example' }],
    ['a page of nothing', { origin: 'null' }],
  ])('%s', async (_, headers: Record<string, string>) => {
    const { url } = await start();
    for (const path of ['', 'console.js', 'events?of=%2F']) {
      expect(await fetchPage(url + path, { headers })).toMatchObject({
        status: 403,
        body: expect.stringContaining('Origin') as string,
      });
    }
  });
  test('a request from its own origin is allowed', async () => {
    const { url } = await start();
    expect(
      (await fetchPage(`${url}console.css`, { headers: { origin: url.slice(0, -1) } })).status,
    ).toBe(200);
  });
});

test.each(['POST', 'PUT', 'DELETE', 'OPTIONS'])('the method %s is refused', async (method) => {
  const { url } = await start();
  expect((await fetchPage(url, { method })).status).toBe(405);
});

test.each([
  '/nowhere',
  '/validator/',
  '/validator/%3Cscript%3E',
  '/validator/a/b',
  '/runbooks/..%2Fcli.md',
  '/failover/%ff',
  '/?show=nonsense',
  '/?other=1',
  '/events?of=%2Fnowhere',
])('%s gives a page that says it does not exist', async (path) => {
  const { url } = await start();
  const { status, body } = await fetchPage(url + path.slice(1));
  expect(status).toBe(404);
  expect(readHeadline(body)).toMatchSnapshot();
  expect(body).not.toContain('<script>');
});

test('a failed read gives an error page', async () => {
  const { url, world } = await start();
  world.down.add('executions');
  const { status, body } = await fetchPage(`${url}failover/by-hand`);
  expect(status).toBe(502);
  expect(body).toContain('LeaseUnreachable');
});

test('events send the page once, then a heartbeat, then each change, then the end', async () => {
  const { url, world } = await start();
  world.execution = { status: 'SUCCEEDED' };
  const eventsUrl = `${url}events?of=${encodeURIComponent('/failover/by-hand')}`;
  const still = await fetchPage(eventsUrl, { until: 'event: still' });
  expect(still.headers['content-type']).toBe('text/event-stream');
  expect(still.body.match(/event: \w+/g)).toEqual(['event: page', 'event: still']);
  const changed = fetchPage(eventsUrl, { until: 'FAILED' });
  await fetchPage(eventsUrl, { until: 'event: still' });
  world.execution = { status: 'FAILED' };
  expect((await changed).body.match(/event: page/g)?.length).toBe(2);
  const ended = fetchPage(eventsUrl, { until: 'event: end' });
  await fetchPage(eventsUrl, { until: 'event: still' });
  await Promise.all(pages.splice(0).map((page) => page.close()));
  expect((await ended).body).toContain('event: end');
});

test('a URL is parsed into a page request', () => {
  const at = (path: string) => parsePageRequest(new URL(path, 'http://127.0.0.1:1'));
  expect(at('/?find=hub&sort=name')).toEqual({
    page: 'fleet',
    filter: { find: 'hub', show: 'all', sort: 'name' },
  });
  expect(at('/validator/hub-1')).toEqual({ page: 'validator', validator: 'hub-1' });
  expect(at('/failover/hub-1.t1.e')).toEqual({ page: 'failover', execution: 'hub-1.t1.e' });
});
