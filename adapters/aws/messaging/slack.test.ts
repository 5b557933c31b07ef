import type { KnownBlock, ModalView } from '@slack/types';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { BatonError } from '../../../core/errors.ts';
import { epochMs, monotonicMs, type Clock } from '../../../core/safety/time.ts';
import { buildSlackMessage } from '../../../core/slack/message.ts';
import { makeApproval } from '../../../test/support/core.ts';
import {
  botToken,
  channel,
  signingSecret,
  FakeSlack,
  team,
} from '../../../test/support/alerts/slack.ts';
import { captureFailures } from '../../../test/support/failure-log.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { Slack } from './slack.ts';
import type { SlackSettings } from '../secrets/slack-settings.ts';

const settings: SlackSettings = { signingSecrets: [signingSecret], botToken, team, channel };
const shown = { nowMs: 1_700_000_000_000, link: 'https://console.example.com/one' };
const message = buildSlackMessage(
  makeApproval({ expiresAtMs: 2_000_000_000_000, accepts: ['stopped'] }),
  shown,
);
const final = buildSlackMessage(makeApproval({ state: 'denied' }), shown);

let fakeSlack: FakeSlack;
let slept: number[] = [];
let timeouts: number[] = [];
let expired = false;
/** Real time for the network, and no delay for retries. */
const clock: Clock = {
  epochMs: () => epochMs(1_700_000_000_000),
  monotonicMs: () => monotonicMs(0),
  sleep: async (length, signal) => {
    signal?.throwIfAborted();
    slept.push(length);
  },
  timeout: (length) => {
    timeouts.push(length);
    return expired
      ? AbortSignal.abort(new DOMException('timed out', 'TimeoutError'))
      : new AbortController().signal;
  },
};
const slackWith = (read: () => Promise<SlackSettings | null> = async () => settings): Slack =>
  new Slack({ settings: { read }, clock, api: `${fakeSlack.url}/api` });
const newSignal = (): AbortSignal => new AbortController().signal;

beforeEach(async () => {
  [slept, timeouts, expired] = [[], [], false];
  fakeSlack = new FakeSlack();
  await fakeSlack.start();
});
afterEach(async () => {
  vi.unstubAllGlobals();
  await fakeSlack.close();
});

describe('a message', () => {
  test('is posted, then edited in place', async () => {
    const slack = slackWith();
    const at = await slack.post(message, newSignal());
    expect(at).toEqual({ channel, ts: '1700000000.000001' });
    expect([...fakeSlack.messages.values()]).toEqual([message.blocks]);
    expect(await slack.update({ channel, ts: '1700000000.000001' }, final, newSignal())).toBe(true);
    expect([...fakeSlack.messages.values()]).toEqual([final.blocks]);
    expect(fakeSlack.calls).toEqual(['POST /api/chat.postMessage', 'POST /api/chat.update']);
    expect(timeouts).toEqual([2_000, 2_000]);
  });
  test('is posted as a reply, in the channel of its thread', async () => {
    const slack = slackWith();
    const under = (await slack.post(message, newSignal())) ?? { channel: '', ts: '' };
    expect(await slack.post(final, newSignal(), under)).toEqual({
      channel,
      ts: '1700000000.000002',
    });
    expect([...fakeSlack.threads]).toEqual([['1700000000.000002', '1700000000.000001']]);
    expect([...fakeSlack.messages.values()]).toEqual([message.blocks, final.blocks]);
    expect(await slack.post(final, newSignal(), { channel: 'C0OTHER', ts: under.ts })).toBe(null);
    expect(await slack.post(final, newSignal(), { channel, ts: '1.1' })).toBe(null);
  });
  test('that does not exist is not edited', async () => {
    expect(await slackWith().update({ channel, ts: '1.1' }, final, newSignal())).toBe(false);
  });
  test.each<[string, () => Promise<SlackSettings | null>]>([
    ['the wrong token', async () => ({ ...settings, botToken: 'xoxb-0000000000-wrong' })],
    ['another channel', async () => ({ ...settings, channel: 'C0OTHER' })],
  ])('with %s is not sent', async (_, read) => {
    expect(await slackWith(read).post(message, newSignal())).toBeNull();
    expect([fakeSlack.messages.size, fakeSlack.calls.length]).toEqual([0, 1]);
  });
  test('in a format that Slack rejects is not posted', async () => {
    // @ts-expect-error An image block needs a source and an alternative text.
    const invalid: KnownBlock = { type: 'image' };
    expect(await slackWith().post({ text: 'x', blocks: [invalid] }, newSignal())).toBeNull();
  });
  test.each<[string, () => Promise<SlackSettings | null>]>([
    ['is no Slack', async () => null],
    [
      'are no settings that can be read',
      () => Promise.reject(new BatonError('WorkflowFailed', 'no answer', { fix: 'Again.' })),
    ],
  ])('is not sent where there %s', async (_, read) => {
    expect([
      await slackWith(read).post(message, newSignal()),
      await slackWith(read).update({ channel, ts: '1.1' }, final, newSignal()),
    ]).toEqual([null, false]);
    expect(fakeSlack.calls).toEqual([]);
  });
  test('goes to slack.com by default, and follows no redirect', async () => {
    const sent: { url: string; init: RequestInit }[] = [];
    vi.stubGlobal('fetch', async (url: string, init: RequestInit) => {
      sent.push({ url, init });
      return new Response(JSON.stringify({ ok: true, channel, ts: '1.1' }));
    });
    const requests: unknown[] = [];
    const read = async (signal?: AbortSignal): Promise<SlackSettings> => {
      requests.push(signal);
      return settings;
    };
    const signal = newSignal();
    expect(await new Slack({ settings: { read }, clock }).post(message, signal)).toEqual({
      channel,
      ts: '1.1',
    });
    expect(requests).toEqual([signal]);
    expect(sent.map(({ url }) => url)).toEqual(['https://slack.com/api/chat.postMessage']);
    expect(sent[0]?.init).toEqual({
      method: 'POST',
      headers: {
        'content-type': 'application/json; charset=utf-8',
        authorization: `Bearer ${botToken}`,
      },
      body: JSON.stringify({ channel, ...message, unfurl_links: false, unfurl_media: false }),
      redirect: 'error',
      signal: expect.any(AbortSignal) as AbortSignal,
    });
  });
});

describe('when Slack fails', () => {
  test('the status or error code is logged, without the token', async () => {
    const failures = captureFailures();
    const read = async () => ({ ...settings, botToken: 'xoxb-0000000000-wrong' });
    const slack = new Slack({ settings: { read }, clock, api: `${fakeSlack.url}/api` });
    fakeSlack.script = [{ status: 404 }];
    await slack.post(message, newSignal());
    await slack.post(message, newSignal());
    expect(failures).toEqual([
      { action: wording(), error: 'Error: status 404' },
      { action: wording('chat.postMessage'), error: 'invalid_auth' },
    ]);
  });
  test.each([429, 500, 503])('%i is retried twice', async (status) => {
    fakeSlack.script = [{ status }, { status }];
    expect(await slackWith().post(message, newSignal())).toEqual({
      channel,
      ts: '1700000000.000001',
    });
    expect(slept).toEqual([500, 1_000]);
    fakeSlack.script = [{ status }, { status }, { status }];
    expect([await slackWith().post(message, newSignal()), fakeSlack.calls.length]).toEqual([
      null,
      6,
    ]);
  });
  test('an error without a body is retried too', async () => {
    const responses = [
      new Response(null, { status: 503 }),
      new Response(JSON.stringify({ ok: true, channel, ts: '1.1' })),
    ];
    vi.stubGlobal('fetch', async () => responses.shift());
    expect(await slackWith().post(message, newSignal())).toEqual({ channel, ts: '1.1' });
  });
  test.each([
    ['0', 0],
    ['2', 2_000],
    ['3600', 3_000],
    ['999999', 3_000],
    ['1000000', 500],
    ['1.5', 500],
    ['-1', 500],
    ['x2', 500],
    ['2x', 500],
    ['', 500],
  ])('Retry-After %j causes a wait of %i ms', async (retryAfter, ms) => {
    fakeSlack.script = [{ status: 429, headers: { 'retry-after': retryAfter } }];
    expect(await slackWith().update({ channel, ts: '1.1' }, final, newSignal())).toBe(false);
    expect([slept, fakeSlack.calls.length]).toEqual([[ms], 2]);
  });
  test.each([201, 302, 400, 404, 428, 499])('%i is not retried', async (status) => {
    fakeSlack.script = [
      {
        status,
        headers: { location: '/api/chat.postMessage' },
        body: JSON.stringify({ ok: true, channel, ts: '1.1' }),
      },
    ];
    expect([await slackWith().post(message, newSignal()), fakeSlack.calls.length, slept]).toEqual([
      null,
      1,
      [],
    ]);
  });
  test.each<[string, string]>([
    ['no JSON', 'ok'],
    ['nothing', ''],
    ['null', 'null'],
    ['a refusal', JSON.stringify({ ok: false, channel, ts: '1.1' })],
    ['a text for true', JSON.stringify({ ok: 'true', channel, ts: '1.1' })],
    ['no place', JSON.stringify({ ok: true })],
    ['a channel of another form', JSON.stringify({ ok: true, channel: '#x', ts: '1.1' })],
    ['a time of another form', JSON.stringify({ ok: true, channel, ts: 1.1 })],
    [
      'more than anybody reads',
      JSON.stringify({ ok: true, channel, ts: '1.1', message: 'x'.repeat(131_072) }),
    ],
  ])('a response that is %s is a failure', async (_, body) => {
    fakeSlack.script = [{ status: 200, body }];
    expect([await slackWith().post(message, newSignal()), fakeSlack.calls.length]).toEqual([
      null,
      1,
    ]);
  });
  test('a response at the size limit is read', async () => {
    const body = JSON.stringify({ ok: true, channel, ts: '1.1', message: '' });
    fakeSlack.script = [
      { status: 200, body: body.replace('""', `"${'x'.repeat(131_072 - body.length)}"`) },
    ];
    expect(await slackWith().post(message, newSignal())).toEqual({ channel, ts: '1.1' });
  });
  test('a request that times out is abandoned', async () => {
    expired = true;
    expect([await slackWith().post(message, newSignal()), slept]).toEqual([null, []]);
  });
  test('the caller can abort, even between two attempts', async () => {
    expect([await slackWith().post(message, AbortSignal.abort()), fakeSlack.calls.length]).toEqual([
      null,
      0,
    ]);
    const controller = new AbortController();
    fakeSlack.script = [{ status: 503 }];
    const ending = {
      ...clock,
      sleep: async (_: unknown, signal?: AbortSignal) => {
        controller.abort();
        signal?.throwIfAborted();
      },
    };
    const slack = new Slack({
      settings: { read: async () => settings },
      clock: ending,
      api: `${fakeSlack.url}/api`,
    });
    expect([await slack.post(message, controller.signal), fakeSlack.calls.length]).toEqual([
      null,
      1,
    ]);
  });
  test('a dropped connection is a failure', async () => {
    const slack = slackWith();
    await fakeSlack.close();
    await fakeSlack.start();
    const fetched = vi.fn(() => Promise.reject(new TypeError('fetch failed')));
    vi.stubGlobal('fetch', fetched);
    expect([
      await slack.post(message, newSignal()),
      await slack.update({ channel, ts: '1.1' }, final, newSignal()),
    ]).toEqual([null, false]);
    expect(fetched.mock.calls.length).toBe(2);
  });
});

const dialog: ModalView = {
  type: 'modal',
  title: { type: 'plain_text', text: 'Attest' },
  blocks: [{ type: 'section', text: { type: 'plain_text', text: 'x' } }],
};

describe('a dialog', () => {
  test('is opened once per click', async () => {
    const slack = slackWith();
    expect(await slack.open('1.2.abc', dialog, newSignal())).toBe(true);
    expect([fakeSlack.views, fakeSlack.calls]).toEqual([[dialog], ['POST /api/views.open']]);
    expect(await slack.open('1.2.abc', dialog, newSignal())).toBe(false);
    // @ts-expect-error Only a modal view can be opened.
    expect(await slack.open('1.2.abd', { ...dialog, type: 'home' }, newSignal())).toBe(false);
    expect(fakeSlack.views.length).toBe(1);
  });
  test.each([429, 500, 503])(
    'is not retried after %i, because a trigger is valid for three seconds',
    async (status) => {
      fakeSlack.script = [{ status }];
      expect([
        await slackWith().open('1.2.abc', dialog, newSignal()),
        fakeSlack.calls.length,
        slept,
      ]).toEqual([false, 1, []]);
    },
  );
  test('is not opened if Slack is not configured', async () => {
    expect([
      await slackWith(async () => null).open('1.2.abc', dialog, newSignal()),
      fakeSlack.calls,
    ]).toEqual([false, []]);
  });
});

describe('a reply to a click', () => {
  test('is visible only to that user, and carries no token', async () => {
    expect(await slackWith().reply(`${fakeSlack.url}/actions`, 'Not counted.', newSignal())).toBe(
      true,
    );
    expect(fakeSlack.replies).toEqual(['Not counted.']);
  });
  test('is retried after an error', async () => {
    fakeSlack.script = [{ status: 500 }];
    expect([
      await slackWith().reply(`${fakeSlack.url}/actions`, 'Not counted.', newSignal()),
      slept,
    ]).toEqual([true, [500]]);
  });
  test('fails if the response URL rejects it', async () => {
    fakeSlack.script = [{ status: 404, body: 'expired_url' }];
    expect(await slackWith().reply(`${fakeSlack.url}/actions`, 'Not counted.', newSignal())).toBe(
      false,
    );
  });
});
