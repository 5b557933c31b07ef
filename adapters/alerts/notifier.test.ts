import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Notice } from '../../core/approvals/notice.ts';
import { epochMs, monotonicMs, type Clock } from '../../core/safety/time.ts';
import { botToken, chat, everySecret, Receivers } from '../../test/support/alerts/relay.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { parseAlertsFile } from './alerts-file.ts';
import type { Destination } from './index.ts';
import { createNotifier } from './notifier.ts';
import type { SendOutcome } from './send.ts';
import { patientClock } from '../../test/support/patient-clock.ts';

let receivers: Receivers;
let nowMs = 0;
let logs: string[] = [];
/** Real requests, and sleeps that only move the time. */
const clock: Clock = {
  epochMs: () => epochMs(1_764_302_400_000 + nowMs),
  monotonicMs: () => monotonicMs(nowMs),
  sleep: async (length) => {
    nowMs += length;
  },
  timeout: (length) => patientClock.timeout(length),
};
const { signal } = new AbortController();

beforeEach(async () => {
  nowMs = 0;
  logs = [];
  receivers = new Receivers();
  receivers.limits.nowMs = () => nowMs;
  await receivers.start();
});
afterEach(async () => {
  await receivers.close();
  for (const secret of everySecret) expect(logs.join()).not.toContain(secret);
});

const find = (kind: Destination['kind'], change: object = {}): Destination =>
  ({
    ...[...receivers.settings().destinations, ...receivers.chats()].find((d) => d.kind === kind),
    ...change,
  }) as Destination;
const create = (...destinations: Destination[]) => {
  const settings = { destinations, heartbeat: receivers.heartbeat() };
  const { recipients, ping } = createNotifier({
    settings,
    clock,
    env: {},
    hosts: receivers.hosts(),
  });
  const deliver = async (notice: Notice): Promise<SendOutcome[]> => {
    const dated = { notice, id: `${notice.page}-${nowMs}`, atMs: clock.epochMs() };
    const all = await Promise.all(recipients.map((recipient) => recipient.deliver(dated, signal)));
    const outcomes = all.filter((outcome) => outcome !== null);
    logs.push(...outcomes.flatMap(({ taken, how, advice }) => advice ?? (taken ? [] : how)));
    return outcomes;
  };
  const send = async (notice: Notice): Promise<boolean> =>
    (await deliver(notice)).every(({ taken }) => taken);
  return { deliver, send, ping };
};
const notice = (index: number, change: Partial<Notice> = {}): Notice => ({
  kind: 'trouble',
  severity: 'warning',
  page: index.toString(16),
  over: false,
  subject: `Baton: hub-${index}: missing duties`,
  message: `hub-${index}: ${'It missed 40 of the last 100 blocks. '.repeat(6)}`,
  ...change,
});
const chats = ['telegram', 'discord', 'slack'] as const;
const listMessages = (kind: (typeof chats)[number]): string[] =>
  receivers[kind].map((message) => JSON.stringify(message));

describe.each(chats)('%s', (kind) => {
  test.each([1, 12])(
    'a burst of 100 alerts of size %i loses none, critical first',
    async (size) => {
      const notifier = create(find(kind));
      const notices = Array.from({ length: 100 }, (_, index) =>
        notice(index, {
          severity: index >= 98 ? 'critical' : 'warning',
          message: notice(index).message.repeat(size),
        }),
      );
      const sent = await Promise.all(notices.map((item) => notifier.send(item)));
      expect(sent).not.toContain(false);
      expect(receivers.limits.refused).toBe(0);
      const messages = listMessages(kind);
      for (const { message } of notices) {
        expect(messages.filter((text) => text.includes(message))).toHaveLength(1);
      }
      expect(messages[0]).toContain('hub-98');
      expect(messages.slice(0, 2).join()).toContain('hub-99');
      if (size === 1) expect(nowMs).toBeLessThan(40_000);
    },
  );

  test('waits out a rate limit that another sender used up', async () => {
    while (receivers.limits.admit(kind) === undefined);
    expect(await create(find(kind)).send(notice(1))).toBe(true);
    expect(listMessages(kind)).toHaveLength(1);
  });

  test('a resolution in the same burst follows its alert', async () => {
    const notifier = create(find(kind));
    const first = notifier.send(notice(1));
    nowMs += 1;
    await Promise.all([first, notifier.send(notice(1, { over: true, message: 'Over.' }))]);
    expect(listMessages(kind).join()).toMatch(/It missed.*Over\./);
  });
});

test('text from a chain cannot mention anyone or add markup', async () => {
  const text = '@everyone <!channel> <@U1> ``` [x](https://evil.example) *b*';
  await create(...receivers.chats()).deliver(notice(1, { subject: text, message: text }));
  const [discord] = receivers.discord;
  expect(discord?.allowed_mentions).toEqual({ parse: [] });
  expect(discord?.content).toContain('\\@everyone \\<!channel\\> \\<\\@U1\\> \\`\\`\\` \\[x\\]');
  expect(discord?.embeds[0]?.description).toMatch(/^```\n[^`]+\n```$/);
  expect(receivers.slack[0]?.text).toContain('&lt;!channel&gt;');
  expect(receivers.slack[0]?.blocks[0]?.elements[0]?.elements[1]).toEqual({
    type: 'text',
    text: `\n${text}`,
  });
});

test.each<[Partial<Notice>, string[]]>([
  [{ severity: 'info' }, []],
  [{ severity: 'warning' }, ['hook']],
  [{ severity: 'warning', over: true }, ['hook', 'on-call']],
  [{ severity: 'critical' }, ['hook', 'guild', 'on-call']],
  [{ kind: 'waiting', severity: undefined }, ['hook', 'guild']],
  [{ kind: 'answered', severity: undefined, over: true }, ['hook', 'guild', 'on-call']],
  [{ kind: 'test', severity: undefined }, ['hook', 'guild', 'on-call']],
] as [Partial<Notice>, string[]][])(
  'with minimum severities, %j goes to %j',
  async (change, names) => {
    const outcomes = await create(
      find('webhook', { minSeverity: 'warning' }),
      find('discord', { minSeverity: 'error' }),
      find('pagerduty', { minSeverity: 'critical' }),
    ).deliver(notice(1, change));
    expect(outcomes.filter(({ taken }) => taken).map(({ name }) => name)).toEqual(names);
  },
);

test('a Telegram group that became a supergroup still gets the alert, in its topic', async () => {
  receivers.supergroup = -1009999;
  expect(await create(find('telegram', { topic: 7 })).send(notice(1))).toBe(true);
  expect(receivers.telegram).toMatchObject([{ chat_id: '-1009999', message_thread_id: 7 }]);
  expect(logs).toEqual([wording('-1009999')]);
});

test.each([
  ['discord', ['401', 'invalid webhook token']],
  ['slack', ['403', 'invalid_token']],
] as const)('a revoked %s webhook is named as such', async (kind, data) => {
  const { url } = find(kind) as { url: string };
  expect(await create(find(kind, { url: `${url}2` })).deliver(notice(1))).toMatchObject([
    { taken: false, how: wording(...data) },
  ]);
});

test('a ping of the heartbeat returns the cause of its failure', async () => {
  const { ping } = create();
  expect([await ping?.(signal), receivers.pings]).toEqual([null, 1]);
  receivers.scripts['ping'] = [{ status: 404 }];
  expect(await ping?.(signal)).toEqual(wording('404'));
});

describe('the alerts file', () => {
  test('takes secrets from the environment, and private addresses', () => {
    const heartbeat = { url: { env: 'PING' } };
    const destinations = [{ name: 'a', kind: 'telegram', token: { env: 'TOKEN' }, chat }];
    const env = { TOKEN: `${botToken}\n`, PING: 'http://10.0.0.5/ping' };
    expect(parseAlertsFile({ destinations, heartbeat }, env)).toEqual({
      destinations: [{ name: 'a', kind: 'telegram', token: botToken, chat }],
      heartbeat: { url: env.PING },
    });
  });
});

test.each(['pagerduty', 'opsgenie'] as const)(
  '%s notifies again for each stage, and has one alert open until the end',
  async (kind) => {
    const { send } = create(find(kind));
    const steps: [Partial<Notice>, paged: number, open: number][] = [
      [{}, 1, 1],
      [{ update: true }, 1, 1],
      [{ stage: 4, severity: 'critical' }, 2, 1],
      [{ stage: 4, severity: 'critical' }, 2, 1],
      [{ stage: 5, severity: 'critical' }, 3, 1],
      [{ stage: 5, over: true }, 3, 0],
    ];
    for (const [change, paged, open] of steps) {
      expect(await send(notice(1, change))).toBe(true);
      expect([receivers.paged[kind].length, receivers[kind].size]).toEqual([paged, open]);
    }
  },
);

test('a stage that a pager refuses leaves the earlier one open', async () => {
  const { send } = create(find('pagerduty'));
  await send(notice(1));
  receivers.scripts['pagerduty'] = [{ status: 400 }];
  expect(await send(notice(1, { stage: 1 }))).toBe(false);
  expect(receivers.pagerduty.size).toBe(1);
});

test('Discord gets a message within seconds of asking for a short wait', async () => {
  for (let other = 0; other < 5; other += 1) receivers.limits.admit('discord');
  expect(await create(find('discord')).send(notice(1))).toBe(true);
  expect(nowMs).toBe(2_000);
});

const hoodi = { chain: 'ethereum hoodi', validators: ['a', 'b'] };
test.each<[object, Notice['scope'], boolean]>([
  [{ validators: ['b'] }, hoodi, true],
  [{ validators: ['c'] }, hoodi, false],
  [{ validators: ['c'] }, { chain: hoodi.chain }, true],
  [{ validators: ['c'], chains: ['hoodi'] }, hoodi, true],
  [{ chains: ['ethereum'] }, hoodi, true],
  [{ chains: ['ethereum hoodi'] }, hoodi, true],
  [{ chains: ['ethereum mainnet'] }, hoodi, false],
  [{ chains: ['mainnet'] }, undefined, true],
])('a destination with %j gets an alert about %j: %s', async (selection, scope, isSent) => {
  await create(find('webhook', selection)).send(notice(1, scope && { scope }));
  expect(receivers.hooks.size === 1).toBe(isSent);
});
