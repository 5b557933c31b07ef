import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import type { SnsMessage } from '../../adapters/alerts/alert.ts';
import type { Destination } from '../../adapters/alerts/index.ts';
import { robin } from '../../test/support/core.ts';
import { toFactories, FakeWorld } from '../../test/support/deps.ts';
import { everySecret, Receivers } from '../../test/support/alerts/relay.ts';
import { makeAlarmMessage, makeSnsEvent, makeSnsMessage } from '../../test/support/aws/sns.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { relay as contract } from '../contract.ts';
import { createHandler } from '../middleware/handler.ts';
import { relay } from './relay.ts';

/**
 * Runs the real handler against fake services. No secret may appear in a log, an error or a result.
 */

let receivers: Receivers;
let world: FakeWorld;
let logged: string[] = [];
const spies: { mockRestore(): void }[] = [];

beforeEach(async () => {
  receivers = new Receivers();
  await receivers.start();
  world = new FakeWorld();
  world.relay = { hosts: receivers.hosts(), settings: receivers.settings() };
  logged = [];
  // The logger writes to the streams directly, bypassing the console that tests usually spy on.
  for (const stream of [process.stdout, process.stderr]) {
    const write = (text: string | Uint8Array): boolean => {
      logged.push(String(text));
      return true;
    };
    spies.push(vi.spyOn(stream, 'write').mockImplementation(write));
  }
});
afterEach(async () => {
  for (const spy of spies.splice(0)) spy.mockRestore();
  await receivers.close();
});

interface Delivery {
  readonly sentence?: string;
  readonly message?: string;
  readonly code?: string;
}
const deliver = async (event: unknown, remainingMs = 28_000): Promise<Delivery> => {
  const handler = createHandler({ name: 'Relay', ...contract }, relay, toFactories(world.deps()));
  const work = Promise.resolve(
    handler(event, { getRemainingTimeInMillis: () => remainingMs }, undefined as never),
  );
  const ended = await world.clock.run(work).then(
    (result): Delivery => result ?? {},
    (error: unknown): Delivery => error as Delivery,
  );
  const everything = [
    ...logged,
    JSON.stringify(ended),
    String((ended as Error).stack ?? ''),
    JSON.stringify([...world.table.items]),
  ].join('\n');
  for (const secret of everySecret) expect(everything).not.toContain(secret);
  expect(logged.length).toBeGreaterThan(0);
  return ended;
};
const deliveryCounts = (): number[] => [
  receivers.pagerduty.size,
  receivers.opsgenie.size,
  receivers.telegram.length,
  receivers.hooks.size,
];
const ended = makeSnsEvent(
  makeSnsMessage(
    { subject: 'Baton: hub-1 Unfenceable' },
    { kind: 'ended', validator: 'hub-1', execution: 'hub-1.t7.e' },
  ),
);

describe('an alert', () => {
  test('goes to every destination', async () => {
    expect(await deliver(ended)).toEqual({ sentence: wording('on-call, ops, chat, hook') });
    expect(deliveryCounts()).toEqual([1, 1, 1, 1]);
    expect(world.measured.figures).toEqual(
      expect.arrayContaining([
        'RelaySent/pagerduty 1',
        'RelaySent/opsgenie 1',
        'RelaySent/telegram 1',
        'RelaySent/webhook 1',
      ]),
    );
    expect(
      await world.stores.relayLog.takenBy({ id: '95df01b4-ee98-5cb9-9903-4c221d41eb5e' }),
    ).toEqual(['on-call', 'ops', 'chat', 'hook']);
  });
  test('from CloudWatch is opened and resolved', async () => {
    await deliver(makeSnsEvent(makeAlarmMessage('baton-ValidatorNeedsHuman')));
    expect([...receivers.pagerduty.keys()]).toEqual(['baton:alarm:baton-ValidatorNeedsHuman']);
    await deliver(
      makeSnsEvent({
        ...makeAlarmMessage('baton-ValidatorNeedsHuman', 'OK'),
        MessageId: 'another',
      }),
    );
    expect(deliveryCounts()).toEqual([0, 0, 2, 2]);
  });
  test('that is delivered twice is sent once', async () => {
    await deliver(ended);
    expect(await deliver(ended)).toEqual({ sentence: wording('on-call, ops, chat, hook') });
    expect([deliveryCounts(), receivers.received.length]).toEqual([[1, 1, 1, 1], 4]);
  });
  test('is sent for each record of an event', async () => {
    await deliver(
      makeSnsEvent(
        makeSnsMessage({ id: 'a' }, { kind: 'trouble', validator: 'hub-1' }),
        makeSnsMessage({ id: 'b' }, { kind: 'trouble', validator: 'hub-2' }),
      ),
    );
    expect(deliveryCounts()).toEqual([2, 2, 2, 2]);
  });
});

describe('a destination that rejects an alert', () => {
  const message = wording('chat', 500);
  const down = (): void => {
    receivers.scripts['telegram'] = [{ status: 500 }, { status: 500 }, { status: 500 }];
  };
  test('fails the function after the others have received it', async () => {
    down();
    expect(await deliver(ended)).toMatchObject({ code: 'AlertFailed', message });
    expect(deliveryCounts()).toEqual([1, 1, 0, 1]);
    expect(world.measured.figures).toContain('RelayFailed/telegram 1');
  });
  test('is the only one retried, with the same message', async () => {
    down();
    await deliver(ended);
    const before = receivers.received.length;
    expect(await deliver(ended)).toEqual({ sentence: wording('on-call, ops, chat, hook') });
    expect(receivers.received.slice(before).map(({ path }) => path.split('/')[1])).toEqual([
      'telegram',
    ]);
    expect(deliveryCounts()).toEqual([1, 1, 1, 1]);
  });
  test('is retried with all others if the delivery log is unreadable, and dedupe keys prevent duplicates except in chat', async () => {
    world.down.add('relay-log');
    down();
    expect(await deliver(ended)).toMatchObject({ message });
    expect(await deliver(ended)).toEqual({ sentence: wording('on-call, ops, chat, hook') });
    expect(deliveryCounts()).toEqual([1, 1, 1, 1]);
    expect(
      [...receivers.pagerduty.values(), ...receivers.opsgenie.values()].map(({ count }) => count),
    ).toEqual([2, 2]);
    await deliver(ended);
    expect(deliveryCounts()).toEqual([1, 1, 2, 1]);
  });
  test('is named together with the other failures', async () => {
    receivers.scripts['hook'] = [
      { status: 302, headers: { location: `${receivers.url}/elsewhere` } },
    ];
    receivers.scripts['pagerduty'] = [{ status: 400, body: everySecret.join() }];
    expect(await deliver(ended)).toMatchObject({
      message: wording('on-call', 400, 302),
      fix: wording('baton alert-test --wait'),
    });
  });
  test("delays nothing beyond the invocation's time limit", async () => {
    receivers.scripts['opsgenie-eu'] = ['silent', 'silent', 'silent'];
    expect(await deliver(ended, 4_000)).toMatchObject({
      code: 'AlertFailed',
      message: wording('ops'),
    });
    expect(deliveryCounts()).toEqual([1, 0, 1, 1]);
  });
});

describe('an alert test', () => {
  const id = '0a1b2c3d4e5f6071';
  const event = makeSnsEvent(
    makeSnsMessage(
      { subject: 'Baton: alert test', message: 'Type: baton alert-test --ack 0123abcd' },
      { kind: 'test', test: id },
    ),
  );
  beforeEach(async () => {
    await world.stores.alertTests.begin({ id, code: '0123abcd', sentAtMs: 1, by: robin });
  });
  const atMs = expect.any(Number) as number;
  test("records each destination's outcome", async () => {
    receivers.scripts['telegram'] = [
      { status: 401, body: '{"ok":false,"error_code":401,"description":"Unauthorized"}' },
    ];
    await deliver(event);
    const first = {
      'on-call': { kind: 'pagerduty', taken: true, how: 'taken', atMs },
      ops: { kind: 'opsgenie', taken: true, how: 'taken', atMs },
      chat: { kind: 'telegram', taken: false, how: wording(401), atMs },
      hook: { kind: 'webhook', taken: true, how: 'taken', atMs },
    };
    expect((await world.stores.alertTests.read())?.relays).toEqual(first);
    await deliver(event);
    expect((await world.stores.alertTests.read())?.relays).toMatchObject({
      chat: { taken: true, how: 'taken' },
      hook: { taken: true, how: wording() },
    });
  });
  test('that is outdated changes nothing', async () => {
    await world.stores.alertTests.begin({
      id: 'f'.repeat(16),
      code: 'ffffffff',
      sentAtMs: 2,
      by: robin,
    });
    expect(await deliver(event)).toHaveProperty('sentence');
    expect((await world.stores.alertTests.read())?.relays).toBeUndefined();
  });
  test('that cannot be recorded is still sent', async () => {
    world.down.add('alert-test');
    expect(await deliver(event)).toHaveProperty('sentence');
    expect(deliveryCounts()).toEqual([1, 1, 1, 1]);
  });
});

test('a destination gets an alert and its resolution only if they are severe enough', async () => {
  const [discord, slack] = receivers.chats() as [Destination, Destination];
  const destinations = [{ ...discord, minSeverity: 'critical' as const }, slack];
  world.relay = { ...world.relay, settings: { destinations } };
  for (const [severity, page] of Object.entries({ warning: 'a', critical: 'b' })) {
    for (const over of ['false', 'true']) {
      const attributes = { kind: 'trouble', severity, page, over };
      receivers.limits.nowMs = () => world.clock.epochMs();
      await deliver(makeSnsEvent(makeSnsMessage({ id: `${page}-${over}` }, attributes)));
    }
  }
  expect([receivers.discord.length, receivers.slack.length]).toEqual([2, 4]);
});

test('the heartbeat is sent only while Watch completes rounds', async () => {
  const settings = { destinations: [], heartbeat: receivers.heartbeat() };
  world.relay = { ...world.relay, settings };
  const ping = async (ageMs: number | undefined): Promise<number> => {
    const deps = world.deps();
    if (ageMs !== undefined) await world.recordRound('home', ageMs);
    await relay({ heartbeat: true }, deps, new AbortController().signal, () => 9_000);
    return receivers.pings;
  };
  expect([await ping(undefined), await ping(60_000), await ping(5_000)]).toEqual([0, 0, 1]);
});

describe('nothing is sent', () => {
  test('without the parameter', async () => {
    world.down.add('relay');
    expect(await deliver(ended)).toMatchObject({ message: 'relay gives no answer' });
    expect(receivers.received).toEqual([]);
  });
  const [record] = (ended as { Records: { Sns: Record<string, unknown> }[] }).Records as [
    { Sns: Record<string, unknown> },
  ];
  test.each<[string, unknown]>([
    ['nothing', undefined],
    ['no records', { Records: [] }],
    ['eleven records', { Records: Array.from({ length: 11 }, () => record) }],
    ['a record of another service', { Records: [{ ...record, EventSource: 'aws:sqs' }] }],
    [
      'an id with a dot, which would end what is signed',
      { Records: [{ ...record, Sns: { ...record.Sns, MessageId: 'a.b' } }] },
    ],
    ['no time', { Records: [{ ...record, Sns: { ...record.Sns, Timestamp: 'now' } }] }],
    [
      'a message without end',
      { Records: [{ ...record, Sns: { ...record.Sns, Message: 'x'.repeat(300_001) } }] },
    ],
    [
      'an attribute that is none',
      { Records: [{ ...record, Sns: { ...record.Sns, MessageAttributes: { kind: 'test' } } }] },
    ],
  ])('for %s', async (_, event) => {
    expect(await deliver(event)).toMatchObject({ code: 'InputInvalid' });
    expect(receivers.received).toEqual([]);
  });
});

describe('one outage', () => {
  const scope = JSON.stringify({ chain: 'cometbft hub', validators: ['hub-1'] });
  const publish = (message: SnsMessage, minute: number): Promise<Delivery> =>
    deliver(
      makeSnsEvent({
        ...message,
        MessageId: `m${minute}`,
        Timestamp: new Date(minute * 60_000).toISOString(),
      }),
    );
  const page = (attributes: Record<string, string> = {}): SnsMessage =>
    makeSnsMessage({}, { kind: 'trouble', page: 'a', scope, ...attributes });

  test.each(['ValidatorNeedsHuman', 'GuardSilent', 'FailoverFailed', 'WatcherSilent'])(
    'withholds no alarm, because its page may be about something else: %s',
    async (name) => {
      await publish(page(), 0);
      await publish(makeAlarmMessage(`baton-${name}`), 3);
      expect(receivers.pagerduty.has(`baton:alarm:baton-${name}`)).toBe(true);
    },
  );

  test.each([
    ['opens it', { closes: '[]' }, ['trigger 4']],
    ['escalates it', { closes: '[2]' }, ['trigger 4', 'resolve 2']],
    ['may escalate it', {}, ['trigger 4', 'resolve 3', 'resolve 2', 'resolve 1', 'resolve a']],
    ['reports a move without one', { kind: 'ended', over: 'true', closes: '[]' }, ['change']],
  ])('costs a pager only the calls that it needs, for a message that %s', async (_, own, calls) => {
    await publish(page({ stage: '4', ...own }), 0);
    const events = receivers.received
      .filter(({ path }) => path.startsWith('/pagerduty'))
      .map(({ body }) => JSON.parse(body) as { event_action?: string; dedup_key?: string })
      .map(({ event_action: action, dedup_key: key }) =>
        key ? `${action} ${key.at(-1)}` : 'change',
      );
    expect(events).toEqual(calls);
  });

  test.each([
    ['an earlier stage does not reopen', { stage: '4' }, '2', 'baton:page:a:4'],
    [
      'a later stage survives the end of an earlier one',
      { stage: '4', over: 'true' },
      '5',
      'baton:page:a:5',
    ],
  ])('out of order: %s', async (_, newer, stage, key) => {
    await publish(page(newer), 1);
    await publish(page({ stage }), 0);
    expect([...receivers.pagerduty.keys()]).toEqual([key]);
  });
});
