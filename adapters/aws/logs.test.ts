import { afterEach, describe, expect, test, vi } from 'vitest';
import type { Clock, EpochMs, MonotonicMs } from '../../core/safety/time.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { Logs } from './logs.ts';

const endpoint = 'https://logs.invalid:8443/';
const nowMs = Date.parse('2026-01-01T10:00:00Z');
const stream = { logGroupName: '/prod/a', logStreamName: 'self-test' };

const refuse = (__type: string, status = 400) => Response.json({ __type }, { status });
const buildEmptyPages = (count: number) =>
  Array.from({ length: count }, (_, index) => ({ nextToken: `page-${index}` }));

/** Each response is a JSON body, a whole Response, or a network error to throw. */
const logsWith = (...responses: object[]) => {
  const requests: (RequestInit & { url: string })[] = [];
  const sent: unknown[] = [];
  vi.stubGlobal('fetch', async (url: URL, init: RequestInit) => {
    requests.push({ url: url.href, ...init });
    const action = new Headers(init.headers).get('x-amz-target')?.split('.')[1];
    sent.push([action, JSON.parse(init.body as string)]);
    const response = responses.shift() ?? new Error('unexpected');
    if (response instanceof Error) throw response;
    return response instanceof Response ? response : Response.json(response);
  });
  const controllers = { caller: new AbortController(), timeout: new AbortController() };
  const clock = {
    epochMs: () => nowMs as EpochMs,
    monotonicMs: () => 0 as MonotonicMs,
    sleep: vi.fn<Clock['sleep']>(async () => undefined),
    timeout: vi.fn<Clock['timeout']>(() => controllers.timeout.signal),
  };
  const credentials = { accessKeyId: 'AKLOCALROOT', secretAccessKey: 'local' };
  const logs = new Logs({ endpoint, region: 'eu-west-1', credentials, clock });
  return { logs, sent, requests, clock, controllers, signal: controllers.caller.signal };
};

afterEach(() => void vi.unstubAllGlobals());

describe('a request', () => {
  test('is signed at the clock’s time, and follows no redirect', async () => {
    const { logs, requests, signal } = logsWith({});
    await logs.listGroups('/prod', signal);
    expect(requests).toMatchObject([
      {
        url: endpoint,
        method: 'POST',
        redirect: 'manual',
        body: '{"logGroupNamePrefix":"/prod"}',
        headers: {
          host: 'logs.invalid:8443',
          'content-type': 'application/x-amz-json-1.1',
          'x-amz-target': 'Logs_20140328.DescribeLogGroups',
          'x-amz-date': '20260101T100000Z',
          authorization: [
            'AWS4-HMAC-SHA256 Credential=AKLOCALROOT/20260101/eu-west-1/logs/aws4_request',
            'SignedHeaders=content-type;host;x-amz-content-sha256;x-amz-date;x-amz-target',
            // Computed from the Signature Version 4 algorithm, without the SDK.
            'Signature=231bbf28b5c74e74338b5a0cbe6e8437b67ba241db00a91a6c0aec91aa62e186',
          ].join(', '),
        },
      },
    ]);
  });
  test.each(['caller', 'timeout'] as const)('is aborted by its %s', async (source) => {
    const { logs, requests, clock, controllers, signal } = logsWith({});
    await logs.read(stream, 5, signal);
    controllers[source].abort(source);
    expect(requests[0]?.signal?.reason).toBe(source);
    expect(clock.timeout.mock.calls).toEqual([[5_000]]);
  });
  test('names the host that did not respond', async () => {
    const cause = new TypeError('fetch failed');
    const { logs, signal } = logsWith(cause);
    await expect(logs.read(stream, 5, signal)).rejects.toMatchObject({
      name: 'TimeoutError',
      message: wording('logs.invalid'),
      cause,
    });
  });
  test.each([
    [400, '{"__type":"com.amazonaws.logs#Invalid","message":"Bad"}', 'Invalid', 'Bad'],
    [400, '{"__type":"AccessDeniedException","Message":"No"}', 'AccessDeniedException', 'No'],
    [404, '{"__type":"UnknownOperationException"}', 'UnknownOperationException', 'HTTP 404'],
    [302, '<html>', 'UnknownError', 'HTTP 302'],
  ])('fails at once on %i %s', async (status, body, name, message) => {
    const { logs, sent, signal } = logsWith(new Response(body, { status }));
    await expect(logs.read(stream, 5, signal)).rejects.toMatchObject({ name, message });
    expect(sent).toHaveLength(1);
  });
  test.each([
    ['ThrottlingException', 400],
    ['InternalFailure', 500],
    ['ServiceUnavailableException', 503],
  ])('is retried three times with back-off after %s', async (name, status) => {
    const refusals = Array.from({ length: 5 }, () => refuse(name, status));
    const { logs, clock, signal } = logsWith(...refusals, { events: [{ message: 'a' }] });
    await expect(logs.read(stream, 5, signal)).rejects.toMatchObject({ name });
    expect(clock.sleep.mock.calls).toEqual([250, 1_000, 2_000].map((ms) => [ms, signal]));
    expect(await logs.read(stream, 5, signal)).toEqual(['a']);
  });
  test('fails on an oversized response', async () => {
    const { logs, signal } = logsWith(new Response(' '.repeat(2_000_001)));
    await expect(logs.read(stream, 5, signal)).rejects.toThrow(wording('2000000'));
  });
});

describe('listing log groups', () => {
  test('joins the pages', async () => {
    const groups = [{ logGroupName: '/prod/a', kmsKeyId: 'key' }, { logGroupName: '/prod/b' }];
    const { logs, sent, signal } = logsWith(
      { logGroups: [groups[0]], nextToken: 'two' },
      { nextToken: 'three' },
      { logGroups: [{ ...groups[1], storedBytes: 0 }] },
    );
    expect(await logs.listGroups('/prod', signal)).toEqual(groups);
    expect(sent).toEqual(
      [undefined, 'two', 'three'].map((nextToken) => [
        'DescribeLogGroups',
        { logGroupNamePrefix: '/prod', nextToken },
      ]),
    );
  });
  test('fails after twenty pages', async () => {
    const { logs, sent, signal } = logsWith(...buildEmptyPages(20));
    await expect(logs.listGroups('/prod', signal)).rejects.toThrow(wording('20', '/prod'));
    expect(sent).toHaveLength(20);
  });
});

describe('writing a message', () => {
  test.each([
    ['creates the stream', () => new Response('')],
    ['reuses an existing stream', () => refuse('ResourceAlreadyExistsException')],
  ])('%s', async (_, respond) => {
    const { logs, sent, signal } = logsWith(respond(), { nextSequenceToken: '1' });
    await logs.write(stream, 'hello', signal);
    expect(sent).toEqual([
      ['CreateLogStream', stream],
      ['PutLogEvents', { ...stream, logEvents: [{ timestamp: nowMs, message: 'hello' }] }],
    ]);
  });
  test('fails if the group does not exist', async () => {
    const name = 'ResourceNotFoundException';
    const { logs, signal } = logsWith(refuse(name));
    await expect(logs.write(stream, 'hello', signal)).rejects.toMatchObject({ name });
  });
});

test.each([
  [{}, []],
  [
    {
      events: [
        { message: 'a', timestamp: 6 },
        { message: 'b', timestamp: 7 },
      ],
    },
    ['a', 'b'],
  ],
])('a stream is read from its oldest message: %j', async (response, messages) => {
  const { logs, sent, signal } = logsWith(response);
  expect(await logs.read(stream, 5, signal)).toEqual(messages);
  expect(sent).toEqual([['GetLogEvents', { ...stream, startTime: 5, startFromHead: true }]]);
});

describe('searching a group', () => {
  const query = { logGroupName: '/prod/a', startTime: 5 };
  test.each([
    ['the first match', { events: [{ message: 'run-1' }], nextToken: 'more' }, true],
    ['the last page', { events: [] }, false],
  ])('continues past an empty page until %s', async (_, page, found) => {
    const { logs, sent, signal } = logsWith({ events: [], nextToken: 'two' }, page);
    expect(await logs.contains(query, 'run-1', signal)).toBe(found);
    expect(sent).toEqual(
      [undefined, 'two'].map((nextToken) => [
        'FilterLogEvents',
        { ...query, filterPattern: '"run-1"', nextToken },
      ]),
    );
  });
  test('gives up after twenty pages', async () => {
    const { logs, sent, signal } = logsWith(...buildEmptyPages(20));
    expect(await logs.contains(query, 'run-1', signal)).toBe(false);
    expect(sent).toHaveLength(20);
  });
});
