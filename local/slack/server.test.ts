import { request } from 'node:http';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { actions, WorkspaceHarness, token } from '../../test/support/alerts/slack-workspace.ts';

const harness = new WorkspaceHarness();
beforeAll(async () => {
  await harness.start();
  await harness.call('chat.postMessage', { channel: 'C0BATON', text: 'x', blocks: [actions()] });
});
afterAll(() => harness.close());

/** Sends a request with headers that fetch would not allow. */
const send = (
  path: string,
  options: {
    readonly method?: string;
    readonly headers?: Record<string, string>;
    readonly body?: string;
  } = {},
) =>
  new Promise<{ status: number; headers: Readonly<Record<string, unknown>>; text: string }>(
    (resolve, reject) => {
      const sent = request(
        `${harness.slack.url}${path}`,
        { method: options.method ?? 'GET', headers: options.headers },
        (response) => {
          let text = '';
          response.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
          response.on('end', () => {
            resolve({ status: response.statusCode ?? 0, headers: response.headers, text });
          });
        },
      );
      sent.on('error', reject).end(options.body);
    },
  );
const ownHost = (): string => new URL(harness.slack.url).host;
const press = JSON.stringify({ user: 'U0ALEX', ts: '1700000000.000001', block: 'a', action: 'go' });

test('the page’s security policy blocks foreign content and HTML injection', async () => {
  const { status, headers, text } = await send('/');
  expect([status, text.startsWith('<!doctype html>')]).toEqual([200, true]);
  expect(headers).toMatchObject({
    'content-security-policy':
      "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; base-uri 'none'; form-action 'none'; " +
      "frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'",
    'x-content-type-options': 'nosniff',
    'cache-control': 'no-store',
  });
  expect(text).not.toMatch(/https?:\/\//);
});

test('it listens only on loopback', () => {
  expect(harness.slack.url).toMatch(/^http:\/\/127\.0\.0\.1:\d+$/);
});

describe('another site', () => {
  const foreign: [string, () => Record<string, string>][] = [
    ['by a name of its own for this address', () => ({ host: 'evil.example' })],
    [
      'by a name and the right port',
      () => ({ host: `evil.example:${ownHost().split(':')[1] ?? ''}` }),
    ],
    ['from its own page', () => ({ host: ownHost(), origin: 'https://evil.example' })],
    ['from a frame without origin', () => ({ host: ownHost(), origin: 'null' })],
    [
      'from another server of this machine',
      () => ({ host: ownHost(), origin: 'http://127.0.0.1:1' }),
    ],
    [
      'without origin, as the browser tells',
      () => ({ host: ownHost(), 'sec-fetch-site': 'cross-site' }),
    ],
    [
      'of the same machine, as the browser tells',
      () => ({ host: ownHost(), 'sec-fetch-site': 'same-site' }),
    ],
  ];
  test.each(foreign)('%s cannot read', async (_, headers) => {
    for (const path of ['/', '/page/state', '/page/events', '/api/auth.test']) {
      expect(await send(path, { headers: headers() })).toMatchObject({
        status: 403,
        text: '{"error":"forbidden"}',
      });
    }
  });
  test.each(foreign)('%s cannot press a button', async (_, headers) => {
    const sent = {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...headers() },
      body: press,
    };
    expect([(await send('/page/press', sent)).status, harness.got]).toEqual([403, []]);
  });
});

test('this page can press a button under either host name', async () => {
  for (const host of [ownHost(), ownHost().replace('127.0.0.1', 'localhost')]) {
    const headers = {
      'content-type': 'application/json',
      host,
      origin: `http://${host}`,
      'sec-fetch-site': 'same-origin',
    };
    expect(await send('/page/press', { method: 'POST', headers, body: press })).toMatchObject({
      status: 200,
      text: '{}',
    });
  }
});

test('an HTML form cannot press a button, because it cannot send JSON', async () => {
  for (const type of ['text/plain', 'application/x-www-form-urlencoded', 'multipart/form-data']) {
    expect(
      (
        await send('/page/press', {
          method: 'POST',
          headers: { 'content-type': type },
          body: press,
        })
      ).status,
    ).toBe(415);
  }
});

test('a browser cannot call the app’s API', async () => {
  const headers = {
    'content-type': 'application/json',
    authorization: `Bearer ${token}`,
    origin: harness.slack.url,
  };
  expect((await send('/api/auth.test', { method: 'POST', headers, body: '{}' })).status).toBe(403);
});

test.each([
  '/nothing',
  '/page/nothing',
  '/toString',
  '/../package.json',
  '/page/../../package.json',
  '/%2e%2e/server.ts',
])('%s is not found', async (path) => {
  expect((await send(path)).status).toBe(404);
});

test('an oversized body is not read', async () => {
  const large = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: 'x'.repeat(1_000_001),
  };
  await expect(send('/page/press', large)).rejects.toThrow(/socket hang up|ECONNRESET|EPIPE/);
});

test('an unknown user sees nothing', async () => {
  expect((await send('/page/state?as=U0NOBODY')).status).toBe(404);
});
