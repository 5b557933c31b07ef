import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import {
  actions,
  WorkspaceHarness,
  modal,
  plain,
  secret,
  section,
  token,
} from '../../test/support/alerts/slack-workspace.ts';
import { signRequest } from './signature.ts';

let harness: WorkspaceHarness;
beforeEach(async () => {
  harness = new WorkspaceHarness();
  await harness.start();
});
afterEach(() => harness.close());

const page = async (path: string, body: unknown): Promise<unknown> => {
  const { status, text } = await harness.post(`/page/${path}`, body, {
    'content-type': 'application/json',
  });
  return status === 200 ? JSON.parse(text) : status;
};
const state = async (user: string): Promise<Record<string, unknown[]>> =>
  (await (await fetch(`${harness.slack.url}/page/state?as=${user}`)).json()) as Record<
    string,
    unknown[]
  >;

describe('a button press', () => {
  const press = (options: Readonly<Record<string, unknown>> = {}): Promise<unknown> =>
    page('press', {
      user: 'U0ALEX',
      ts: '1700000000.000001',
      block: 'a',
      action: 'go',
      ...options,
    });
  beforeEach(async () => {
    await harness.call('chat.postMessage', {
      channel: 'C0BATON',
      text: 'x',
      blocks: [section('x'), actions()],
    });
  });

  test('is sent as Slack sends it, with a signature over its bytes', async () => {
    expect(await press()).toEqual({});
    const [{ headers, body, payload } = { headers: {}, body: '', payload: {} }] = harness.got;
    expect(headers).toMatchObject({
      'content-type': 'application/x-www-form-urlencoded',
      'x-slack-request-timestamp': '1700000000',
      'x-slack-signature': signRequest(secret, '1700000000', body),
    });
    expect(body.startsWith('payload=%7B%22type%22%3A%22block_actions%22%2C')).toBe(true);
    const { trigger_id: trigger, response_url: hook, ...rest } = payload;
    expect(trigger).toMatch(/^\d+\.\d+\.[a-f0-9]{32}$/);
    expect(hook).toMatch(/^https:\/\/hooks\.slack\.com\/actions\/T0BATON\/1\/[a-f0-9]{24}$/);
    expect(rest).toEqual({
      type: 'block_actions',
      team: { id: 'T0BATON', domain: 'baton' },
      user: { id: 'U0ALEX', username: 'alex', name: 'alex', team_id: 'T0BATON' },
      api_app_id: 'A0BATON',
      token: 'deprecated-verification-token',
      enterprise: null,
      is_enterprise_install: false,
      container: {
        type: 'message',
        message_ts: '1700000000.000001',
        channel_id: 'C0BATON',
        is_ephemeral: false,
      },
      channel: { id: 'C0BATON', name: 'failovers' },
      message: {
        type: 'message',
        user: 'U0BOT',
        bot_id: 'B0BATON',
        app_id: 'A0BATON',
        ts: '1700000000.000001',
        text: 'x',
        blocks: [section('x'), actions()],
      },
      state: { values: {} },
      actions: [
        {
          type: 'button',
          action_id: 'go',
          block_id: 'a',
          text: { type: 'plain_text', text: 'Go', emoji: true },
          value: 'v',
          style: 'primary',
          action_ts: '1700000000.000000',
        },
      ],
    });
  });
  test('by a guest names the guest’s own company', async () => {
    await press({ user: 'U0PAT' });
    expect(harness.got[0]?.payload).toMatchObject({
      user: { id: 'U0PAT', team_id: 'T0OTHER' },
      team: { id: 'T0BATON' },
    });
  });
  test('in a thread names the thread', async () => {
    await harness.call('chat.postMessage', {
      channel: 'C0BATON',
      text: 'y',
      blocks: [actions()],
      thread_ts: '1700000000.000001',
    });
    await press({ ts: '1700000000.000002' });
    expect(harness.got[0]?.payload).toMatchObject({
      container: { message_ts: '1700000000.000002', thread_ts: '1700000000.000001' },
    });
  });
  test.each<[string, Record<string, unknown>]>([
    ['nobody', { user: 'U0NOBODY' }],
    ['somebody in no message', { ts: '1.1' }],
    ['somebody in no block', { block: 'b' }],
    ['somebody on no button', { action: 'stop' }],
    ['somebody with more', { more: 1 }],
  ])('by %s is not sent', async (_, options) => {
    expect([await press(options), harness.got]).toEqual([404, []]);
  });
  test.each([201, 302, 400, 500])(
    'that gets status %i from the app shows a warning, and is not retried',
    async (status) => {
      harness.appResponse = { status };
      expect(await press()).toEqual({
        warning: 'Baton did not answer within three seconds, or said that it failed.',
      });
      expect(harness.got.length).toBe(1);
    },
  );
  test('that times out shows a warning', async () => {
    harness.impatient = true;
    expect(await press()).toEqual({
      warning: 'Baton did not answer within three seconds, or said that it failed.',
    });
    expect([harness.timeouts, harness.got]).toEqual([[3_000], []]);
  });

  describe('gets responses through its response_url', () => {
    const hook = async (): Promise<string> => {
      await press();
      return new URL(String(harness.got.at(-1)?.payload['response_url'])).pathname;
    };
    const whispers = async (): Promise<unknown[][]> =>
      Promise.all(
        ['U0ALEX', 'U0SAM'].map(
          async (user) =>
            (await state(user))['whispers']?.map((item) => (item as { blocks: unknown }).blocks) ??
            [],
        ),
      );

    test('visible only to that user', async () => {
      expect(
        await harness.post(await hook(), {
          response_type: 'ephemeral',
          replace_original: false,
          text: 'a &lt; b',
        }),
      ).toMatchObject({
        status: 200,
        text: 'ok',
      });
      const block = {
        type: 'section',
        spans: [{ kind: 'text', text: 'a < b', styles: [] }],
        fields: [],
        elements: [],
      };
      expect(await whispers()).toEqual([[[block]], []]);
    });
    test('that post in the channel, replace the message, or delete it', async () => {
      await harness.post(await hook(), { response_type: 'in_channel', text: 'for all' });
      await harness.post(await hook(), {
        replace_original: true,
        text: 'anew',
        blocks: [section('anew')],
      });
      const { messages } = harness.slack.workspace;
      expect([...messages.values()].map(({ text, edited }) => [text, edited])).toEqual([
        ['anew', true],
        ['for all', false],
      ]);
    });
    test('after which the message is gone', async () => {
      await harness.post(await hook(), { delete_original: true });
      expect(harness.slack.workspace.messages.size).toBe(0);
    });
    test('at most five times within half an hour', async () => {
      const path = await hook();
      for (let count = 0; count < 5; count += 1) {
        expect((await harness.post(path, { text: 'x' })).status).toBe(200);
      }
      expect(await harness.post(path, { text: 'x' })).toMatchObject({
        status: 404,
        text: 'expired_url',
      });
      const late = await hook();
      harness.nowMs = 1_800_001;
      expect(await harness.post(late, { text: 'x' })).toMatchObject({
        status: 404,
        text: 'expired_url',
      });
    });
    test.each<[string, unknown, Record<string, string>, number, string]>([
      ['nothing', {}, {}, 500, 'no_text'],
      ['no JSON', '{', {}, 400, 'invalid_payload'],
      ['another field', { text: 'x', colour: 'red' }, {}, 400, 'invalid_payload'],
      ['a text that is too long', { text: 'x'.repeat(3_001) }, {}, 400, 'invalid_payload'],
      ['blocks that are none', { blocks: [{ type: 'x' }] }, {}, 400, 'invalid_blocks'],
      ['a token', { text: 'x' }, { authorization: `Bearer ${token}` }, 400, 'invalid_payload'],
      [
        'a form',
        'text=x',
        { 'content-type': 'application/x-www-form-urlencoded' },
        400,
        'invalid_payload',
      ],
    ])('but not with %s', async (_, body, headers, status, text) => {
      expect(await harness.post(await hook(), body, headers)).toMatchObject({ status, text });
      expect(await whispers()).toEqual([[], []]);
    });
  });
});

describe('a submitted dialog', () => {
  const open = async (options: Readonly<Record<string, unknown>> = {}): Promise<string> => {
    const opened = await harness.call('views.open', {
      trigger_id: harness.slack.workspace.trigger('U0ALEX'),
      view: modal(options),
    });
    return (opened['view'] as { id: string }).id;
  };
  const submit = (
    view: string,
    what: string,
    options: Readonly<Record<string, unknown>> = {},
  ): Promise<unknown> => page('submit', { user: 'U0ALEX', view, values: { what }, ...options });
  const shown = () => harness.slack.workspace.getTopView('U0ALEX');

  test('reaches the app as Slack sends it, and is closed by an empty response', async () => {
    const id = await open();
    expect(await submit(id, 'words')).toEqual({});
    const { trigger_id: _trigger, view, ...rest } = harness.got[0]?.payload ?? {};
    expect(rest).toEqual({
      type: 'view_submission',
      team: { id: 'T0BATON', domain: 'baton' },
      user: { id: 'U0ALEX', username: 'alex', name: 'alex', team_id: 'T0BATON' },
      api_app_id: 'A0BATON',
      token: 'deprecated-verification-token',
      enterprise: null,
      is_enterprise_install: false,
      response_urls: [],
    });
    expect(view).toMatchObject({
      id,
      type: 'modal',
      callback_id: 'ask',
      private_metadata: 'kept',
      root_view_id: id,
      state: {
        values: {
          what: { text: { type: 'plain_text_input', value: 'words' } },
          more: { text: { type: 'plain_text_input', value: null } },
        },
      },
    });
    expect(shown()).toBeUndefined();
  });
  test.each([
    ['', 'Please complete this required field.'],
    ['  ', 'Please complete this required field.'],
    ['ab', 'Please enter at least 3 characters.'],
    ['0123456789', 'Please enter at most 9 characters.'],
  ])('with %j is rejected by Slack itself', async (what, error) => {
    expect([await submit(await open(), what), harness.got]).toEqual([
      { errors: { what: error } },
      [],
    ]);
  });
  test('stays open with the errors that the app returns', async () => {
    const id = await open();
    harness.appResponse = {
      status: 200,
      body: JSON.stringify({ response_action: 'errors', errors: { what: 'Not so.' } }),
    };
    expect(await submit(id, 'words')).toEqual({ errors: { what: 'Not so.' } });
    expect(shown()?.id).toBe(id);
  });
  test('can be updated, covered by another, or cleared with the whole stack', async () => {
    const id = await open();
    const next = modal({ title: plain('Next') });
    harness.appResponse = {
      status: 200,
      body: JSON.stringify({ response_action: 'update', view: next }),
    };
    await submit(id, 'words');
    expect([shown()?.id, shown()?.sent.title.text]).toEqual([id, 'Next']);
    harness.appResponse = {
      status: 200,
      body: JSON.stringify({ response_action: 'push', view: next }),
    };
    await submit(id, 'words');
    const above = shown()?.id ?? '';
    expect([above === id, shown()?.previousId, shown()?.rootId]).toEqual([false, id, id]);
    expect(await submit(id, 'words')).toBe(404);
    harness.appResponse = { status: 200, body: JSON.stringify({ response_action: 'clear' }) };
    expect([await submit(above, 'words'), shown()]).toEqual([{}, undefined]);
  });
  test.each<[string, { status: number; body?: string }]>([
    ['a failure', { status: 500 }],
    [
      'an error of no field',
      { status: 200, body: JSON.stringify({ response_action: 'errors', errors: { other: 'x' } }) },
    ],
    ['no error', { status: 200, body: JSON.stringify({ response_action: 'errors', errors: {} }) }],
    ['words', { status: 200, body: 'ok' }],
    ['another action', { status: 200, body: JSON.stringify({ response_action: 'close' }) }],
    [
      'a view that Slack refuses',
      {
        status: 200,
        body: JSON.stringify({
          response_action: 'update',
          view: modal({ title: plain('x'.repeat(25)) }),
        }),
      },
    ],
  ])('stays open with a warning if the app responds with %s', async (_, reply) => {
    const id = await open();
    harness.appResponse = reply;
    expect(await submit(id, 'words')).toMatchObject({
      warning: expect.stringMatching(/^We had some trouble connecting\. Try again\?/) as string,
    });
    expect([shown()?.id, harness.got.length]).toEqual([id, 1]);
  });
  test('of another user is ignored', async () => {
    expect([await submit(await open(), 'words', { user: 'U0SAM' }), harness.got]).toEqual([
      404,
      [],
    ]);
  });
  test('is closed without notifying the app, unless the app requested that', async () => {
    expect([
      await page('close', { user: 'U0ALEX', view: await open() }),
      shown(),
      harness.got,
    ]).toEqual([{}, undefined, []]);
    await page('close', { user: 'U0ALEX', view: await open({ notify_on_close: true }) });
    expect(
      harness.got.map(({ payload }) => [
        payload['type'],
        payload['is_cleared'],
        'trigger_id' in payload,
      ]),
    ).toEqual([['view_closed', false, false]]);
  });
  test('with a button sends a press from that view', async () => {
    const id = await open({ blocks: [actions()], submit: undefined });
    expect(await page('press', { user: 'U0ALEX', view: id, block: 'a', action: 'go' })).toEqual({});
    expect(harness.got[0]?.payload).toMatchObject({
      type: 'block_actions',
      container: { type: 'view', view_id: id },
      view: { id },
    });
  });
});
