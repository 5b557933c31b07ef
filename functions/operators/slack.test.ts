import { describe, expect, test, vi } from 'vitest';
import { BatonError } from '../../core/errors.ts';
import { listSlackTexts } from '../../test/support/alerts/announce-fixtures.ts';
import { alex, makeApproval, robin, sam, t } from '../../test/support/core.ts';
import { toFactories, FakeWorld } from '../../test/support/deps.ts';
import {
  slackSettings as settings,
  botToken,
  channel,
  makeSlackEvent,
  toFormBody,
  makeClickPayload,
  signRequest,
  signingSecret,
  makeSubmission,
  team,
} from '../../test/support/alerts/slack.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { slack as contract } from '../contract.ts';
import { createHttpHandler, type HttpResponse } from '../middleware/http.ts';
import { parseEvent, getReply, slack } from './slack.ts';

const id = 'a'.repeat(32);
const plan = 'f'.repeat(64);
const secret = 'task-token-7f3a';
const nowMs = 1_700_000_000_000;
const alexInSlack = 'slack/T0BATON/U0ALEX/alex';
const samInSlack = 'slack/T0BATON/U0SAM/sam';
const robinInSlack = 'slack/T0BATON/U0ROBIN/robin';
const lambda = { getRemainingTimeInMillis: () => 10_000 };
const message = { channel, ts: '1700000000.000100' };

const withOpenRequest = (options: Parameters<typeof makeApproval>[0] = {}): FakeWorld => {
  const world = new FakeWorld();
  world.slack.up = true;
  world.slack.settings = settings;
  const approvers = ['role/approver', alexInSlack, samInSlack, robinInSlack];
  world.approvals.set(
    id,
    makeApproval({ expiresAtMs: nowMs + 60_000, token: secret, approvers, ...options }),
  );
  return world;
};
const [button] = makeClickPayload()['actions'] as [Record<string, unknown>];
const clickPayload = (
  options: {
    user?: string;
    answer?: 'approve' | 'deny';
    value?: string;
    more?: Record<string, unknown>;
  } = {},
): string =>
  toFormBody(
    makeClickPayload({
      user: { id: options.user ?? 'U0ALEX', team_id: team },
      actions: [
        {
          ...button,
          action_id: `baton_${options.answer ?? 'approve'}`,
          value: options.value ?? `${id}.${plan}`,
        },
      ],
      ...options.more,
    }),
  );
const buildHandler = (world: FakeWorld) =>
  createHttpHandler(
    { name: 'Slack', ...contract },
    parseEvent,
    slack,
    toFactories(world.deps()),
    getReply,
  );
const send = async (
  world: FakeWorld,
  event: unknown,
): Promise<{ status: number; told: Record<string, unknown> }> => {
  const response = (await buildHandler(world)(event, lambda, undefined as never)) as HttpResponse;
  const everything = JSON.stringify([response, world.slack]);
  expect(everything).not.toContain(secret);
  expect(response.body).not.toContain(signingSecret);
  expect(response.body.length).toBeLessThan(4_000);
  // A click gets an empty response, because Slack would display anything else.
  return {
    status: response.statusCode,
    told: response.body === '' ? {} : (JSON.parse(response.body) as Record<string, unknown>),
  };
};
const click = (
  world: FakeWorld,
  options: Parameters<typeof clickPayload>[0] = {},
  event: Parameters<typeof makeSlackEvent>[2] = {},
) => send(world, makeSlackEvent(clickPayload(options), nowMs, event));
const decisions = (world: FakeWorld): string[] =>
  (world.approvals.get(id)?.decisions ?? []).map(({ by, answer }) => `${by} ${answer}`);
const expectUnchanged = (world: FakeWorld): void => {
  expect([decisions(world), world.sentDecisions, world.slack.posted]).toEqual([[], [], []]);
  expect(world.approvals.get(id)?.version ?? 1).toBe(1);
};
const headers = (world: FakeWorld): unknown[] =>
  world.slack.updated.map(({ at, message: { text, blocks } }) => [
    at,
    text,
    JSON.stringify(blocks).includes('baton_approve'),
  ]);

describe('an accepted click', () => {
  test('may be the requester’s own with SingleOperator, and the message says so', async () => {
    const world = withOpenRequest({ requester: robin });
    world.singleOperator = true;
    await click(world, { user: 'U0ROBIN' });
    expect(decisions(world)).toEqual([`${robinInSlack} approve`]);
    expect(listSlackTexts(world.slack.updated)).toEqual(wording('robin'));
  });
  test('approves under the full approver entry, resumes the execution and finalizes the message', async () => {
    const world = withOpenRequest({ createdAtMs: nowMs - 1_500 });
    expect(await click(world)).toEqual({ status: 200, told: {} });
    expect(world.approvals.get(id)?.decisions).toEqual([
      { by: alexInSlack, answer: 'approve', atMs: nowMs },
    ]);
    expect(world.sentDecisions).toEqual([
      {
        token: secret,
        answer: {
          answer: 'approved',
          approvalId: id,
          by: [alexInSlack],
          sentence: wording('alex'),
        },
      },
    ]);
    expect(headers(world)).toEqual([[message, wording('hub-1'), false]]);
    expect(listSlackTexts(world.slack.updated)).toEqual(wording('alex'));
    expect(world.slack.replies).toEqual([]);
    expect(world.measured.figures).toEqual([
      'ApprovalWaitMs 1500',
      'Done/Slack 1',
      'StepMs/Slack 0',
    ]);
  });
  test('denies', async () => {
    const world = withOpenRequest({ quorum: 2 });
    expect((await click(world, { answer: 'deny' })).status).toBe(200);
    expect([decisions(world), world.sentDecisions[0]?.answer['answer'], headers(world)]).toEqual([
      [`${alexInSlack} deny`],
      'denied',
      [[message, wording('hub-1'), false]],
    ]);
  });
  test('shows who has approved and waits for another approver if two are needed', async () => {
    const world = withOpenRequest({ quorum: 2 });
    await click(world);
    expect([headers(world), world.sentDecisions]).toEqual([
      [[message, wording('hub-1'), true]],
      [],
    ]);
    expect(listSlackTexts(world.slack.updated)).toEqual(wording());
    await click(world, { user: 'U0SAM' });
    expect(decisions(world)).toEqual([`${alexInSlack} approve`, `${samInSlack} approve`]);
    expect(headers(world).at(-1)).toEqual([message, wording('hub-1'), false]);
  });
  test('also updates the stored message if that is a different one', async () => {
    const known = (at: typeof message, approval = id) => ({ ...at, approval });
    const world = withOpenRequest();
    await world.stores.slackThreads.add('one', known({ channel: 'C0OTHER', ts: '1.1' }));
    await click(world);
    expect(world.slack.updated.map(({ at }) => at)).toEqual([
      message,
      { channel: 'C0OTHER', ts: '1.1' },
    ]);
    const another = withOpenRequest();
    await another.stores.slackThreads.add(
      'one',
      known({ channel: 'C0OTHER', ts: '1.1' }, 'b'.repeat(32)),
    );
    await click(another);
    expect(another.slack.updated.map(({ at }) => at)).toEqual([message]);
    const same = withOpenRequest();
    await same.stores.slackThreads.add('one', known(message));
    await click(same);
    expect(same.slack.updated.map(({ at }) => at)).toEqual([message]);
  });
  test('counts even if Slack rejects every call', async () => {
    const world = withOpenRequest();
    world.slack.up = false;
    expect([(await click(world)).status, decisions(world), world.sentDecisions.length]).toEqual([
      200,
      [`${alexInSlack} approve`],
      1,
    ]);
  });
  test('counts once if it is doubled or redelivered by Slack', async () => {
    const world = withOpenRequest({ quorum: 2 });
    const body = makeSlackEvent(clickPayload(), nowMs, {
      headers: { 'x-slack-retry-num': '1', 'x-slack-retry-reason': 'http_timeout' },
    });
    await click(world);
    expect((await send(world, body)).status).toBe(200);
    expect([decisions(world), world.slack.replies]).toEqual([[`${alexInSlack} approve`], []]);
  });
  test('repeated after the end is not reported as uncounted, and shows the final state', async () => {
    const world = withOpenRequest();
    await click(world);
    world.sendErrors = [
      new BatonError('ApprovalExpired', 'the execution no longer waits for this decision', {
        fix: 'baton status',
      }),
    ];
    expect((await click(world)).status).toBe(200);
    expect(world.slack.replies.map(({ text }) => text)).toEqual([]);
    expect([decisions(world), headers(world).at(-1)]).toEqual([
      [`${alexInSlack} approve`],
      [message, wording('hub-1'), false],
    ]);
  });
});

describe('nothing is parsed unless Slack has signed it', () => {
  const good = (): ReturnType<typeof makeSlackEvent> => makeSlackEvent(clickPayload(), nowMs);
  const headers = (options: Record<string, unknown>) => ({
    ...good(),
    headers: { ...(good()['headers'] as Record<string, unknown>), ...options },
  });
  const at = (offsetMs: number) =>
    makeSlackEvent(clickPayload(), nowMs, { timestamp: String((nowMs + offsetMs) / 1_000) });
  test.each<[string, unknown]>([
    ['no signature', headers({ 'x-slack-signature': undefined })],
    ['an empty signature', headers({ 'x-slack-signature': '' })],
    [
      'two signatures',
      headers({ 'x-slack-signature': [signRequest(signingSecret, '1700000000', clickPayload())] }),
    ],
    ['no time', headers({ 'x-slack-request-timestamp': undefined })],
    [
      'another secret',
      makeSlackEvent(clickPayload(), nowMs, { secret: 'another-secret-0123456789' }),
    ],
    ['the bot token as secret', makeSlackEvent(clickPayload(), nowMs, { secret: botToken })],
    ['an old request', at(-301_000)],
    ['a request from further ahead', at(301_000)],
    ['another time than was signed', headers({ 'x-slack-request-timestamp': '1700000001' })],
    [
      'another body than was signed',
      { ...good(), body: Buffer.from(clickPayload({ answer: 'deny' })).toString('base64') },
    ],
    ['one byte more', { ...good(), body: Buffer.from(`${clickPayload()}&`).toString('base64') }],
    [
      'the same form in other letters',
      { ...good(), body: Buffer.from(clickPayload().replaceAll('%7B', '%7b')).toString('base64') },
    ],
    ['the bytes as text', { ...good(), isBase64Encoded: false }],
    [
      'a signature by AWS alone',
      { ...good(), headers: {}, requestContext: { authorizer: { iam: { userArn: alex } } } },
    ],
    ['what is no form', makeSlackEvent('{', nowMs, { secret: 'another-secret-0123456789' })],
    ['nothing at all', undefined],
    ['no object', 'POST'],
  ])('%s is 401', async (_, event) => {
    const world = withOpenRequest();
    expect(await send(world, event)).toEqual({
      status: 401,
      told: {
        code: 'ApproverNotAllowed',
        message: wording(),
        fix: wording(),
      },
    });
    expectUnchanged(world);
    expect([world.slack.updated, world.slack.replies]).toEqual([[], []]);
  });
  test.each([-300_000, 300_000])('%i ms from now still counts', async (offsetMs) => {
    const world = withOpenRequest();
    expect([(await send(world, at(offsetMs))).status, decisions(world).length]).toEqual([200, 1]);
  });
  test('either of two secrets is accepted, and none if Slack is not configured', async () => {
    const world = withOpenRequest();
    world.slack.settings = {
      ...settings,
      signingSecrets: ['next-secret-0123456789', signingSecret],
    };
    expect((await click(world)).status).toBe(200);
    const off = withOpenRequest();
    off.slack.settings = null;
    expect((await click(off)).status).toBe(401);
    expectUnchanged(off);
  });
  test('returns 503 if the settings cannot be read', async () => {
    const world = withOpenRequest();
    world.down.add('slack');
    expect((await click(world)).status).toBe(503);
    expectUnchanged(world);
  });
  test.each<[string, Record<string, unknown>]>([
    ['no body', { body: undefined }],
    ['more than anybody sends', { body: 'A'.repeat(174_768) }],
  ])('%s is 400', async (_, change) => {
    const world = withOpenRequest();
    expect(await send(world, { ...good(), ...change })).toMatchObject({
      status: 400,
      told: { code: 'InputInvalid', message: wording() },
    });
    expectUnchanged(world);
  });
});

describe('a signed request that is not a click on a Baton message is 400', () => {
  test.each<[string, string, string]>([
    ['half a payload', 'payload=%7B', 'body'],
    ['a shortcut', toFormBody({ type: 'shortcut', team: { id: team } }), 'type'],
    [
      'another button',
      toFormBody(makeClickPayload({ actions: [{ ...button, action_id: 'other' }] })),
      'actions.0.action_id',
    ],
    [
      'a dialog that was closed',
      toFormBody(makeSubmission({ more: { type: 'view_closed' } })),
      'type',
    ],
  ])('%s', async (_, body, field) => {
    const world = withOpenRequest();
    expect(await send(world, makeSlackEvent(body, nowMs))).toMatchObject({
      status: 400,
      told: { code: 'InputInvalid', field },
    });
    expectUnchanged(world);
  });
});

describe('an unauthorized or late click is explained to the user and not counted', () => {
  test.each<[string, Parameters<typeof makeApproval>[0], Parameters<typeof clickPayload>[0]]>([
    ['a stranger', {}, { user: 'U0EVE' }],
    ['an approver by IAM alone', { approvers: ['role/approver'] }, {}],
    [
      'somebody of the same id in another workspace',
      {},
      { more: { team: { id: 'T0OTHER' }, user: { id: 'U0ALEX', team_id: 'T0OTHER' } } },
    ],
    [
      'an approver of a workspace that is not the stack’s',
      { approvers: ['slack/T0OTHER/U0ALEX/alex'] },
      { more: { team: { id: 'T0OTHER' }, user: { id: 'U0ALEX', team_id: 'T0OTHER' } } },
    ],
    [
      'a guest from another workspace',
      {},
      { more: { user: { id: 'U0ALEX', team_id: 'T0OTHER' } } },
    ],
    ['who asked for it by IAM', { requester: robin }, { user: 'U0ROBIN' }],
    ['another plan', {}, { value: `${id}.${'e'.repeat(64)}` }],
    ['another approval', {}, { value: `${'b'.repeat(32)}.${plan}` }],
    ['an attestation', { purpose: 'attestation', term: t(2) }, {}],
    ['what has expired', { expiresAtMs: nowMs }, {}],
    [
      'what another has approved',
      { state: 'approved', decisions: [{ by: sam, answer: 'approve', atMs: 1 }] },
      {},
    ],
    ['what nobody answered', { state: 'expired' }, {}],
  ])('%s', async (_, record, options) => {
    const world = withOpenRequest(record);
    const before = world.approvals.get(id);
    expect(await click(world, options)).toEqual({ status: 200, told: {} });
    expect([world.approvals.get(id), world.sentDecisions]).toEqual([before, []]);
    expect(world.slack.replies).toEqual([
      {
        url: 'https://hooks.slack.com/actions/T0BATON/1/abc',
        text: wording(),
      },
    ]);
    expect(world.measured.figures).toEqual(['Done/Slack 1', 'StepMs/Slack 0']);
  });
  test('an approver with two identities counts once', async () => {
    const world = withOpenRequest({
      quorum: 2,
      decisions: [{ by: alex, answer: 'approve', atMs: 1 }],
    });
    await click(world);
    expect(world.slack.replies.map(({ text }) => text)).toEqual([wording('alex')]);
    expect([decisions(world), world.sentDecisions]).toEqual([[`${alex} approve`], []]);
  });
  test('a click on an old message for the same plan does not count for the new request', async () => {
    const world = withOpenRequest();
    const old = 'c'.repeat(32);
    await world.stores.approvals.store(
      makeApproval({ id: old, expiresAtMs: nowMs + 60_000, approvers: [alexInSlack] }),
    );
    await click(world, { value: `${old}.${plan}` });
    expect([decisions(world), world.approvals.get(old)?.decisions, world.sentDecisions]).toEqual([
      [],
      [],
      [],
    ]);
    expect(world.slack.replies.map(({ text }) => text)).toEqual([wording('baton status hub-1')]);
  });
  test('a closed request is shown as closed, and an unauthorized user changes no message', async () => {
    const over = withOpenRequest({ expiresAtMs: nowMs });
    await click(over);
    expect(headers(over)).toEqual([[message, wording('hub-1'), false]]);
    const world = withOpenRequest();
    await click(world, { user: 'U0EVE' });
    await click(world, { value: `${'b'.repeat(32)}.${plan}` });
    expect(world.slack.updated).toEqual([]);
  });
});

describe('when it is unknown whether the decision was recorded', () => {
  test('the user is asked to click again, and the function fails', async () => {
    const world = withOpenRequest();
    world.sendErrors = [new BatonError('WorkflowFailed', 'no <answer>', { fix: 'Answer again.' })];
    expect(await click(world)).toMatchObject({ status: 503, told: { code: 'WorkflowFailed' } });
    expect(world.slack.replies.map(({ text }) => text)).toEqual([wording('no &lt;answer&gt;')]);
    expect(headers(world)).toEqual([[message, wording('hub-1'), false]]);
    expect(world.measured.figures.slice(-2)).toEqual(['Failed/Slack 1', 'StepMs/Slack 0']);
    expect([
      (await click(world)).status,
      decisions(world).length,
      world.sentDecisions.length,
    ]).toEqual([200, 1, 1]);
  });
  test('an unreachable table is reported too', async () => {
    const world = withOpenRequest();
    world.down.add('approvals');
    expect(await click(world)).toMatchObject({ status: 503, told: { code: 'LeaseUnreachable' } });
    expect(world.slack.replies.length).toBe(1);
    expectUnchanged(world);
  });
  test('an unexpected error is 500, and its message stays in the log', async () => {
    const logged = vi.spyOn(console, 'error').mockImplementation(() => undefined);
    const world = withOpenRequest();
    world.sendErrors = [new TypeError(`cannot read ${secret} of undefined`)];
    expect((await click(world)).status).toBe(500);
    expect(world.slack.replies).toEqual([]);
    logged.mockRestore();
  });
});
