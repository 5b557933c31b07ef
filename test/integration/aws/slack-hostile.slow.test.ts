import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { validatorId } from '../../../core/safety/ids.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { alex, amber, makeApproval, robin, run, sam, t, makeConfig } from '../../support/core.ts';
import {
  channel,
  toFormBody,
  makeClickPayload,
  signRequest,
  signingSecret,
  makeSubmission,
  team,
} from '../../support/alerts/slack.ts';
import { SlackGateway, type RawRequest } from '../../support/alerts/slack-gateway.ts';
import { makeBaselines } from '../../support/cli/stop-signing.ts';
import { wording } from '../../support/message-matchers.ts';

/**
 * Anyone who knows the endpoint's URL can send anything to it. These tests check the response, and
 * that no state changes.
 */

const approvers = [
  'slack/T0BATON/U0ALEX/alex',
  'slack/T0BATON/U0SAM/sam',
  'slack/T0BATON/U0ROBIN/robin',
];
const laterMs = systemClock.epochMs() + 3_600_000;
const makeRecord = (letter: string, name: string, more: Parameters<typeof makeApproval>[0] = {}) =>
  makeApproval({
    id: letter.repeat(32),
    validator: validatorId.parse(name),
    execution: run(`${name}.t1.e`),
    planHash: 'f'.repeat(64),
    requester: robin,
    approvers,
    quorum: 2,
    expiresAtMs: laterMs,
    token: `task-token-${name}`,
    ...more,
  });
const sentence = `Nothing proves that amber (${amber}) cannot sign.`;
const attestation = { purpose: 'attestation' as const, term: t(2), node: amber, sentence };
const gateway = new SlackGateway();

beforeAll(async () => {
  await gateway.start([
    makeRecord('a', 'hub-1'),
    makeRecord('b', 'hub-2', { ...attestation, planHash: 'e'.repeat(64) }),
    makeRecord('c', 'hub-3', { expiresAtMs: 1 }),
    makeRecord('d', 'hub-4', {
      state: 'approved',
      quorum: 1,
      decisions: [{ by: sam, answer: 'approve', atMs: 1 }],
    }),
    makeRecord('1', 'hub-5', { decisions: [{ by: alex, answer: 'approve', atMs: 1 }] }),
    makeRecord('2', 'hub-6', { ...attestation, expiresAtMs: 1 }),
    makeRecord('3', 'hub-7'),
    makeRecord('4', 'hub-8', attestation),
    makeRecord('5', 'hub-9', { quorum: 1 }),
  ]);
  gateway.world.observe = () => 'failing';
  for (const letter of ['b', '4']) {
    await gateway.approvals.saveBaselines(letter.repeat(32), makeBaselines(systemClock.epochMs()));
  }
});
afterAll(() => gateway.close());
beforeEach(() => {
  gateway.fakeSlack.replies.length = 0;
  gateway.fakeSlack.views.length = 0;
});

const [button] = makeClickPayload()['actions'] as [Record<string, unknown>];
interface ClickOptions {
  readonly user?: string;
  readonly action?: string;
  readonly value?: string;
  readonly more?: Readonly<Record<string, unknown>>;
}
const value = (letter: string, plan = 'f'): string => `${letter.repeat(32)}.${plan.repeat(64)}`;
const payload = ({
  user = 'U0ALEX',
  action = 'baton_approve',
  value: pressed = value('a'),
  more = {},
}: ClickOptions = {}) =>
  makeClickPayload({
    user: { id: user, team_id: team },
    actions: [{ ...button, action_id: action, value: pressed }],
    ...more,
  });
const click = (options: ClickOptions = {}): RawRequest => ({ body: toFormBody(payload(options)) });
const good = click().body as string;
const metadata = (letter: string, plan: string): { view: Record<string, unknown> } => ({
  view: {
    private_metadata: `${letter.repeat(32)}.${plan.repeat(64)} ${channel} 1700000000.000100`,
  },
});
const dialog = (
  options: Parameters<typeof makeSubmission>[0] & { user?: string } = {},
): RawRequest => ({
  body: toFormBody(
    makeSubmission({
      ...metadata('b', 'e'),
      ...options,
      more: { user: { id: options.user ?? 'U0ALEX', team_id: team }, ...options.more },
    }),
  ),
});
const deep = (levels: number): string => `${'['.repeat(levels)}${']'.repeat(levels)}`;
const raw = (json: string): RawRequest => ({
  body: new URLSearchParams({ payload: json }).toString(),
});

/** Sends the request, and checks that the table and the execution are unchanged, byte for byte. */
const sendExpectingNoChange = async (
  request: RawRequest,
): Promise<{ status: number; body: string }> => {
  const before = await gateway.state();
  const response = await gateway.send(request);
  expect(await gateway.state()).toBe(before);
  expect(response.body).not.toContain('task-token');
  expect(response.body).not.toContain(signingSecret);
  return response;
};

describe('a request that the gateway rejects', () => {
  test.each<[string, RawRequest, number]>([
    ['GET', { body: good, method: 'GET' }, 404],
    ['HEAD', { body: good, method: 'HEAD' }, 404],
    ['PUT', { body: good, method: 'PUT' }, 404],
    ['PATCH', { body: good, method: 'PATCH' }, 404],
    ['DELETE', { body: good, method: 'DELETE' }, 404],
    ['OPTIONS', { body: good, method: 'OPTIONS' }, 404],
    ['a path with more after it', { body: good, path: '/slack/' }, 404],
    ['a path in capitals', { body: good, path: '/SLACK' }, 404],
    ['a path that goes up', { body: good, path: '/x/%2e%2e/slackx' }, 404],
    ['the approvals route, signed by Slack', { body: good, path: '/answers' }, 403],
    ['more than ten megabytes', { body: 'x'.repeat(10_485_761) }, 413],
  ])('%s', async (_, request, status) => {
    expect((await sendExpectingNoChange(request)).status).toBe(status);
    expect(gateway.fakeSlack.replies).toEqual([]);
  });
});

const unsigned = {
  code: 'ApproverNotAllowed',
  message: wording(),
  fix: wording(),
};
const now = (): string => String(Math.floor(systemClock.epochMs() / 1_000));

describe('a request that Slack did not sign: 401', () => {
  test.each<[string, () => RawRequest]>([
    ['another secret', () => ({ body: good, secret: 'another-secret-0123456789' })],
    ['an empty secret', () => ({ body: good, secret: '' })],
    [
      'the deprecated token as the secret',
      () => ({ body: good, secret: 'deprecated-verification-token' }),
    ],
    ['a replay after more than five minutes', () => ({ body: good, atSeconds: -302 })],
    ['one from more than five minutes ahead', () => ({ body: good, atSeconds: 302 })],
    [
      'no headers of Slack',
      () => ({
        body: good,
        headers: { 'x-slack-signature': undefined, 'x-slack-request-timestamp': undefined },
      }),
    ],
    ['no signature', () => ({ body: good, headers: { 'x-slack-signature': undefined } })],
    ['no time', () => ({ body: good, headers: { 'x-slack-request-timestamp': undefined } })],
    ['an empty signature', () => ({ body: good, headers: { 'x-slack-signature': '' } })],
    [
      'another version',
      () => ({
        body: good,
        headers: {
          'x-slack-signature': signRequest(signingSecret, now(), good).replace('v0', 'v1'),
        },
      }),
    ],
    [
      'the signature twice',
      () => {
        const signature = signRequest(signingSecret, now(), good);
        return { body: good, headers: { 'x-slack-signature': [signature, signature] } };
      },
    ],
    [
      'a false signature before the right one',
      () => ({
        body: good,
        headers: { 'x-slack-signature': ['v0=0', signRequest(signingSecret, now(), good)] },
      }),
    ],
    [
      'the time twice',
      () => ({ body: good, headers: { 'x-slack-request-timestamp': [now(), now()] } }),
    ],
    [
      'a time with a fraction',
      () => ({ body: good, headers: { 'x-slack-request-timestamp': `${now()}.0` } }),
    ],
    [
      'a time that was not signed',
      () => ({ body: good, headers: { 'x-slack-request-timestamp': String(Number(now()) + 30) } }),
    ],
    ['one byte more', () => ({ body: `${good}&`, signed: good })],
    ['one byte less', () => ({ body: good.slice(0, -1), signed: good })],
    [
      'one byte changed',
      () => ({ body: good.replace('baton_approve', 'baton_approvf'), signed: good }),
    ],
    [
      'the same fields, encoded differently',
      () => ({ body: good.replaceAll('%7B', '%7b'), signed: good }),
    ],
    ['a signature of an empty body', () => ({ body: good, signed: '' })],
    [
      'gzip of what was signed',
      () => ({ body: gzipSync(good), signed: good, headers: { 'content-encoding': 'gzip' } }),
    ],
    ['UTF-16 of what was signed', () => ({ body: Buffer.from(good, 'utf16le'), signed: good })],
  ])('%s', async (_, request) => {
    const { status, body } = await sendExpectingNoChange(request());
    expect([status, JSON.parse(body)]).toEqual([401, unsigned]);
    expect([gateway.fakeSlack.replies, gateway.fakeSlack.views]).toEqual([[], []]);
  });
});

describe('a signed but unexpected request: 400', () => {
  test.each<[string, RawRequest, string]>([
    ['nothing', { body: '' }, 'body'],
    ['a body too large for a click', { body: `payload=${'x'.repeat(131_072)}` }, 'body'],
    ['gzip', { body: gzipSync(good), headers: { 'content-encoding': 'gzip' } }, 'body'],
    ['UTF-16', { body: Buffer.from(good, 'utf16le') }, 'body'],
    [
      'broken UTF-8',
      { body: Buffer.concat([Buffer.from('payload=%7B%7D'), Buffer.from([0xff])]) },
      'body',
    ],
    ['no payload', { body: 'token=x&team_id=T0BATON' }, 'body'],
    ['an empty payload', { body: 'payload=' }, 'body'],
    ['two payloads', { body: `${good}&${good}` }, 'body'],
    ['a payload by another name', { body: good.replace('payload=', 'payload[]=') }, 'body'],
    [
      'JSON for a body',
      { body: JSON.stringify(payload()), headers: { 'content-type': 'application/json' } },
      'body',
    ],
    ['half a payload', { body: good.slice(0, 200) }, 'body'],
    [
      'a check of the address',
      { body: JSON.stringify({ type: 'url_verification', token: 'x', challenge: 'c' }) },
      'body',
    ],
    ['a check of the certificate', { body: 'ssl_check=1&token=x' }, 'body'],
    [
      'a slash command',
      { body: 'command=%2Fbaton&text=approve+hub-1&user_id=U0ALEX&team_id=T0BATON' },
      'body',
    ],
    ['null', raw('null'), 'payload'],
    ['a list', raw('[]'), 'payload'],
    ['a thousand levels', raw(deep(1_000)), 'payload'],
    ['twenty thousand levels', raw(deep(20_000)), 'payload'],
    ['an event', raw(JSON.stringify({ type: 'event_callback', team: { id: team } })), 'type'],
    ['a shortcut', raw(JSON.stringify({ ...payload(), type: 'shortcut' })), 'type'],
    [
      'a dialog that was closed',
      raw(JSON.stringify({ ...makeSubmission({}), type: 'view_closed' })),
      'type',
    ],
    [
      'a click in a dialog',
      click({ more: { container: { type: 'view', view_id: 'V0' } } }),
      'container.type',
    ],
    ['a type of the prototype', raw('{"__proto__":{"type":"block_actions"}}'), 'type'],
    [
      'a click hidden in the prototype',
      raw(JSON.stringify(payload()).replace('"actions"', '"__proto__"')),
      'actions',
    ],
    [
      'two clicks in one payload',
      click({
        more: {
          actions: [
            { ...button, value: value('a') },
            { ...button, value: value('a') },
          ],
        },
      }),
      'actions',
    ],
    ['no press', click({ more: { actions: [] } }), 'actions'],
    ['another button', click({ action: 'baton_release' }), 'actions.0.action_id'],
    ['a button of the prototype', click({ action: 'constructor' }), 'actions.0.action_id'],
    [
      'a menu',
      click({ more: { actions: [{ ...button, type: 'static_select', value: value('a') }] } }),
      'actions.0.type',
    ],
    ['a value of another form', click({ value: '../approval#a' }), 'actions.0.value'],
    ['fewer digits of the plan', click({ value: value('a').slice(0, -1) }), 'actions.0.value'],
    [
      'a reply to another host',
      click({ more: { response_url: 'https://hooks.slack.com.evil.example/x' } }),
      'response_url',
    ],
    [
      'a reply to this machine',
      click({ more: { response_url: 'http://169.254.169.254/latest/meta-data' } }),
      'response_url',
    ],
    [
      'a reply URL with user info before the host',
      click({ more: { response_url: 'https://hooks.slack.com@evil.example/x' } }),
      'response_url',
    ],
    ['a team that is a list', click({ more: { team: { id: [team] } } }), 'team.id'],
    ['a user with a path', click({ user: 'U0ALEX/alex' }), 'user.id'],
    [
      'a foreign dialog',
      dialog({ view: { callback_id: 'other', private_metadata: '' } }),
      'view.callback_id',
    ],
    [
      'a dialog without metadata',
      dialog({ view: { private_metadata: '' } }),
      'view.private_metadata',
    ],
    [
      'a dialog without fields',
      dialog({ view: { ...metadata('b', 'e').view, state: { values: {} } } }),
      'view.state.values.statement',
    ],
  ])('%s', async (_, request, field) => {
    const { status, body } = await sendExpectingNoChange(request);
    expect([status, JSON.parse(body)]).toMatchObject([400, { code: 'InputInvalid', field }]);
    expect([gateway.fakeSlack.replies, gateway.fakeSlack.views]).toEqual([[], []]);
  });
});

const notApproverReply = (user: string): string => wording(user);

describe('a click that does not count: 200, with the reason for the user', () => {
  test.each<[string, RawRequest, string]>([
    ['a stranger', click({ user: 'U0EVE' }), notApproverReply('T0BATON/U0EVE')],
    [
      'another workspace',
      click({ more: { team: { id: 'T0EVIL' }, user: { id: 'U0ALEX', team_id: 'T0EVIL' } } }),
      notApproverReply('T0EVIL/U0ALEX'),
    ],
    [
      'a guest',
      click({ more: { user: { id: 'U0ALEX', team_id: 'T0EVIL' } } }),
      notApproverReply('T0BATON/U0ALEX'),
    ],
    ['the requester', click({ user: 'U0ROBIN' }), wording('baton status hub-1')],
    ['one person in two identities', click({ value: value('1') }), wording('baton status hub-5')],
    ['another plan', click({ value: value('a', '0') }), wording('0'.repeat(64), 'f'.repeat(12))],
    ['an unknown approval', click({ value: value('9') }), wording('baton status')],
    ['an expired request', click({ value: value('c') }), wording('baton status hub-3')],
    ['an approved request', click({ value: value('d') }), wording('baton status hub-4')],
    [
      'a denial of an approved request',
      click({ value: value('d'), action: 'baton_deny' }),
      wording('baton status hub-4'),
    ],
    ['Approve on an attestation', click({ value: value('b', 'e') }), wording('baton status hub-2')],
    ['Attest on an approval', click({ action: 'baton_attest' }), wording('baton status hub-1')],
    [
      'Attest by a stranger',
      click({ action: 'baton_attest', value: value('b', 'e'), user: 'U0EVE' }),
      notApproverReply('T0BATON/U0EVE'),
    ],
    [
      'Attest by the requester',
      click({ action: 'baton_attest', value: value('b', 'e'), user: 'U0ROBIN' }),
      wording('baton status hub-2'),
    ],
    [
      'Attest too late',
      click({ action: 'baton_attest', value: value('2') }),
      wording('baton status hub-6'),
    ],
  ])('%s', async (_, request, reply) => {
    expect(await sendExpectingNoChange(request)).toEqual({ status: 200, body: '' });
    expect(gateway.fakeSlack.replies).toEqual([reply]);
    expect(gateway.fakeSlack.views).toEqual([]);
  });
  test('Attest by an approver opens a dialog, and changes nothing', async () => {
    expect(
      await sendExpectingNoChange(click({ action: 'baton_attest', value: value('b', 'e') })),
    ).toEqual({
      status: 200,
      body: '',
    });
    expect([gateway.fakeSlack.views.length, gateway.fakeSlack.replies]).toEqual([1, []]);
  });
});

describe('a dialog that does not count: 200, with the reason in the dialog', () => {
  const name = { validator: wording('amber', amber) };
  const example = {
    statement: wording(),
  };
  test.each<[string, RawRequest, Record<string, string>]>([
    ['another node', dialog({ node: 'birch' }), name],
    ['the node’s name in homoglyphs', dialog({ node: 'аmber' }), name],
    ['the validator', dialog({ node: 'hub-2' }), name],
    ['no node', dialog({ node: null }), name],
    [
      'a statement that is too short',
      dialog({ statement: 'Off.' }),
      {
        statement: wording(),
      },
    ],
    ['a statement of spaces', dialog({ statement: ' '.repeat(500) }), example],
    ['the example as the statement', dialog({ statement: '“What you did…”' }), example],
    [
      'a statement that is too long',
      dialog({ statement: 'x'.repeat(1_001) }),
      { statement: wording() },
    ],
  ])('%s', async (_, request, errors) => {
    const { status, body } = await sendExpectingNoChange(request);
    expect([status, JSON.parse(body)]).toEqual([200, { response_action: 'errors', errors }]);
  });
  test.each<[string, RawRequest, string]>([
    ['a stranger', dialog({ user: 'U0EVE' }), notApproverReply('T0BATON/U0EVE')],
    [
      'another workspace',
      dialog({ more: { team: { id: 'T0EVIL' } } }),
      notApproverReply('T0EVIL/U0ALEX'),
    ],
    [
      'a guest',
      dialog({ more: { user: { id: 'U0ALEX', team_id: 'T0EVIL' } } }),
      notApproverReply('T0BATON/U0ALEX'),
    ],
    ['the requester', dialog({ user: 'U0ROBIN' }), wording('baton status hub-2')],
    ['another approval', dialog(metadata('a', 'e')), wording('hub-1', 'baton status hub-1')],
    ['an unknown approval', dialog(metadata('9', 'e')), wording('baton status')],
    ['another plan', dialog(metadata('b', 'f')), wording('f'.repeat(64))],
    ['an expired request', dialog(metadata('2', 'f')), wording('baton status hub-6')],
  ])('%s', async (_, request, reason) => {
    const { status, body } = await sendExpectingNoChange(request);
    expect([status, JSON.parse(body)]).toMatchObject([
      200,
      {
        response_action: 'update',
        view: {
          type: 'modal',
          title: { text: wording() },
          blocks: [{ text: { text: reason } }],
        },
      },
    ]);
  });
});

describe('a decision is counted once', () => {
  test('when a click is replayed within five minutes, or retried by Slack', async () => {
    const once = { ...click({ value: value('3') }), atSeconds: -200 };
    expect(await gateway.send(once)).toEqual({ status: 200, body: '' });
    const { decisions } = (await gateway.approvals.read('3'.repeat(32))) ?? {};
    expect(decisions?.map(({ by, answer }) => [by, answer])).toEqual([
      ['slack/T0BATON/U0ALEX/alex', 'approve'],
    ]);
    for (const again of [
      once,
      { ...once, headers: { 'x-slack-retry-num': '1', 'x-slack-retry-reason': 'http_timeout' } },
    ]) {
      expect(await sendExpectingNoChange(again)).toEqual({ status: 200, body: '' });
    }
    expect(gateway.fakeSlack.replies).toEqual([]);
  });
  test('on a concurrent double click', async () => {
    const twice = click({ value: value('5') });
    const response = await Promise.all([gateway.send(twice), gateway.send(twice)]);
    expect(response.map(({ status }) => status)).toEqual([200, 200]);
    const record = await gateway.approvals.read('5'.repeat(32));
    expect([record?.state, record?.decisions.length]).toEqual(['approved', 1]);
    expect(
      new Set(
        gateway.world.sentDecisions
          .filter(({ token }) => token === 'task-token-hub-9')
          .map((decision) => JSON.stringify(decision)),
      ).size,
    ).toBe(1);
  });
  test('when a dialog is submitted twice, and a different statement is then refused', async () => {
    gateway.world.enrol(makeConfig({ id: 'hub-8' }));
    const sent = dialog(metadata('4', 'f'));
    expect(JSON.parse((await gateway.send(sent)).body)).toEqual({ response_action: 'clear' });
    expect(JSON.parse((await sendExpectingNoChange(sent)).body)).toEqual({
      response_action: 'clear',
    });
    const other = dialog({ statement: 'I did something else.', ...metadata('4', 'f') });
    expect(JSON.parse((await sendExpectingNoChange(other)).body)).toMatchObject({
      response_action: 'update',
      view: { blocks: [{ text: { text: wording('alex', 'baton status hub-8') } }] },
    });
    expect(
      (await gateway.approvals.read('4'.repeat(32)))?.decisions.map(({ statement }) => statement),
    ).toEqual(['amber: I pulled the plug of rack 7.']);
  });
});
