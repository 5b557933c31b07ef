import { once } from 'node:events';
import { request, type IncomingMessage, type RequestOptions } from 'node:http';
import { text } from 'node:stream/consumers';
import { describe, expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../adapters/os/clock.ts';
import { parseListenAddress } from '../../../core/listen-address.ts';
import { durationMs, epochMs, type Clock } from '../../../core/safety/time.ts';
import {
  makeEveryState,
  makeWatched,
  makeWatchView,
  watchedAtMs,
  watchedStates,
} from '../../../test/support/watched.ts';
import { headers } from '../../io/page-server.ts';
import { startServer } from './server.ts';
import { linesWith, readHeadline } from '../../../test/support/cli/messages.ts';

const serve = async (validators = makeEveryState()) => {
  const state = { view: makeWatchView(validators), nowMs: watchedAtMs };
  const clock: Pick<Clock, 'epochMs' | 'sleep'> = {
    epochMs: () => epochMs(state.nowMs),
    sleep: (ms, signal) => systemClock.sleep(durationMs(ms / 50), signal),
  };
  const listen = parseListenAddress('0', '--listen');
  const server = await startServer({ listen, clock, getView: () => state.view });
  onTestFinished(() => server.close());
  const open = async (path: string, options: RequestOptions = {}): Promise<IncomingMessage> => {
    const sent = request(server.url, { path, agent: false, ...options }).end();
    return ((await once(sent, 'response')) as [IncomingMessage])[0];
  };
  const get = async (path: string, options?: RequestOptions) => {
    const response = await open(path, options);
    return { status: response.statusCode, headers: response.headers, body: await text(response) };
  };
  return { server, state, open, get };
};

/** One line for each block of the page. */
const toText = (body: string): string =>
  body
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/<\/(p|h\d|li|dd|tr|div|title)>/g, '\n')
    .replaceAll(/ *(<[^>]+> *)+/g, ' ');

const paths = ['/', '/validator/down', '/metrics', '/healthz', '/console.css', '/console.js'];

test("listens on loopback, and sends the console's security headers with everything", async () => {
  const { server, get } = await serve();
  expect(server.url).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/$/);
  for (const path of paths) expect(await get(path)).toMatchObject({ status: 200, headers });
});

test('shows no URL of a vantage', async () => {
  const { state, get } = await serve();
  const hosts = state.view.validators[0]?.config.vantages.map(({ url }) => new URL(url).host) ?? [];
  expect(hosts).not.toEqual([]);
  for (const path of paths) {
    const { body } = await get(path);
    for (const host of hosts) expect(body).not.toContain(host);
  }
});

test.each([
  [{ host: 'localhost:8000' }, 200],
  [{ host: '[::1]:8000' }, 200],
  [{ host: 'localhost:8000', origin: 'http://localhost:8000' }, 200],
  [{ host: 'rebound.example' }, 403],
  [{ host: '127.0.0.1.rebound.example' }, 403],
  [{ origin: 'http://other.example' }, 403],
  [{ origin: 'null' }, 403],
])('responds to the headers %j with %i', async (sent, status) => {
  const { get } = await serve();
  for (const path of ['/', '/metrics']) {
    expect((await get(path, { headers: sent })).status).toBe(status);
  }
});

test.each([
  ['POST', '/', 405],
  ['HEAD', '/events', 200],
  ['GET', '/validator/nobody', 404],
  ['GET', '/validator/%', 404],
  ['GET', '/events?of=/nothing', 404],
  ['GET', '/?show=x&sort=constructor', 200],
  ['GET', '//', 400],
])('responds to %s %s with %i', async (method, path, status) => {
  const { get } = await serve();
  expect((await get(path, { method })).status).toBe(status);
});

test('explains a busy port', async () => {
  const { server, state } = await serve();
  const { port } = new URL(server.url);
  const listen = parseListenAddress(port, '--listen');
  await expect(startServer({ listen, getView: () => state.view })).rejects.toMatchObject({
    code: 'InputInvalid',
    message: expect.stringContaining(`127.0.0.1:${port}`) as string,
  });
});

describe('when rounds stop', () => {
  test('/healthz fails, and no page claims that a validator is healthy', async () => {
    const { state, get } = await serve([makeWatched('hub')]);
    const healthy = readHeadline((await get('/')).body);
    expect(healthy).toMatchSnapshot();
    state.nowMs += 121_000;
    expect(await get('/healthz')).toMatchObject({
      status: 503,
      body: expect.stringContaining('2026-11-25 12:00:00 UTC') as string,
    });
    for (const path of ['/', '/validator/hub']) {
      const { body } = await get(path);
      expect(readHeadline(body)).toMatchSnapshot();
      expect(body).not.toContain(healthy);
    }
  });
  test('/healthz waits for the first round, but not for ever', async () => {
    const { state, get } = await serve([]);
    state.view = { ...state.view, startedMs: state.nowMs, lastRoundMs: null };
    expect((await get('/healthz')).status).toBe(200);
    state.nowMs += 121_000;
    expect((await get('/healthz')).status).toBe(503);
  });
});

describe('the pages', () => {
  test('put the worst first, and share a card for a condition of the whole chain', async () => {
    const { body } = await (await serve()).get('/');
    expect(readHeadline(body)).toMatchSnapshot();
    expect([...body.matchAll(/data-find="(\w+)/g)].map(([, id]) => id)).toEqual([
      'down',
      'jailed',
      'slipping',
      'blind',
      'limited',
      'healthy',
      'keys',
    ]);
    expect(linesWith(toText(body), /cometbft \S+:|slipping|keys/)).toMatchSnapshot();
  });
  test('filter without a script', async () => {
    const { get } = await serve();
    const readCount = async (query: string) =>
      linesWith(toText((await get(query)).body), /\b\d \w+ 7\b/);
    expect(await readCount('/?show=attention')).toContain('5');
    expect(await readCount('/?find=Upgrade+critical')).toContain('1');
  });
  test("show a validator's conditions, figures, duties and would-be failovers", async () => {
    const { state, get } = await serve();
    state.nowMs += 90_000;
    const { body } = await get('/validator/slipping');
    expect(readHeadline(body)).toMatchSnapshot();
    expect(body).toContain('Install the new binary on every node before then.');
    expect(body).toContain('7 h 30 min');
    expect(/"[^"<>]*\b15 [^"<>]* 45 [^"<>]*"/.exec(body)?.[0]).toMatchSnapshot();
    expect(readHeadline((await get('/validator/keys')).body)).toMatchSnapshot();
    expect(linesWith(toText((await get('/validator/down')).body), '1 min 30 s')).toMatchSnapshot();
  });
  test('show each check with its reason, a pause, and a refused reload', async () => {
    const { state, get } = await serve();
    const { body } = await get('/validator/limited');
    expect(body).toMatch(
      /penalty \(public: abci_query: HTTP 403\).*status, duties.*no upgrade module/s,
    );
    expect(readHeadline(body)).toMatchSnapshot();
    expect((await get('/validator/slipping')).body).toContain('new disk');
    expect((await get('/')).body).not.toContain('class="banner');
    state.view = { ...state.view, hasReloadFailed: true };
    expect((await get('/')).body).toContain('class="banner');
  });
  test('mark an old reading as outdated', async () => {
    const probe = { atMs: watchedAtMs };
    const { get } = await serve([makeWatched('hub', { atMs: watchedAtMs - 660_000, probe })]);
    for (const path of ['/', '/validator/hub']) {
      expect(linesWith(toText((await get(path)).body), '11 min')).toMatchSnapshot();
    }
  });
  test('escape text from the chain, and survive an absurd upgrade time', async () => {
    const markup = '<img src=x>';
    const reading = {
      summary: markup,
      checks: { status: {}, penalty: { unknown: markup } },
      gauges: { upgradeTimestampSeconds: 1e19 },
      conditions: { UpgradePlanned: { severity: 'info', message: markup, action: markup } },
    } as const;
    const { get } = await serve([makeWatched('hub', { reading, probe: { details: markup } })]);
    for (const path of ['/', '/validator/hub']) {
      const { body } = await get(path);
      expect(body).toContain('&lt;img src=x&gt;');
      expect(body).not.toContain(markup);
    }
  });
  test('are sent again when they change, and end with a notice', async () => {
    const { server, state, open } = await serve([makeWatched('hub')]);
    const stream = await open('/events?of=/validator/hub');
    let events = '';
    stream.setEncoding('utf8').on('data', (chunk: string) => (events += chunk));
    await expect.poll(() => events).toContain('event: still');
    state.view = makeWatchView([makeWatched('hub', watchedStates.down)]);
    await expect.poll(() => events).toMatch(/event: page.*event: page.*critical/s);
    await Promise.all([server.close(), once(stream, 'end')]);
    expect(events.match(/^event: (page|away)/gm)).toEqual([
      'event: page',
      'event: page',
      'event: away',
    ]);
  });
});
