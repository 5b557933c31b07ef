import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  toFormBody,
  makeClickPayload,
  signRequest,
  signingSecret,
  makeSubmission,
} from '../../test/support/alerts/slack.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { BatonError } from '../errors.ts';
import {
  encodeButtonValue,
  isFromSlack,
  encodeDialogMetadata,
  parseSlackRequest,
  computeSlackSignature,
  validateForm,
} from './request.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);
const nowMs = 1_700_000_000_000;
const otherSecret = 'another-signing-secret';
const body = bytes('payload=%7B%7D');
const at = (offsetMs: number, options: { secret?: string; body?: Uint8Array } = {}) => {
  const timestamp = String((nowMs + offsetMs) / 1_000);
  return {
    timestamp,
    signature: signRequest(options.secret ?? signingSecret, timestamp, options.body ?? body),
    body,
  };
};
const verify = (
  request: Parameters<typeof isFromSlack>[0],
  secrets: readonly string[] = [signingSecret],
): boolean => isFromSlack(request, { secrets, nowMs });

describe('a signature', () => {
  test("matches the example in Slack's documentation", () => {
    const example =
      'token=xyzz0WbapA4vBCDEFasx0q6G&team_id=T1DC2JH3J&team_domain=testteamnow&channel_id=G8PSS9T3V&channel_name=foobar&user_id=U2CERLKJA' +
      '&user_name=roadrunner&command=%2Fwebhook-collect&text=&response_url=https%3A%2F%2Fhooks.slack.com%2Fcommands%2FT1DC2JH3J%2F397700885554' +
      '%2F96rGlfmibIGlgcZRskXaIFfN&trigger_id=398738663015.47445629121.803a0bc887a14d10d2c447fce8b6703c';
    const signature = 'v0=a2114d57b48eac39b9ad189dd8316235a7b4a8d21a10bd27519666489c69b503';
    expect(computeSlackSignature(signingSecret, '1531420618', bytes(example))).toBe(signature);
    const request = { timestamp: '1531420618', signature, body: bytes(example) };
    expect(isFromSlack(request, { secrets: [signingSecret], nowMs: 1_531_420_618_000 })).toBe(true);
  });
  test('covers the raw bytes, whatever they encode', async () => {
    await fc.assert(
      fc.property(
        fc.uint8Array(),
        fc.string(),
        fc.nat(4_000_000_000),
        (payload, secret, seconds) => {
          const timestamp = String(seconds);
          const request = {
            timestamp,
            signature: signRequest(secret, timestamp, payload),
            body: payload,
          };
          expect(isFromSlack(request, { secrets: [secret], nowMs: seconds * 1_000 })).toBe(true);
          const longer = { ...request, body: Uint8Array.from([...payload, 0]) };
          expect(isFromSlack(longer, { secrets: [secret], nowMs: seconds * 1_000 })).toBe(false);
        },
      ),
    );
  });
  test.each<[string, number, boolean]>([
    ['now', 0, true],
    ['five minutes old', -300_000, true],
    ['of five minutes from now', 300_000, true],
    ['older', -301_000, false],
    ['from further ahead', 301_000, false],
  ])('%s', (_, offsetMs, good) => {
    expect(verify(at(offsetMs))).toBe(good);
  });
  test('may come from either of two secrets, and never verifies without a secret', () => {
    expect(verify(at(0), [otherSecret, signingSecret])).toBe(true);
    expect(verify(at(0, { secret: otherSecret }), [signingSecret, otherSecret])).toBe(true);
    expect(verify(at(0, { secret: otherSecret }))).toBe(false);
    expect(verify(at(0), [])).toBe(false);
  });
  test.each<[string, Partial<ReturnType<typeof at>>]>([
    ['an empty one', { signature: '' }],
    ['one without its version', { signature: at(0).signature.slice(3) }],
    ['one of another version', { signature: at(0).signature.replace('v0', 'v1') }],
    ['one in capitals', { signature: at(0).signature.toUpperCase() }],
    ['a longer one', { signature: `${at(0).signature}0` }],
    ['two', { signature: `${at(0).signature},${at(0).signature}` }],
    ['letters that are longer as bytes', { signature: at(0).signature.replace(/.$/, 'é') }],
    ['another body', { body: bytes('payload=%7B%7D ') }],
    ['another time', { timestamp: String(nowMs / 1_000 + 1) }],
  ])('refuses %s', (_, change) => {
    expect(verify({ ...at(0), ...change })).toBe(false);
  });
  test.each([
    '',
    ' 1700000000',
    '1700000000 ',
    '1700000000\n',
    '1.7e9',
    '0x6553f100',
    '-1700000000',
    '1700000000.0',
    'NaN',
    '1'.repeat(13),
    'x1700000000',
  ])('refuses the timestamp %j, even with a valid signature', (timestamp) => {
    expect(
      verify({ timestamp, signature: signRequest(signingSecret, timestamp, body), body }),
    ).toBe(false);
  });
});

const parseClick = (options: Readonly<Record<string, unknown>>) =>
  parseSlackRequest(bytes(toFormBody(makeClickPayload(options))));
const [action] = makeClickPayload()['actions'] as [Record<string, unknown>];
const catchFailure = (work: () => unknown): unknown => {
  try {
    return work();
  } catch (error) {
    return error instanceof BatonError
      ? {
          code: error.code,
          field: error.field,
          message: error.message,
          fix: error.fix,
          cause: error.cause,
        }
      : error;
  }
};

describe('a button press', () => {
  const click = {
    kind: 'click',
    team: 'T0BATON',
    user: 'U0ALEX',
    guest: false,
    action: 'approve',
    approvalId: 'a'.repeat(32),
    plan: 'f'.repeat(64),
    message: { channel: 'C0BATON', ts: '1700000000.000100' },
    trigger: '1.2.3',
    responseUrl: 'https://hooks.slack.com/actions/T0BATON/1/abc',
  };
  test('is parsed', () => {
    expect(parseClick({})).toEqual(click);
    expect(parseClick({ actions: [{ ...action, action_id: 'baton_deny' }] })).toEqual({
      ...click,
      action: 'deny',
    });
    expect(parseClick({ actions: [{ ...action, action_id: 'baton_attest' }] })).toEqual({
      ...click,
      action: 'attest',
    });
  });
  test("without a user's workspace belongs to this workspace", () => {
    expect(parseClick({ user: { id: 'W0ALEX' } })).toEqual({ ...click, user: 'W0ALEX' });
  });
  test("from another workspace is a guest's", () => {
    expect(parseClick({ user: { id: 'U0ALEX', team_id: 'T0OTHER' } })).toEqual({
      ...click,
      guest: true,
    });
  });
  test('has exactly an approval id and a plan hash as its value', () => {
    const record = { id: '0'.repeat(32), planHash: '1'.repeat(64), token: 'secret' };
    expect(encodeButtonValue(record)).toBe(`${'0'.repeat(32)}.${'1'.repeat(64)}`);
  });
  test.each<[string, Record<string, unknown>, string]>([
    ['another kind', { type: 'view_closed' }, 'type'],
    ['a dialog of none', { type: 'view_submission' }, 'view'],
    ['no trigger', { trigger_id: undefined }, 'trigger_id'],
    ['a trigger with more before it', { trigger_id: ' 1.2.3' }, 'trigger_id'],
    ['a trigger with more after it', { trigger_id: '1.2.3 ' }, 'trigger_id'],
    ['an overlong trigger', { trigger_id: '1'.repeat(201) }, 'trigger_id'],
    ['no team', { team: undefined }, 'team'],
    ['a team of another form', { team: { id: 'E0BATON' } }, 'team.id'],
    ['a team with more before it', { team: { id: 'xT0BATON' } }, 'team.id'],
    ['a team with more after it', { team: { id: 'T0BATON/U0' } }, 'team.id'],
    ['a user of another form', { user: { id: 'B0ALEX' } }, 'user.id'],
    ['a user with more before it', { user: { id: 'xU0ALEX' } }, 'user.id'],
    ['a user with more after it', { user: { id: 'U0ALEX/robin' } }, 'user.id'],
    ['a home of another form', { user: { id: 'U0ALEX', team_id: 1 } }, 'user.team_id'],
    ['no message', { container: { type: 'view' } }, 'container.type'],
    [
      'a channel with more before it',
      { container: { type: 'message', channel_id: 'xC0BATON', message_ts: '1.1' } },
      'container.channel_id',
    ],
    [
      'a channel with more after it',
      { container: { type: 'message', channel_id: 'C0BATON ', message_ts: '1.1' } },
      'container.channel_id',
    ],
    [
      'a message with more before it',
      { container: { type: 'message', channel_id: 'C0BATON', message_ts: 'x1.1' } },
      'container.message_ts',
    ],
    [
      'a message with more after it',
      { container: { type: 'message', channel_id: 'C0BATON', message_ts: '1.1x' } },
      'container.message_ts',
    ],
    ['no press', { actions: [] }, 'actions'],
    ['two presses', { actions: [action, action] }, 'actions'],
    [
      'another button',
      { actions: [{ ...action, action_id: 'baton_release' }] },
      'actions.0.action_id',
    ],
    ['no button', { actions: [{ ...action, type: 'static_select' }] }, 'actions.0.type'],
    ['no value', { actions: [{ ...action, value: undefined }] }, 'actions.0.value'],
    [
      'fewer digits of the plan',
      { actions: [{ ...action, value: `${'a'.repeat(32)}.${'f'.repeat(63)}` }] },
      'actions.0.value',
    ],
    [
      'more before its value',
      { actions: [{ ...action, value: `0${String(action['value'])}` }] },
      'actions.0.value',
    ],
    [
      'more after its value',
      { actions: [{ ...action, value: `${String(action['value'])}0` }] },
      'actions.0.value',
    ],
    [
      'another separator',
      { actions: [{ ...action, value: String(action['value']).replace('.', 'x') }] },
      'actions.0.value',
    ],
    ['a reply by plain HTTP', { response_url: 'http://hooks.slack.com/a' }, 'response_url'],
    [
      'a reply to another host',
      { response_url: 'https://hooks.slack.com.example.com/a' },
      'response_url',
    ],
    ['a reply to a host below', { response_url: 'https://evil.hooks.slack.com/a' }, 'response_url'],
    [
      'a reply to a host that looks like it',
      { response_url: 'https://hooksxslack.com/a' },
      'response_url',
    ],
    ['a reply by another scheme', { response_url: 'xhttps://hooks.slack.com/a' }, 'response_url'],
    [
      'a reply by a scheme that begins like it',
      { response_url: 'httpsx://hooks.slack.com/a' },
      'response_url',
    ],
    [
      'an overlong reply URL',
      { response_url: `https://hooks.slack.com/${'a'.repeat(480)}` },
      'response_url',
    ],
  ])('with %s is refused', (_, change, field) => {
    expect(catchFailure(() => parseClick(change))).toMatchObject({
      code: 'InputInvalid',
      field,
      message: expect.stringMatching(/^payload: /) as string,
    });
  });
  const broken = {
    code: 'InputInvalid',
    field: 'body',
    fix: wording(),
  };
  test.each<[string, Uint8Array]>([
    ['nothing', bytes('')],
    ['another field', bytes('ssl_check=1')],
    ['two payloads', bytes(`${toFormBody(makeClickPayload())}&${toFormBody(makeClickPayload())}`)],
    ['JSON without a form', bytes(JSON.stringify(makeClickPayload()))],
  ])('that is %s is refused', (_, payload) => {
    expect(catchFailure(() => parseSlackRequest(payload))).toEqual({
      ...broken,
      message: wording(),
      cause: undefined,
    });
  });
  test('that is a partial payload or not text is refused, with the cause attached', () => {
    expect(catchFailure(() => parseSlackRequest(bytes('payload=%7B')))).toEqual({
      ...broken,
      message: wording(),
      cause: expect.any(SyntaxError) as Error,
    });
    const noText = Uint8Array.from([...bytes('payload='), 0xff]);
    expect(catchFailure(() => parseSlackRequest(noText))).toEqual({
      ...broken,
      message: wording(),
      cause: expect.any(TypeError) as Error,
    });
  });
});

const parseSubmission = (options: Parameters<typeof makeSubmission>[0]) =>
  parseSlackRequest(bytes(toFormBody(makeSubmission(options))));

describe('a dialog submission', () => {
  const form = {
    kind: 'form',
    team: 'T0BATON',
    user: 'U0ALEX',
    guest: false,
    approvalId: 'a'.repeat(32),
    plan: 'f'.repeat(64),
    message: { channel: 'C0BATON', ts: '1700000000.000100' },
    statement: 'I pulled the plug of rack 7.',
    node: 'amber',
  };
  test('is parsed, with the message that it was opened from', () => {
    expect(parseSubmission({})).toEqual(form);
    const click = {
      approvalId: '0'.repeat(32),
      plan: '1'.repeat(64),
      message: { channel: 'G0X', ts: '123456789012.123456789' },
    };
    expect(encodeDialogMetadata(click)).toBe(
      `${'0'.repeat(32)}.${'1'.repeat(64)} G0X 123456789012.123456789`,
    );
    expect(parseSubmission({ view: { private_metadata: encodeDialogMetadata(click) } })).toEqual({
      ...form,
      ...click,
    });
  });
  test("from another workspace is a guest's", () => {
    expect(parseSubmission({ more: { user: { id: 'U0ALEX', team_id: 'T0OTHER' } } })).toEqual({
      ...form,
      guest: true,
    });
  });
  test('is trimmed, and its invalid characters are replaced', () => {
    expect(parseSubmission({ statement: ' \n Plug\npulled. \t', node: ' amber ' })).toEqual({
      ...form,
      statement: 'Plug\npulled.',
    });
    expect(parseSubmission({ statement: 'a\ud800b' })).toEqual({ ...form, statement: 'a\ufffdb' });
    expect(parseSubmission({ statement: null, node: null })).toEqual({
      ...form,
      statement: '',
      node: '',
    });
    expect(parseSubmission({ statement: 'x'.repeat(3_000) })).toEqual({
      ...form,
      statement: 'x'.repeat(3_000),
    });
  });
  const metadata = String(
    (makeSubmission({})['view'] as Record<string, unknown>)['private_metadata'],
  );
  const values = { statement: { statement: { type: 'plain_text_input', value: 'x' } } };
  const expectRefused = (change: Parameters<typeof makeSubmission>[0], field: string): void => {
    expect(catchFailure(() => parseSubmission(change))).toMatchObject({
      code: 'InputInvalid',
      field,
      message: expect.stringMatching(/^payload: /) as string,
    });
  };
  test.each<[string, Parameters<typeof makeSubmission>[0], string]>([
    ['no team', { more: { team: undefined } }, 'team'],
    ['a user of another form', { more: { user: { id: 'B0ALEX' } } }, 'user.id'],
    ['another dialog', { view: { callback_id: 'baton_approve' } }, 'view.callback_id'],
    ['no dialog', { view: { type: 'home' } }, 'view.type'],
    ['no fields', { view: { state: { values: {} } } }, 'view.state.values.statement'],
    ['one field', { view: { state: { values } } }, 'view.state.values.validator'],
    [
      'more text than Slack allows',
      { statement: 'x'.repeat(3_001) },
      'view.state.values.statement.statement.value',
    ],
  ])('with %s is refused', (_, change, field) => {
    expectRefused(change, field);
  });
  test.each([
    ['no metadata', ''],
    ['more before the metadata', `0${metadata}`],
    ['more after the metadata', `${metadata}x`],
    ['another separator', metadata.replace('.', 'x')],
    ['another channel', metadata.replace('C0BATON', 'X0BATON')],
    ['no channel', metadata.replace('C0BATON', 'C0')],
    ['an overlong channel', metadata.replace('C0BATON', `C${'0'.repeat(21)}`)],
    ['an overlong message timestamp', `${metadata}0000`],
    ['a message of long ago or far ahead', metadata.replace(' 17', ' 10017')],
    ['a message that is not a timestamp', metadata.replace('0.0', '0x0')],
    ['a message without parts', metadata.replace('.000100', '.')],
  ])('with %s is refused', (_, changed) => {
    expectRefused({ view: { private_metadata: changed } }, 'view.private_metadata');
  });
  test('with a list in place of a field is refused', () => {
    const list = {
      statement: { statement: { type: 'static_select', value: 'x' } },
      validator: values.statement,
    };
    expect(
      catchFailure(() => parseSubmission({ view: { state: { values: list } } })),
    ).toMatchObject({
      field: 'view.state.values.statement.statement.type',
    });
  });
});

describe('validateForm', () => {
  const node = ['amber', 'i-0a11ce0000000001'];
  const wrong = (options: { statement?: string; node?: string }) =>
    validateForm(
      { ...(parseSubmission({}) as Parameters<typeof validateForm>[0]), node: 'amber', ...options },
      node,
    );
  const name = {
    validator: wording('amber, i-0a11ce0000000001'),
  };
  test.each<[{ statement?: string; node?: string }, Record<string, string>]>([
    [{}, {}],
    [{ statement: 'Plug pulled.' }, {}],
    [{ node: 'Amber' }, {}],
    [{ node: 'i-0a11ce0000000001' }, {}],
    [{ statement: 'x'.repeat(993) }, {}],
    [{ statement: 'x'.repeat(994) }, { statement: wording('1000') }],
    [
      { statement: 'off' },
      {
        statement: wording('10'),
      },
    ],
    [
      { statement: 'what you did' },
      {
        statement: wording(),
      },
    ],
    [{ node: 'birch' }, name],
    [{ node: 'hub-1' }, name],
    [{ node: '' }, name],
    [{ statement: 'Off.', node: 'birch' }, name],
  ])('%#', (options, expected) => {
    expect(wrong(options)).toEqual(expected);
  });
});
