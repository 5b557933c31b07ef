import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { epochMs, monotonicMs, type Clock } from '../../core/safety/time.ts';
import { everySecret, Receivers, type Script } from '../../test/support/alerts/relay.ts';
import { makeAlarmMessage, makeSnsMessage } from '../../test/support/aws/sns.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { toAlert, type Alert } from './alert.ts';
import { publicHosts, type Destination } from './index.ts';
import { isAllowedUrl, post } from './post.ts';
import { sendTo, type SendOutcome } from './send.ts';
import { ManualTimeouts } from '../../test/support/patient-clock.ts';

/**
 * The real client against fakes that follow each service's documentation, and can also misbehave.
 */

let receivers: Receivers;
let slept: number[] = [];
const timeouts = new ManualTimeouts();
/** No delay between retries. */
const clock: Clock = {
  epochMs: () => epochMs(1_764_302_400_999),
  monotonicMs: () => monotonicMs(0),
  sleep: async (length, signal) => {
    signal?.throwIfAborted();
    slept.push(length);
  },
  timeout: timeouts.timeout,
};
const never = new AbortController().signal;
const waiting = toAlert(
  makeSnsMessage(
    { subject: 'Approve?' },
    { kind: 'waiting', validator: 'hub-1', execution: 'hub-1.t7.e' },
  ),
  'baton',
);
const notTaken = (how: string) => ({ taken: false, how });

beforeEach(async () => {
  slept = [];
  receivers = new Receivers();
  await receivers.start();
});
afterEach(async () => {
  await receivers.close();
});

const destinationFor = (kind: Destination['kind']): Destination =>
  receivers.settings().destinations.find((destination) => destination.kind === kind) as Destination;
const send = async (
  destination: Destination,
  alert: Alert = waiting,
  signal = never,
): Promise<SendOutcome> => {
  const outcome = await sendTo(
    destination,
    alert,
    { clock, hosts: receivers.hosts(), reach: 'loopback' },
    signal,
  );
  for (const secret of everySecret) expect(JSON.stringify(outcome)).not.toContain(secret);
  return outcome;
};
const kinds = ['pagerduty', 'opsgenie', 'telegram', 'webhook'] as const;
const servicePath = {
  pagerduty: 'pagerduty',
  opsgenie: 'opsgenie-eu',
  telegram: 'telegram',
  webhook: 'hook',
} as const;
const script = (kind: (typeof kinds)[number], ...all: Script[]): void => {
  receivers.scripts[servicePath[kind]] = all;
};
const requestCounts = (): number[] => [
  receivers.pagerduty.size,
  receivers.opsgenie.size,
  receivers.telegram.length,
  receivers.hooks.size,
];

describe('each service', () => {
  const monsters = [
    waiting,
    toAlert(
      makeSnsMessage(
        { subject: '<b>&amp; "\u{1F600}'.repeat(20), message: '<script>&'.repeat(20_000) },
        { kind: 'ended', validator: 'hub-1' },
      ),
      'baton',
    ),
    toAlert(
      makeSnsMessage({ subject: null, message: `\uD83D ${'\u{1F600}'.repeat(90_000)}` }),
      'baton',
    ),
    toAlert(makeAlarmMessage(`baton-${'n'.repeat(249)}`), 'baton'),
    toAlert(makeAlarmMessage('baton-FleetNeedsCare'), 'baton'),
    toAlert(makeSnsMessage({}, { kind: 'test', test: '0a1b2c3d' }), 'baton'),
  ];
  test.each(kinds)('%s accepts any alert content', async (kind) => {
    for (const alert of monsters) {
      expect(await send(destinationFor(kind), alert)).toEqual({
        name: destinationFor(kind).name,
        kind,
        taken: true,
        how: 'taken',
      });
    }
  });
  test.each([
    ['pagerduty', (): number => receivers.pagerduty.size],
    ['opsgenie', (): number => receivers.opsgenie.size],
  ] as const)('%s keeps one alert per key, and resolves it', async (kind, open) => {
    const [firing, recovered] = [
      makeAlarmMessage('baton-ValidatorNeedsHuman'),
      makeAlarmMessage('baton-ValidatorNeedsHuman', 'OK'),
    ].map((message) => toAlert(message, 'baton')) as [Alert, Alert];
    await send(destinationFor(kind), firing);
    await send(destinationFor(kind), { ...firing, id: 'another-message' });
    expect(open()).toBe(1);
    expect(await send(destinationFor(kind), recovered)).toMatchObject({ taken: true });
    expect(open()).toBe(0);
  });
  test('a webhook has the same id on every delivery', async () => {
    await send(destinationFor('webhook'));
    await send(destinationFor('webhook'));
    expect([...receivers.hooks.keys()]).toEqual(['msg_95df01b4-ee98-5cb9-9903-4c221d41eb5e']);
  });
  test.each<[Partial<Destination> & { kind: (typeof kinds)[number] }, string]>([
    [{ kind: 'pagerduty', routingKey: 'x'.repeat(32) }, wording('400')],
    [{ kind: 'opsgenie', apiKey: 'x'.repeat(36) }, wording('401')],
    [{ kind: 'telegram', token: `123456:${'x'.repeat(35)}` }, wording('401')],
    [{ kind: 'telegram', chat: '-100' }, wording('400', 'chat not found')],
    [
      { kind: 'webhook', secrets: [`whsec_${Buffer.alloc(32).toString('base64')}`] },
      wording('401'),
    ],
  ])('rejects wrong credentials %#, and is not retried', async (wrong, reason) => {
    expect(await send({ ...destinationFor(wrong.kind), ...wrong } as Destination)).toMatchObject(
      notTaken(reason),
    );
    expect([receivers.received.length, slept, requestCounts()]).toEqual([1, [], [0, 0, 0, 0]]);
  });
});

describe('transient errors', () => {
  test.each(kinds)('%s: two attempts fail, and the third is accepted', async (kind) => {
    script(kind, { status: 503 }, 'reset');
    expect(await send(destinationFor(kind))).toMatchObject({ taken: true });
    expect([receivers.received.length, slept]).toEqual([3, [500, 2_000]]);
  });
  test.each(kinds)('%s: gives up after three attempts', async (kind) => {
    script(kind, { status: 500 }, { status: 502 }, { status: 504 }, { status: 504 });
    expect(await send(destinationFor(kind))).toMatchObject(notTaken(wording('504')));
    expect(receivers.received.length).toBe(3);
  });
  test.each([
    [{ status: 429, headers: { 'retry-after': '3' } }, [3_000]],
    [{ status: 429, headers: { 'retry-after': '0' } }, [0]],
    [{ status: 429, headers: { 'retry-after': 'Wed, 21 Oct 2026 07:28:00 GMT' } }, [500]],
    [{ status: 429, body: '{"ok":false,"parameters":{"retry_after":4}}' }, [4_000]],
    [{ status: 408 }, [500]],
  ])('honours the requested retry delay: %j', async (response, pauses) => {
    script('telegram', response);
    expect(await send(destinationFor('telegram'))).toMatchObject({ taken: true });
    expect(slept).toEqual(pauses);
  });
  test('a longer retry delay is left to the next invocation', async () => {
    script('pagerduty', { status: 429, headers: { 'retry-after': '6' } });
    expect(await send(destinationFor('pagerduty'))).toMatchObject(notTaken(wording('429')));
    expect([receivers.received.length, slept]).toEqual([1, []]);
  });
  test('repeated 429s end after three attempts', async () => {
    script('opsgenie', ...Array.from({ length: 50 }, () => ({ status: 429 })));
    expect(await send(destinationFor('opsgenie'))).toMatchObject({ taken: false });
    expect(receivers.received.length).toBe(3);
  });
});

describe('a hostile server', () => {
  test.each([301, 302, 303, 307, 308])('a redirect %i is not followed', async (status) => {
    script('webhook', { status, headers: { location: `${receivers.url}/hook/elsewhere` } });
    expect(await send(destinationFor('webhook'))).toMatchObject(notTaken(wording(status)));
    expect(receivers.received.map(({ path }) => path)).toEqual(['/hook/hookpathSECRET']);
  });
  test.each(['silent', 'drip'] as const)('a %s server times out', async (how) => {
    receivers.onStall = () => timeouts.expire();
    script('telegram', how, how, how, how);
    expect(await send(destinationFor('telegram'))).toMatchObject(notTaken(wording()));
    expect(receivers.received.length).toBe(3);
  });
  test('an endless response is cut off, and does not count as accepted', async () => {
    script('telegram', 'flood', 'flood', 'flood');
    const before = process.memoryUsage().arrayBuffers;
    expect(await send(destinationFor('telegram'))).toMatchObject(notTaken(wording('200')));
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(8_000_000);
    expect(receivers.received.length).toBe(1);
  });
  test('endless headers are rejected', async () => {
    const headers = { 'x-long': 'a'.repeat(20_000) };
    script('webhook', { status: 200, headers }, { status: 200, headers }, { status: 200, headers });
    expect(await send(destinationFor('webhook'))).toMatchObject(notTaken('HPE_HEADER_OVERFLOW'));
  });
  test('a refusal that quotes the secret is reported without its body', async () => {
    script('pagerduty', {
      status: 400,
      body: everySecret.join(' '),
      headers: { 'x-quoted': everySecret.join(' ') },
    });
    const outcome = await send(destinationFor('pagerduty'));
    for (const secret of everySecret) expect(JSON.stringify(outcome)).not.toContain(secret);
    expect(outcome).toEqual({
      name: 'on-call',
      kind: 'pagerduty',
      taken: false,
      how: wording('400'),
    });
  });
  test('nothing is sent when no time is left', async () => {
    expect(await send(destinationFor('webhook'), waiting, AbortSignal.abort())).toMatchObject(
      notTaken(wording()),
    );
    expect(receivers.received).toEqual([]);
  });
});

describe('allowed addresses', () => {
  // These addresses are only checked, so that no test can contact them even if the check breaks.
  test.each([
    ['public', 'https://127.0.0.1/'],
    ['public', 'https://[::1]/'],
    ['public', 'https://169.254.169.254/latest/meta-data/'],
    ['public', 'https://10.0.0.1:8443/'],
    ['public', 'http://93.184.215.14/'],
    ['public', 'http://example.com/'],
    ['loopback', 'https://127.0.0.1:1/'],
    ['loopback', 'http://localhost:1/'],
    ['loopback', 'http://10.0.0.1/'],
    ['loopback', 'https://example.com/'],
  ] as const)('the scope %s excludes %s', (scope, url) => {
    expect(isAllowedUrl(new URL(url), scope)).toBe(false);
  });
  test('an excluded address receives nothing', async () => {
    const request = { url: receivers.hosts().telegram, headers: {}, body: '{}' };
    await expect(post(request, { reach: 'public', signal: never })).rejects.toThrow(wording());
    expect(receivers.received).toEqual([]);
  });
  test('a name that resolves to a private address is refused without revealing it', async () => {
    const destination = {
      ...destinationFor('webhook'),
      url: `https://localhost:${new URL(receivers.hosts().telegram).port}/hookpathSECRET`,
    } as Destination;
    const outcome = await sendTo(
      destination,
      waiting,
      { clock, hosts: publicHosts, reach: 'public' },
      never,
    );
    expect(outcome).toEqual({
      name: 'hook',
      kind: 'webhook',
      taken: false,
      how: wording(),
    });
  });
});
