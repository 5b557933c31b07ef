import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { BatonError } from '../../core/errors.ts';
import { provePoweredOff } from '../../core/safety/power-proof.ts';
import { epochMs, monotonicMs, type Clock } from '../../core/safety/time.ts';
import { MemoryTable } from '../../test/support/memory-table.ts';
import { signWebhook } from '../alerts/webhook.ts';
import { cedar, fencing, makeReport, noProof, t, v } from '../../test/support/core.ts';
import { PowerHook, secretOne, secretTwo } from '../../test/support/power/power-hook.ts';
import { PowerSightings } from '../aws/stores/power-sightings.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { parseResponse, WebhookSwitch } from './webhook.ts';

/**
 * The real client against a real TLS server, which can also lie, replay responses, or be an
 * impostor.
 */

let hook: PowerHook;
let nowMs = 0;
let count = 0;
let secrets = [secretOne];
let broken: Error | undefined;
const clock: Clock = {
  epochMs: () => epochMs(1_764_302_400_999),
  monotonicMs: () => monotonicMs(nowMs),
  sleep: async () => undefined,
  timeout: () => new AbortController().signal,
};
const never = new AbortController().signal;
let sightings = new PowerSightings(new MemoryTable().connect());
const unknownState = (reason: string) => ({ kind: 'unknown', reason });
const unsigned = wording();

beforeEach(async () => {
  sightings = new PowerSightings(new MemoryTable().connect());
  [nowMs, count, secrets, broken] = [0, 0, [secretOne], undefined];
  hook = new PowerHook();
  await hook.start();
});
afterEach(async () => {
  await hook.close();
});

const client = (): WebhookSwitch =>
  new WebhookSwitch({
    clock,
    sightings,
    loopback: true,
    randomHex: (bytes) => {
      count += 1;
      return count.toString(16).padStart(bytes * 2, '0');
    },
    secret: async () => {
      if (broken) throw broken;
      return { secrets };
    },
  });
const powerRequest = () => ({ validator: v, node: cedar, term: t(2), power: hook.power() });
const lease = fencing({ holder: cedar });
const pass = async (webhook = client(), report = makeReport({ node: cedar, floor: 2 })) => {
  const ordered = await webhook.off(powerRequest(), never);
  return provePoweredOff(lease, {
    request: powerRequest(),
    ordered,
    reading: await webhook.state(powerRequest(), never),
    atMs: 5,
    report,
  });
};

describe('a fence', () => {
  test('sends no order that it could not announce', async () => {
    const announce = () => Promise.reject(new Error('no table'));
    await expect(client().off(powerRequest(), never, undefined, announce)).rejects.toThrow();
    expect(await client().follow(powerRequest(), never)).toBe('on');
    await client().off(powerRequest(), never);
    expect(await client().follow(powerRequest(), never)).toBe('off');
  });

  test('is proof when a signed response to a separate state request says off', async () => {
    expect(await pass()).toEqual({
      outcome: 'proof',
      evidence: {
        kind: 'powered-off',
        node: cedar,
        term: 2,
        by: `webhook ${new URL(hook.power().url).host}`,
        atMs: 5,
        how: wording(new URL(hook.power().url).host),
      },
    });
    expect(hook.received.map(({ type }) => type)).toEqual([
      'fence.state',
      'fence.off',
      'fence.state',
    ]);
    expect(new Set(hook.received.map(({ nonce }) => nonce)).size).toBe(3);
    expect(hook.received[2]).toEqual({
      type: 'fence.state',
      validator: 'hub-1',
      node: cedar,
      term: 2,
      nonce: '0'.repeat(31) + '3',
      at: '2025-11-28T04:00:00.999Z',
    });
  });
  test('off in the response to the order is no proof while the state is on', async () => {
    hook.change = (response, { type }) => ({
      ...response,
      state: type === 'fence.off' ? 'off' : 'on',
    });
    expect(await pass()).toEqual(noProof(wording()));
  });
  test.each(['on', 'unknown'])(
    '%s is no proof, and the order is repeated only after a pause',
    async (state) => {
      hook.afterOrder = state;
      const webhook = client();
      for (nowMs = 0; nowMs < 20_000; nowMs += 2_500) {
        expect(await pass(webhook)).toEqual(noProof(wording(state)));
      }
      expect(hook.received.filter(({ type }) => type === 'fence.off')).toHaveLength(2);
    },
  );
  test('a machine reported off before the order counts as off only if its guard is silent', async () => {
    hook.state = 'off';
    expect(await pass()).toEqual(noProof(wording()));
    expect((await pass(client(), makeReport({ node: cedar, floor: 1 }))).outcome).toBe('proof');
  });
  test('a machine that was on at the order counts as off once it is reported off', async () => {
    const webhook = client();
    expect((await pass(webhook)).outcome).toBe('proof');
    nowMs = 6_000;
    expect((await pass(webhook)).outcome).toBe('proof');
  });
  test('no order is sent until the receiver reports a state', async () => {
    hook.send = ({ type }) => (type === 'fence.state' ? { status: 500 } : {});
    await expect(pass()).rejects.toThrow(wording('PowerFailed'));
    expect(hook.received.map(({ type }) => type)).toEqual(['fence.state']);
  });
  test('an order throws if the response is about another node', async () => {
    hook.change = (response) => ({ ...response, node: 'i-0a11ce0000000001' });
    await expect(pass()).rejects.toThrow(expect.objectContaining({ code: 'PowerFailed' }) as Error);
  });
});

describe('the state is unknown', () => {
  const offWith = async (
    change: (typeof hook)['change'],
    send: (typeof hook)['send'] = () => ({}),
  ) => {
    hook.state = 'off';
    [hook.change, hook.send] = [change, send];
    const reported = await client().state(powerRequest(), never);
    return provePoweredOff(lease, {
      request: powerRequest(),
      ordered: true,
      reading: reported,
      atMs: 5,
    });
  };
  test.each([
    ['of another node', { node: 'i-0a11ce0000000001' }],
    ['of another validator', { validator: 'hub-2' }],
    ['of another term', { term: 1 }],
    ['of another question', { nonce: 'f'.repeat(32) }],
    ['with an unknown state', { state: 'OFF' }],
    ['that is an echoed request', { type: 'fence.state' }],
    ['with more than it should have', { more: 1 }],
  ])('for a response %s', async (_, change) => {
    expect(await offWith((response) => ({ ...response, ...change }))).toMatchObject({
      outcome: 'none',
    });
  });
  test.each([
    ['signed with another secret', { secret: secretTwo }, unsigned],
    ['signed under the name of the question', { id: `msg_${'0'.repeat(31)}1` }, unsigned],
    ['without a signature', { headers: { 'webhook-signature': '' } }, unsigned],
    ['with a signature of another text', { headers: { 'webhook-timestamp': '1' } }, unsigned],
    ['with status 202', { status: 202 }, wording(202)],
    ['with status 500', { status: 500 }, wording(500)],
    ['with a redirect', { status: 307, headers: { location: '/other' } }, wording(307)],
    ['that is not JSON', { text: 'off' }, wording()],
    ['without end', { text: ' '.repeat(5_000) }, wording()],
  ])('for a response %s', async (_, sent, reason) => {
    expect(
      await offWith(
        (response) => response,
        () => sent,
      ),
    ).toEqual(noProof(reason));
  });
  test('for a replayed response', async () => {
    hook.state = 'off';
    await client().state(powerRequest(), never);
    const first = hook.received[0];
    hook.change = (response) => ({ ...response, nonce: first?.nonce });
    const reported = await client().state(powerRequest(), never);
    expect(
      provePoweredOff(lease, {
        request: powerRequest(),
        ordered: true,
        reading: reported,
        atMs: 5,
      }),
    ).toMatchObject({
      outcome: 'none',
    });
  });
  test('for a refused request, and for a missing secret', async () => {
    secrets = [secretTwo];
    expect(await client().state(powerRequest(), never)).toEqual(unknownState(wording('401')));
    broken = new BatonError('ConfigInvalid', '/baton/power/amber is not there', { fix: 'Put it.' });
    expect(await client().state(powerRequest(), never)).toEqual(
      unknownState(wording('/baton/power/amber')),
    );
  });
  test('if nothing is listening', async () => {
    await hook.close();
    expect(await client().state(powerRequest(), never)).toEqual(
      unknownState(wording('ECONNREFUSED')),
    );
    await hook.start();
  });
});

describe('secrets', () => {
  test('both are used during a rotation', async () => {
    secrets = [secretTwo, secretOne];
    expect((await pass()).outcome).toBe('proof');
  });
  test('a response is valid only under the id of its own request', () => {
    const body = JSON.stringify({
      type: 'fence.answer',
      validator: 'hub-1',
      node: cedar,
      term: 2,
      nonce: 'n',
      state: 'off',
    });
    const headers = { 'webhook-id': 'msg_1.answer', 'webhook-timestamp': '7' };
    const signed = signWebhook(secretOne, { id: 'msg_1.answer', seconds: 7, body });
    const reply = {
      status: 200,
      headers: { ...headers, 'webhook-signature': `v1,AAAA ${signed}` },
      body,
    };
    expect(parseResponse(reply, { secrets: [secretOne], id: 'msg_1' }).state).toBe('off');
    expect(() => parseResponse(reply, { secrets: [secretOne], id: 'msg_2' })).toThrow(wording());
    expect(() => parseResponse(reply, { secrets: [secretTwo], id: 'msg_1' })).toThrow(wording());
  });
});

describe('the fence test', () => {
  const tested = () => client().test(powerRequest(), never);
  test('queries the state and whether the power can be cut, without cutting it', async () => {
    expect(await tested()).toEqual({
      works: true,
      code: 'works',
      how: wording(),
    });
    expect(hook.received.map(({ type }) => type)).toEqual(['fence.test']);
    expect(hook.state).toBe('on');
  });
  test('fails if the receiver cannot cut the power or does not know the state', async () => {
    hook.able = false;
    expect(await tested()).toEqual({
      works: false,
      code: 'PowerUnusable',
      how: wording(),
    });
    [hook.able, hook.state] = [true, 'unknown'];
    expect(await tested()).toEqual({
      works: false,
      code: 'PowerUnusable',
      how: wording(),
    });
    hook.change = ({ able: _, ...response }) => ({ ...response, state: 'on' });
    expect((await tested()).works).toBe(false);
  });
  test('reports each error with its code, and without a secret', async () => {
    hook.change = (response) => ({ ...response, node: 'i-0a11ce0000000001' });
    expect((await tested()).code).toBe('PowerOtherMachine');
    hook.send = () => ({ secret: secretTwo });
    const refused = await tested();
    expect(refused.code).toBe('PowerNotAllowed');
    expect(JSON.stringify(refused)).not.toContain('whsec_');
    hook.send = () => ({ status: 503 });
    expect((await tested()).code).toBe('PowerUnreachable');
    broken = new BatonError('ConfigInvalid', 'is not there', { fix: 'Put it.' });
    expect((await tested()).code).toBe('PowerSecretMissing');
  });
});

describe('powering on', () => {
  test('sends fence.on once, for a machine that is off', async () => {
    hook.state = 'off';
    expect(await client().on(powerRequest(), never)).toBe('started');
    expect(await client().on(powerRequest(), never)).toBe('running');
    expect(hook.received.map(({ type }) => type)).toEqual([
      'fence.state',
      'fence.on',
      'fence.state',
    ]);
  });
  test('names the request that an older receiver lacks', async () => {
    hook.state = 'off';
    hook.send = ({ type }) => (type === 'fence.on' ? { status: 400 } : {});
    await expect(client().on(powerRequest(), never)).rejects.toMatchObject({
      code: 'PowerFailed',
      fix: expect.stringContaining('fence.on') as string,
    });
  });
  test.each(['on', 'off'])('knows whether the cut found the machine %s', async (state) => {
    hook.state = state;
    await client().off(powerRequest(), never);
    expect(await client().wasOn(powerRequest(), never)).toBe(state === 'on');
  });
});

test.each([
  ['on', 'proof'],
  ['unknown', 'none'],
  ['off', 'none'],
])('%s and then off, while the guard still reports, gives: %s', async (state, outcome) => {
  const shared: boolean[] = [];
  hook.state = state;
  await client().off(powerRequest(), never, (wasOn) => shared.push(wasOn));
  hook.state = 'off';
  expect(await pass()).toMatchObject({ outcome });
  expect(shared).toEqual([state === 'on']);
});
