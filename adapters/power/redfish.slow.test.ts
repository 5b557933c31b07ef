import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { RedfishPower } from '../../core/config/power.ts';
import { BatonError } from '../../core/errors.ts';
import { provePoweredOff } from '../../core/safety/power-proof.ts';
import { epochMs, steadyMs, type Clock } from '../../core/safety/time.ts';
import { Bmc, chassisPath, uuid } from '../../test/support/bmc.ts';
import { selfSigned } from '../../test/support/certificate.ts';
import { cedar, fencing, reportOf, t, v } from '../../test/support/core.ts';
import { SeenOn } from '../../test/support/sightings.ts';
import { Redfish } from './redfish.ts';
import { redfishSecret, type RedfishSecret } from './redfish-session.ts';

/** The real client against a real TLS server that speaks Redfish, also when it turns hostile. */

const [system, sessions] = [
  '/redfish/v1/Systems/437XR1138R2',
  '/redfish/v1/SessionService/Sessions',
];
const [look, order] = [`GET ${system}`, `POST ${system}/Actions/ComputerSystem.Reset`];
let bmc: Bmc;
let nowMs = 0;
let slept: number[] = [];
let secret: Partial<RedfishSecret> | Error = {};
let loopback = true;
let onSleep: () => void = () => undefined;
/** Real time for the network, none for pauses. */
const clock: Clock = {
  epochMs: () => epochMs(1_764_302_400_000),
  steadyMs: () => steadyMs(nowMs),
  sleep: async (length) => {
    slept.push(length);
    onSleep();
  },
  timeout: () => new AbortController().signal,
};
const never = new AbortController().signal;
let sightings = new SeenOn();

beforeEach(async () => {
  sightings = new SeenOn();
  [nowMs, slept, secret, loopback, onSleep] = [0, [], {}, true, () => undefined];
  bmc = new Bmc();
  await bmc.start();
});
afterEach(async () => {
  await bmc.close();
});

const client = (): Redfish =>
  new Redfish({
    clock,
    sightings,
    loopback,
    secret: async () => {
      if (secret instanceof Error) throw secret;
      return redfishSecret.parse({ user: bmc.user, password: bmc.password, ...secret });
    },
  });
const askOf = (of: Partial<RedfishPower> = {}, term = 2) => ({
  validator: v,
  node: cedar,
  term: t(term),
  power: bmc.power(of),
});
const silent = (what: string): AbortSignal => {
  const gone = new AbortController();
  bmc.instead.set(what, 'silence');
  bmc.onSilence = () => {
    gone.abort();
  };
  return gone.signal;
};
const noSecretIn = (text: string): void => {
  for (const one of [
    bmc.password,
    'token-1',
    Buffer.from(`${bmc.user}:${bmc.password}`).toString('base64'),
  ]) {
    expect(text).not.toContain(one);
  }
};

describe('one fence', () => {
  const lease = fencing({ holder: cedar });
  const silent = reportOf({ node: cedar, floor: 1 });
  const pass = async (redfish: Redfish, ask = askOf(), report = silent) => {
    const ordered = await redfish.off(ask, never);
    return provePoweredOff(lease, {
      ask,
      ordered,
      said: await redfish.state(ask, never),
      atMs: 5,
      report,
    });
  };
  test('is ordered, goes through PoweringOff and is proof only when it is Off', async () => {
    const redfish = client();
    expect(await pass(redfish)).toEqual({
      outcome: 'none',
      reason: 'Redfish says PoweringOff; only Off counts',
    });
    expect(await pass(redfish)).toEqual({
      outcome: 'none',
      reason: 'Redfish says PoweringOff; only Off counts',
    });
    const host = new URL(bmc.power().url).host;
    expect(await pass(redfish)).toEqual({
      outcome: 'proof',
      evidence: {
        kind: 'powered-off',
        node: cedar,
        term: 2,
        by: `Redfish ${host}`,
        atMs: 5,
        how: `Redfish shows system 437XR1138R2 (UUID ${uuid}) as Off.`,
      },
    });
    expect(bmc.heard.filter((one) => one === order)).toHaveLength(1);
    await redfish.end();
    expect(bmc.tokens.size).toBe(0);
  });
  test('a controller that answers 204 and never turns off is never proof, and is ordered again each five seconds', async () => {
    const redfish = client();
    bmc.afterOrder = ['On'];
    for (nowMs = 0; nowMs < 20_000; nowMs += 2_500) {
      expect(await pass(redfish)).toEqual({
        outcome: 'none',
        reason: 'Redfish says On; only Off counts',
      });
    }
    expect(bmc.heard.filter((one) => one === order)).toHaveLength(4);
  });
  test('202 is a task: its end is seen in the state', async () => {
    const redfish = client();
    [bmc.resetStatus, bmc.afterOrder] = [202, ['On', 'On', 'PoweringOff', 'Off']];
    const outcomes = [];
    for (let count = 0; count < 4; count += 1) outcomes.push((await pass(redfish)).outcome);
    expect(outcomes).toEqual(['none', 'none', 'none', 'proof']);
  });
  test('Off of a time before the order is no proof: it is ordered all the same', async () => {
    [bmc.states, bmc.afterOrder] = [['Off'], ['PoweringOn', 'On']];
    expect(await pass(client())).toEqual({
      outcome: 'none',
      reason: 'Redfish says PoweringOn; only Off counts',
    });
    expect(bmc.heard).toContain(order);
  });
  test.each([
    [409, 'Base.1.18.ResourceInUse'],
    [400, 'iLO.2.24.InvalidOperationForSystemState'],
  ])('one that is off already may refuse the order with %d, %s', async (status, reason) => {
    [bmc.states, bmc.resetStatus, bmc.resetReason] = [['Off'], status, reason];
    expect((await pass(client())).outcome).toBe('proof');
  });
  test('400 is also the answer to an order that was not understood, and then it is no order', async () => {
    for (const text of [undefined, 'Bad Request', '{"error":{}}']) {
      [bmc.states, bmc.resetStatus] = [['Off'], 400];
      if (text !== undefined) bmc.instead.set(order, { status: 400, text });
      await expect(pass(client())).rejects.toThrow(
        'the controller answers the order with status 400',
      );
    }
  });
  describe('of a machine that the controller called off before', () => {
    beforeEach(() => {
      [bmc.states, bmc.afterOrder] = [['Off'], ['Off']];
    });
    test('is proof when its chassis has no power either and its guard is silent', async () => {
      expect((await pass(client())).outcome).toBe('proof');
      expect(bmc.heard).toContain(`GET ${chassisPath}`);
    });
    test('is none while its chassis has power, whatever is answered to the order', async () => {
      bmc.chassis = 'On';
      for (const status of [204, 409]) {
        bmc.resetStatus = status;
        expect(await pass(client())).toEqual({
          outcome: 'none',
          reason: 'Redfish said Off before the power was cut, and its chassis is On',
        });
      }
    });
    test('is none while its guard reports', async () => {
      expect(await pass(client(), askOf(), reportOf({ node: cedar, floor: 2 }))).toMatchObject({
        outcome: 'none',
      });
    });
    test.each<[string, () => void]>([
      ['tells no power', () => (bmc.chassis = null)],
      [
        'holds other systems too, and so has power of its own',
        () => (bmc.neighbours = ['/redfish/v1/Systems/2']),
      ],
      ['is not named', () => (bmc.system = { Links: {} })],
      [
        'lies elsewhere',
        () => (bmc.system = { Links: { Chassis: [{ '@odata.id': 'https://evil.example/' }] } }),
      ],
      ['is not there', () => bmc.instead.set(`GET ${chassisPath}`, { status: 404 })],
    ])('is none when the chassis %s', async (_, change) => {
      change();
      expect(await pass(client())).toEqual({
        outcome: 'none',
        reason: 'Redfish said Off before the power was cut, and its chassis is not known to be off',
      });
    });
    test('is proof when its chassis goes off after the order, though its guard has reported', async () => {
      const [redfish, report] = [client(), reportOf({ node: cedar, floor: 2 })];
      bmc.chassis = 'On';
      expect((await pass(redfish, askOf(), report)).outcome).toBe('none');
      bmc.chassis = 'Off';
      expect((await pass(redfish, askOf(), report)).outcome).toBe('proof');
      expect((await pass(client(), askOf(), report)).outcome).toBe('proof');
    });
    test('is proof once it was seen on after the order, and has gone off', async () => {
      const redfish = client();
      [bmc.chassis, bmc.afterOrder] = ['On', ['On', 'Off']];
      expect((await pass(redfish)).outcome).toBe('none');
      expect((await pass(redfish)).outcome).toBe('proof');
    });
  });
  test.each([400, 401, 403, 404, 409, 500, 503])(
    'an order that is refused with %d while it is on throws',
    async (status) => {
      bmc.resetStatus = status;
      await expect(pass(client())).rejects.toThrow(
        expect.objectContaining({ code: 'PowerFailed', fix: 'baton fence-test hub-1' }) as Error,
      );
    },
  );
  test.each([401, 403, 500, 503])(
    'an order that is refused with %d is no order, also when it is off',
    async (status) => {
      [bmc.states, bmc.resetStatus] = [['Off'], status];
      await expect(pass(client())).rejects.toThrow(BatonError);
    },
  );
  test('what another function has seen on in this term has gone off, though its chassis tells nothing', async () => {
    [bmc.afterOrder, bmc.chassis] = [['Off'], null];
    expect((await pass(client())).outcome).toBe('proof');
    expect((await pass(client(), askOf(), reportOf({ node: cedar, floor: 2 }))).outcome).toBe(
      'proof',
    );
    sightings.broken = true;
    expect((await pass(client())).outcome).toBe('none');
  });
  test('the orders of other failovers in between make none forgotten', async () => {
    const redfish = client();
    bmc.afterOrder = ['Off'];
    await redfish.off(askOf(), never);
    bmc.states = ['On'];
    await redfish.off({ ...askOf(), validator: 'hub-2' as typeof v }, never);
    [bmc.chassis, nowMs] = ['On', 60_000];
    expect((await pass(redfish)).outcome).toBe('proof');
  });
  test('an order of another term, or of another function, does not count', async () => {
    const redfish = client();
    bmc.afterOrder = ['Off'];
    await redfish.off(askOf({}, 1), never);
    expect(bmc.heard.filter((one) => one === order)).toHaveLength(1);
    await redfish.off(askOf(), never);
    await client().off(askOf(), never);
    expect(bmc.heard.filter((one) => one === order)).toHaveLength(3);
  });
  test('once it is off, nothing is ordered again', async () => {
    const redfish = client();
    bmc.afterOrder = ['Off'];
    await pass(redfish);
    nowMs = 60_000;
    expect((await pass(redfish)).outcome).toBe('proof');
    expect(bmc.heard.filter((one) => one === order)).toHaveLength(1);
  });
  test('Off is looked at twice, a second apart', async () => {
    const redfish = client();
    bmc.afterOrder = ['Off', 'On'];
    expect(await pass(redfish)).toEqual({
      outcome: 'none',
      reason: 'Redfish says On; only Off counts',
    });
    expect(slept).toEqual([1_000]);
  });
});

describe('what is no state', () => {
  const state = async (ask = askOf(), signal = never) => client().state(ask, signal);
  test.each([
    ['another UUID', { UUID: '00000000-7742-3448-3784-823347823834' }],
    ['another Id', { Id: '1' }],
  ])('%s', async (_, change) => {
    [bmc.system, bmc.states] = [change, ['Off']];
    expect(await state()).toEqual({
      kind: 'unknown',
      reason: `Redfish: the system there is another one than 437XR1138R2 with UUID ${uuid}`,
    });
    await expect(client().off(askOf(), never)).rejects.toThrow('another one');
    expect(bmc.heard).not.toContain(order);
  });
  test.each([
    ['no JSON', { status: 200, text: 'Off' }, 'the system is not JSON'],
    [
      'no state',
      { status: 200, body: { Id: '437XR1138R2', UUID: uuid } },
      'the system is not as Redfish has it',
    ],
    [
      'a state that is null',
      { status: 200, body: { Id: '437XR1138R2', UUID: uuid, PowerState: null, Actions: {} } },
      'the system is not as Redfish has it',
    ],
    [
      'too long',
      { status: 200, text: ' '.repeat(300_000) },
      'the controller gives no answer: its answer is too long',
    ],
    [
      'not found',
      { status: 404 },
      'the controller answers the question for the system with status 404',
    ],
    [
      'a server error',
      { status: 500, body: { PowerState: 'Off' } },
      'the controller answers the question for the system with status 500',
    ],
    [
      'a redirect',
      { status: 302, headers: { location: '/redfish/v1/Systems/1' } },
      'redirect, which is not followed',
    ],
  ])('%s', async (_, reply, reason) => {
    bmc.states = ['Off'];
    bmc.instead.set(look, reply);
    const said = await state();
    expect(said).toEqual({ kind: 'unknown', reason: expect.stringContaining(reason) as string });
    expect(bmc.tokens.size).toBe(0);
  });
  test('silence, at the login and at the look', async () => {
    expect(await state(askOf(), silent(look))).toEqual({
      kind: 'unknown',
      reason: 'Redfish: the controller gives no answer: no answer in time',
    });
    bmc.instead.clear();
    const said = await state(askOf(), silent(`POST ${sessions}`));
    expect(said).toEqual({
      kind: 'unknown',
      reason: 'Redfish: the controller gives no answer: no answer in time',
    });
  });
  test('a connection that breaks', async () => {
    bmc.instead.set(look, 'hang up');
    expect(await state()).toEqual({
      kind: 'unknown',
      reason: expect.stringContaining('Redfish: the controller gives no answer: ') as string,
    });
  });
  test('a login that is refused, and a controller whose sessions are all taken', async () => {
    secret = { password: 'wrong password' };
    expect(await state()).toEqual({
      kind: 'unknown',
      reason: 'Redfish: the controller refuses the login (status 401)',
    });
    [secret, bmc.mostSessions] = [{}, 0];
    expect(await state()).toEqual({
      kind: 'unknown',
      reason: 'Redfish: the controller answers the login with status 503',
    });
  });
  test('a login without a token', async () => {
    bmc.instead.set(`POST ${sessions}`, { status: 201, body: {} });
    expect(await state()).toEqual({ kind: 'unknown', reason: 'Redfish: the login gives no token' });
  });
  test('a parameter that is not there', async () => {
    secret = new BatonError('ConfigInvalid', '/baton/power/amber is not there', { fix: 'Put it.' });
    expect(await state()).toEqual({
      kind: 'unknown',
      reason: 'Redfish: /baton/power/amber is not there',
    });
    expect(bmc.heard).toEqual([]);
  });
});

describe('its sessions', () => {
  const looks = async (redfish: Redfish, count = 6) => {
    const states = [];
    for (let look = 0; look < count; look += 1) states.push(await redfish.state(askOf(), never));
    return states.map((said) => (said.kind === 'redfish' ? said.state : said));
  };
  const logins = (): number => bmc.heard.filter((one) => one.startsWith('POST')).length;
  test.each(['own', 'foreign', 'body', 'none'] as const)(
    'one serves all looks of a pass (it is told by: %s)',
    async (location) => {
      bmc.location = location;
      const redfish = client();
      expect(await looks(redfish)).toEqual(Array.from({ length: 6 }, () => 'On'));
      expect([logins(), bmc.tokens.size]).toEqual([1, 1]);
      await redfish.end();
      expect(bmc.tokens.size).toBe(location === 'none' ? 1 : 0);
    },
  );
  test('of twenty passes leave none behind', async () => {
    for (let pass = 0; pass < 20; pass += 1) {
      const redfish = client();
      expect(await looks(redfish, 1)).toEqual(['On']);
      await redfish.end();
    }
    expect(bmc.tokens.size).toBe(0);
  });
  test('one that the controller has forgotten is replaced', async () => {
    const redfish = client();
    await looks(redfish, 1);
    bmc.tokens.clear();
    expect(await looks(redfish, 1)).toEqual(['On']);
    expect(logins()).toBe(2);
  });
  test('one is ended after an error, and after a look that was given up', async () => {
    const redfish = client();
    await looks(redfish, 1);
    bmc.instead.set(look, { status: 500 });
    await looks(redfish, 1);
    expect(bmc.tokens.size).toBe(0);
    const given = redfish.state(askOf(), silent(look));
    await redfish.end();
    expect([(await given).kind, bmc.tokens.size]).toEqual(['unknown', 0]);
  });
});

describe('a redirect', () => {
  test('to the same path with a slash is followed, for the login and all else', async () => {
    bmc.slashes = true;
    const redfish = client();
    expect(await redfish.off(askOf(), never)).toBe(true);
    expect(await redfish.state(askOf(), never)).toMatchObject({ state: 'PoweringOff' });
    await redfish.end();
    expect(bmc.heard).toContain(`POST ${sessions}/`);
    expect(bmc.tokens.size).toBe(0);
  });
  test.each([
    ['another host', 308, 'https://evil.example/redfish/v1/SessionService/Sessions/'],
    ['another path', 308, '/redfish/v1/Sessions/'],
    ['the same path and a question', 307, `${sessions}/?to=1`],
    ['nowhere', 301, ''],
    ['the same path with a slash, as an answer to read', 303, `${sessions}/`],
  ])('to %s gets no password', async (_, status, location) => {
    bmc.instead.set(`POST ${sessions}`, { status, headers: { location } });
    const said = await client().state(askOf(), never);
    expect(said).toEqual({
      kind: 'unknown',
      reason: 'Redfish: the controller answers the login with a redirect, which is not followed',
    });
    expect(bmc.heard).toEqual([`POST ${sessions}`]);
  });
});

describe('the server', () => {
  test('with another certificate gets no login', async () => {
    const said = await client().state(askOf({ fingerprint: selfSigned().fingerprint }), never);
    expect(said).toEqual({
      kind: 'unknown',
      reason:
        'Redfish: the controller gives no answer: it shows another certificate than the configured one',
    });
    expect(bmc.heard).toEqual([]);
  });
  test('without a fingerprint must be vouched for by an authority', async () => {
    const said = await client().state(askOf({ fingerprint: undefined }), never);
    expect(said).toEqual({
      kind: 'unknown',
      reason: 'Redfish: the controller gives no answer: DEPTH_ZERO_SELF_SIGNED_CERT',
    });
    expect(bmc.heard).toEqual([]);
  });
  test('of another address is not called', async () => {
    loopback = false;
    for (const power of [{}, { allowPrivate: true }]) {
      expect(await client().state(askOf(power), never)).toEqual({
        kind: 'unknown',
        reason:
          'Redfish: the controller gives no answer: it leads to an address that may not be called',
      });
    }
    expect(bmc.heard).toEqual([]);
  });
});

describe('the test', () => {
  const tested = async (ask = askOf(), signal = never) => {
    const found = await client().test(ask, signal);
    noSecretIn(JSON.stringify(found));
    expect(bmc.heard).not.toContain(order);
    return found;
  };
  test('logs in, reads the state, finds ForceOff, logs out, and orders nothing', async () => {
    expect(await tested()).toEqual({
      works: true,
      code: 'works',
      how: 'Redfish shows system 437XR1138R2 as On and offers ForceOff.',
    });
    expect(bmc.heard).toEqual([`POST ${sessions}`, look, `DELETE ${sessions}/1`]);
  });
  test('by basic authentication where there are no sessions', async () => {
    [bmc.basic, secret] = [true, { auth: 'basic' }];
    expect((await tested()).code).toBe('works');
    expect(bmc.heard).toEqual([look]);
  });
  test('finds ForceOff in the ActionInfo', async () => {
    const info = '/redfish/v1/Systems/437XR1138R2/ResetActionInfo';
    bmc.reset = { '@Redfish.ActionInfo': info };
    const listing = (values: string[]) => ({
      status: 200,
      body: { Parameters: [{ Name: 'ResetType', AllowableValues: values }] },
    });
    bmc.instead.set(`GET ${info}`, listing(['On', 'ForceOff']));
    expect((await tested()).code).toBe('works');
    bmc.instead.set(`GET ${info}`, listing(['On']));
    expect(await tested()).toEqual({
      works: false,
      code: 'PowerUnusable',
      how: 'Redfish: it offers no ForceOff.',
    });
  });
  test.each([
    [
      'no ForceOff',
      { 'ResetType@Redfish.AllowableValues': ['On', 'GracefulShutdown'] },
      'it offers no ForceOff',
    ],
    [
      'a reset elsewhere',
      { target: '/redfish/v1/Systems/2/Actions/ComputerSystem.Reset' },
      'the reset it offers is of another system',
    ],
    [
      'a list elsewhere',
      { '@Redfish.ActionInfo': 'https://evil.example/' },
      'it describes its reset elsewhere',
    ],
  ])('%s does not work', async (_, reset, how) => {
    bmc.reset = reset;
    expect(await tested()).toEqual({
      works: false,
      code: 'PowerUnusable',
      how: `Redfish: ${how}.`,
    });
  });
  test.each<[string, Record<string, unknown>]>([
    ['no list', {}],
    ['an empty list', { 'ResetType@Redfish.AllowableValues': [] }],
    [
      'a list that is not there',
      { '@Redfish.ActionInfo': '/redfish/v1/Systems/437XR1138R2/ResetActionInfo' },
    ],
  ])('%s of resets is none that speaks against ForceOff: it is tried', async (_, reset) => {
    bmc.reset = reset;
    expect(await tested()).toMatchObject({
      works: true,
      how: expect.stringContaining('only a drill shows whether it takes ForceOff') as string,
    });
    expect(await client().off(askOf(), never)).toBe(true);
  });
  test('a state that nobody knows does not work', async () => {
    bmc.states = ['Hibernate'];
    expect(await tested()).toEqual({
      works: false,
      code: 'PowerUnusable',
      how: 'Redfish: it knows no state of its power.',
    });
  });
  test('tells each trouble by its code', async () => {
    bmc.system = { UUID: '00000000-7742-3448-3784-823347823834' };
    expect((await tested()).code).toBe('PowerOtherMachine');
    [bmc.system, secret] = [{}, { password: 'wrong password' }];
    expect((await tested()).code).toBe('PowerNotAllowed');
    secret = new BatonError('ConfigInvalid', 'is not there', { fix: 'Put it.' });
    expect((await tested()).code).toBe('PowerSecretMissing');
    secret = {};
    expect((await tested(askOf(), silent(look))).code).toBe('PowerUnreachable');
  });
  test('warns of a machine that starts by itself', async () => {
    bmc.system = { PowerRestorePolicy: 'AlwaysOn' };
    expect((await tested()).how).toContain('Its PowerRestorePolicy is AlwaysOn');
    bmc.system = { PowerRestorePolicy: 'AlwaysOff' };
    expect((await tested()).how).not.toContain('PowerRestorePolicy');
  });
});
