import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { RedfishPower } from '../../core/config/power.ts';
import { BatonError } from '../../core/errors.ts';
import { provePoweredOff } from '../../core/safety/power-proof.ts';
import { epochMs, monotonicMs, type Clock } from '../../core/safety/time.ts';
import { MemoryTable } from '../../test/support/memory-table.ts';
import { Bmc, chassisPath, uuid } from '../../test/support/power/bmc.ts';
import { createSelfSigned } from '../../test/support/certificate.ts';
import { cedar, fencing, makeReport, noProof, t, v } from '../../test/support/core.ts';
import { PowerSightings } from '../aws/stores/power-sightings.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { Redfish } from './redfish.ts';
import { redfishSecret, type RedfishSecret } from './redfish-session.ts';
import type { Announce } from './switch.ts';

/** The real client against a real TLS server that speaks Redfish, and can also misbehave. */

const [system, sessions] = [
  '/redfish/v1/Systems/437XR1138R2',
  '/redfish/v1/SessionService/Sessions',
];
const [getSystem, order] = [`GET ${system}`, `POST ${system}/Actions/ComputerSystem.Reset`];
let bmc: Bmc;
let nowMs = 0;
let slept: number[] = [];
let secret: Partial<RedfishSecret> | Error = {};
let loopback = true;
let onSleep: () => void = () => undefined;
/** Real time for the network, and no delay for pauses. */
const clock: Clock = {
  epochMs: () => epochMs(1_764_302_400_000),
  monotonicMs: () => monotonicMs(nowMs),
  sleep: async (length) => {
    slept.push(length);
    onSleep();
  },
  timeout: () => new AbortController().signal,
};
const never = new AbortController().signal;
let sightings = new PowerSightings(new MemoryTable().connect());
const unknownState = (reason: string) => ({ kind: 'unknown', reason });
const unusable = (how: string) => ({ works: false, code: 'PowerUnusable', how });

beforeEach(async () => {
  sightings = new PowerSightings(new MemoryTable().connect());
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
const powerRequest = (options: Partial<RedfishPower> = {}, term = 2) => ({
  validator: v,
  node: cedar,
  term: t(term),
  power: bmc.power(options),
});
const silent = (what: string): AbortSignal => {
  const gone = new AbortController();
  bmc.instead.set(what, 'silence');
  bmc.onSilence = () => {
    gone.abort();
  };
  return gone.signal;
};
const expectNoSecret = (text: string): void => {
  for (const item of [
    bmc.password,
    'token-1',
    Buffer.from(`${bmc.user}:${bmc.password}`).toString('base64'),
  ]) {
    expect(text).not.toContain(item);
  }
};

describe('an order', () => {
  test.each([
    [204, false],
    [500, false],
    [400, true],
  ])(
    'is announced before it is sent, and after status %i withdrawn: %s',
    async (status, expected) => {
      bmc.resetStatus = status;
      const announced: object[] = [];
      let isWithdrawn = false;
      const announce: Announce = async (isOn) => {
        announced.push({ isOn, isSent: bmc.heard.includes(order) });
        return async () => {
          isWithdrawn = true;
        };
      };
      await Promise.allSettled([client().off(powerRequest(), never, undefined, announce)]);
      expect([announced, isWithdrawn]).toEqual([[{ isOn: true, isSent: false }], expected]);
    },
  );
  test('is not sent if it cannot be announced', async () => {
    const announce: Announce = () => Promise.reject(new Error('throttled'));
    await expect(client().off(powerRequest(), never, undefined, announce)).rejects.toMatchObject({
      code: 'PowerFailed',
    });
    expect(bmc.heard).not.toContain(order);
  });
  test.each([
    ['On', 'on'],
    ['PoweringOn', 'on'],
    ['Paused', 'on'],
    ['PoweringOff', 'stopping'],
    ['Off', 'off'],
    ['Hibernating', 'unknown'],
  ])('is followed without a reset or a leftover session: %s is %s', async (state, shown) => {
    bmc.states = [state];
    expect(await client().follow(powerRequest(), never)).toBe(shown);
    expect([bmc.heard.includes(order), bmc.tokens.size]).toEqual([false, 0]);
  });
});

describe('a fence', () => {
  const lease = fencing({ holder: cedar });
  const silent = makeReport({ node: cedar, floor: 1 });
  const pass = async (redfish: Redfish, request = powerRequest(), report = silent) => {
    const ordered = await redfish.off(request, never);
    return provePoweredOff(lease, {
      request,
      ordered,
      reading: await redfish.state(request, never),
      atMs: 5,
      report,
    });
  };
  test('passes through PoweringOff, and is proof only at Off', async () => {
    const redfish = client();
    expect(await pass(redfish)).toEqual(noProof(wording('PoweringOff')));
    expect(await pass(redfish)).toEqual(noProof(wording('PoweringOff')));
    const host = new URL(bmc.power().url).host;
    expect(await pass(redfish)).toEqual({
      outcome: 'proof',
      evidence: {
        kind: 'powered-off',
        node: cedar,
        term: 2,
        by: `Redfish ${host}`,
        atMs: 5,
        how: wording('437XR1138R2', uuid),
      },
    });
    expect(bmc.heard.filter((item) => item === order)).toHaveLength(1);
    await redfish.end();
    expect(bmc.tokens.size).toBe(0);
  });
  test('a controller that returns 204 but stays on gives no proof, and the order is repeated only after a pause', async () => {
    const redfish = client();
    bmc.afterOrder = ['On'];
    for (nowMs = 0; nowMs < 20_000; nowMs += 2_500) {
      expect(await pass(redfish)).toEqual(noProof(wording('On')));
    }
    expect(bmc.heard.filter((item) => item === order)).toHaveLength(2);
  });
  test('202 starts a task, whose result shows in the state', async () => {
    const redfish = client();
    [bmc.resetStatus, bmc.afterOrder] = [202, ['On', 'On', 'PoweringOff', 'Off']];
    const outcomes = [];
    for (let count = 0; count < 4; count += 1) outcomes.push((await pass(redfish)).outcome);
    expect(outcomes).toEqual(['none', 'none', 'none', 'proof']);
  });
  test('Off from before the order is no proof, so the order is still sent', async () => {
    [bmc.states, bmc.afterOrder] = [['Off'], ['PoweringOn', 'On']];
    expect(await pass(client())).toEqual(noProof(wording('PoweringOn')));
    expect(bmc.heard).toContain(order);
  });
  test.each([
    [409, 'Base.1.18.ResourceInUse'],
    [400, 'iLO.2.24.InvalidOperationForSystemState'],
  ])('a machine that is already off may refuse the order with %d, %s', async (status, reason) => {
    [bmc.states, bmc.resetStatus, bmc.resetReason] = [['Off'], status, reason];
    expect((await pass(client())).outcome).toBe('proof');
  });
  test('400 for a malformed order does not count as accepted', async () => {
    for (const text of [undefined, 'Bad Request', '{"error":{}}']) {
      [bmc.states, bmc.resetStatus] = [['Off'], 400];
      if (text !== undefined) bmc.instead.set(order, { status: 400, text });
      await expect(pass(client())).rejects.toThrow(wording('400'));
    }
  });
  describe('of a machine that the controller already reported off', () => {
    beforeEach(() => {
      [bmc.states, bmc.afterOrder] = [['Off'], ['Off']];
    });
    test('is proof if its chassis is off too and its guard is silent', async () => {
      expect((await pass(client())).outcome).toBe('proof');
      expect(bmc.heard).toContain(`GET ${chassisPath}`);
    });
    test('is no proof while its chassis has power, whatever the response to the order', async () => {
      bmc.chassis = 'On';
      for (const status of [204, 409]) {
        bmc.resetStatus = status;
        expect(await pass(client())).toEqual(noProof(wording()));
      }
    });
    test('is no proof while its guard reports', async () => {
      expect(
        await pass(client(), powerRequest(), makeReport({ node: cedar, floor: 2 })),
      ).toMatchObject({
        outcome: 'none',
      });
    });
    test.each<[string, () => void]>([
      ['reports no power state', () => (bmc.chassis = null)],
      [
        'holds other systems too, and so has power of its own',
        () => (bmc.neighbours = ['/redfish/v1/Systems/2']),
      ],
      ['is not named', () => (bmc.system = { Links: {} })],
      [
        'is on another host',
        () => (bmc.system = { Links: { Chassis: [{ '@odata.id': 'https://evil.example/' }] } }),
      ],
      ['is not there', () => bmc.instead.set(`GET ${chassisPath}`, { status: 404 })],
    ])('is no proof when the chassis %s', async (_, change) => {
      change();
      expect(await pass(client())).toEqual(noProof(wording()));
    });
    test('is proof if its chassis goes off after the order, even though its guard has reported', async () => {
      const [redfish, report] = [client(), makeReport({ node: cedar, floor: 2 })];
      bmc.chassis = 'On';
      expect((await pass(redfish, powerRequest(), report)).outcome).toBe('none');
      bmc.chassis = 'Off';
      expect((await pass(redfish, powerRequest(), report)).outcome).toBe('proof');
      expect((await pass(client(), powerRequest(), report)).outcome).toBe('proof');
    });
    describe.each(['Unknown', 'PoweringOn', 'PoweringOff', 'Paused'])('after %s', (state) => {
      test.each(['system', 'chassis'])(
        'of its %s, is no proof while its guard reports',
        async (part) => {
          const shared: boolean[] = [];
          if (part === 'system') [bmc.states, bmc.afterOrder] = [[state], [state]];
          else bmc.chassis = state;
          await client().off(powerRequest(), never, (wasOn) => shared.push(wasOn));
          await client().state(powerRequest(), never);
          [bmc.states, bmc.afterOrder, bmc.chassis] = [['Off'], ['Off'], 'Off'];
          const report = makeReport({ node: cedar, floor: 2 });
          expect((await pass(client(), powerRequest(), report)).outcome).toBe('none');
          expect(shared).toEqual([false]);
        },
      );
    });
    test('is proof once it was seen on after the order, and then went off', async () => {
      const redfish = client();
      [bmc.chassis, bmc.afterOrder] = ['On', ['On', 'Off']];
      expect((await pass(redfish)).outcome).toBe('none');
      expect((await pass(redfish)).outcome).toBe('proof');
    });
  });
  test.each([400, 401, 403, 404, 409, 500, 503])(
    'an order refused with %d throws while the machine is on',
    async (status) => {
      bmc.resetStatus = status;
      await expect(pass(client())).rejects.toThrow(
        expect.objectContaining({ code: 'PowerFailed', fix: 'baton fence-test hub-1' }) as Error,
      );
    },
  );
  test.each([401, 403, 500, 503])(
    'an order refused with %d does not count, even if the machine is off',
    async (status) => {
      [bmc.states, bmc.resetStatus] = [['Off'], status];
      await expect(pass(client())).rejects.toThrow(BatonError);
    },
  );
  test('a machine that another function saw on in this term counts as gone off, even without a chassis state', async () => {
    [bmc.afterOrder, bmc.chassis] = [['Off'], null];
    expect((await pass(client())).outcome).toBe('proof');
    expect(
      (await pass(client(), powerRequest(), makeReport({ node: cedar, floor: 2 }))).outcome,
    ).toBe('proof');
    sightings = new PowerSightings(
      new MemoryTable().connect(() => Promise.reject(new Error('no answer'))),
    );
    expect((await pass(client())).outcome).toBe('none');
  });
  test('orders of other failovers in between do not evict this one', async () => {
    const redfish = client();
    bmc.afterOrder = ['Off'];
    await redfish.off(powerRequest(), never);
    bmc.states = ['On'];
    await redfish.off({ ...powerRequest(), validator: 'hub-2' as typeof v }, never);
    [bmc.chassis, nowMs] = ['On', 60_000];
    expect((await pass(redfish)).outcome).toBe('proof');
  });
  test('an order from another term or another function does not count', async () => {
    const redfish = client();
    bmc.afterOrder = ['Off'];
    await redfish.off(powerRequest({}, 1), never);
    expect(bmc.heard.filter((item) => item === order)).toHaveLength(1);
    await redfish.off(powerRequest(), never);
    await client().off(powerRequest(), never);
    expect(bmc.heard.filter((item) => item === order)).toHaveLength(3);
  });
  test('once the machine is off, the order is not repeated', async () => {
    const redfish = client();
    bmc.afterOrder = ['Off'];
    await pass(redfish);
    nowMs = 60_000;
    expect((await pass(redfish)).outcome).toBe('proof');
    expect(bmc.heard.filter((item) => item === order)).toHaveLength(1);
  });
  test('Off is read twice, a second apart', async () => {
    const redfish = client();
    bmc.afterOrder = ['Off', 'On'];
    expect(await pass(redfish)).toEqual(noProof(wording('On')));
    expect(slept).toEqual([1_000]);
  });
});

describe('the state is unknown', () => {
  const state = async (request = powerRequest(), signal = never) => client().state(request, signal);
  test.each([
    ['another UUID', { UUID: '00000000-7742-3448-3784-823347823834' }],
    ['another Id', { Id: '1' }],
  ])('%s', async (_, change) => {
    [bmc.system, bmc.states] = [change, ['Off']];
    expect(await state()).toEqual(unknownState(wording('437XR1138R2', uuid)));
    await expect(client().off(powerRequest(), never)).rejects.toThrow(wording());
    expect(bmc.heard).not.toContain(order);
  });
  test.each([
    ['no JSON', { status: 200, text: 'Off' }, []],
    ['no state', { status: 200, body: { Id: '437XR1138R2', UUID: uuid } }, []],
    [
      'a state that is null',
      { status: 200, body: { Id: '437XR1138R2', UUID: uuid, PowerState: null, Actions: {} } },
      [],
    ],
    ['too long', { status: 200, text: ' '.repeat(300_000) }, []],
    ['not found', { status: 404 }, ['404']],
    ['a server error', { status: 500, body: { PowerState: 'Off' } }, ['500']],
    ['a redirect', { status: 302, headers: { location: '/redfish/v1/Systems/1' } }, []],
  ])('%s', async (_, reply, data) => {
    bmc.states = ['Off'];
    bmc.instead.set(getSystem, reply);
    const reported = await state();
    expect(reported).toEqual(unknownState(wording(...data)));
    expect(bmc.tokens.size).toBe(0);
  });
  test('after a timeout, at login or at the read', async () => {
    expect(await state(powerRequest(), silent(getSystem))).toEqual(unknownState(wording()));
    bmc.instead.clear();
    const reported = await state(powerRequest(), silent(`POST ${sessions}`));
    expect(reported).toEqual(unknownState(wording()));
  });
  test('after a broken connection', async () => {
    bmc.instead.set(getSystem, 'hang up');
    expect(await state()).toEqual(unknownState(wording()));
  });
  test('after a refused login, or when the controller has no free session', async () => {
    secret = { password: 'wrong password' };
    expect(await state()).toEqual(unknownState(wording('401')));
    [secret, bmc.maxSessions] = [{}, 0];
    expect(await state()).toEqual(unknownState(wording('503')));
  });
  test('after a login without a token', async () => {
    bmc.instead.set(`POST ${sessions}`, { status: 201, body: {} });
    expect(await state()).toEqual(unknownState(wording()));
  });
  test('if the parameter is missing', async () => {
    secret = new BatonError('ConfigInvalid', '/baton/power/amber is not there', { fix: 'Put it.' });
    expect(await state()).toEqual(unknownState(wording('/baton/power/amber')));
    expect(bmc.heard).toEqual([]);
  });
});

describe('sessions', () => {
  const pollStates = async (redfish: Redfish, count = 6) => {
    const states = [];
    for (let poll = 0; poll < count; poll += 1)
      states.push(await redfish.state(powerRequest(), never));
    return states.map((reported) => (reported.kind === 'redfish' ? reported.state : reported));
  };
  const logins = (): number => bmc.heard.filter((item) => item.startsWith('POST')).length;
  test.each(['own', 'foreign', 'body', 'none'] as const)(
    'one session serves all polls of a pass (its path comes from: %s)',
    async (location) => {
      bmc.location = location;
      const redfish = client();
      expect(await pollStates(redfish)).toEqual(Array.from({ length: 6 }, () => 'On'));
      expect([logins(), bmc.tokens.size]).toEqual([1, 1]);
      await redfish.end();
      expect(bmc.tokens.size).toBe(location === 'none' ? 1 : 0);
    },
  );
  test('twenty passes leave no session open', async () => {
    for (let pass = 0; pass < 20; pass += 1) {
      const redfish = client();
      expect(await pollStates(redfish, 1)).toEqual(['On']);
      await redfish.end();
    }
    expect(bmc.tokens.size).toBe(0);
  });
  test('an expired session is replaced', async () => {
    const redfish = client();
    await pollStates(redfish, 1);
    bmc.tokens.clear();
    expect(await pollStates(redfish, 1)).toEqual(['On']);
    expect(logins()).toBe(2);
  });
  test('a session is logged out after an error, and after an abandoned poll', async () => {
    const redfish = client();
    await pollStates(redfish, 1);
    bmc.instead.set(getSystem, { status: 500 });
    await pollStates(redfish, 1);
    expect(bmc.tokens.size).toBe(0);
    const given = redfish.state(powerRequest(), silent(getSystem));
    await redfish.end();
    expect([(await given).kind, bmc.tokens.size]).toEqual(['unknown', 0]);
  });
});

describe('a redirect', () => {
  test('to the same path with a trailing slash is followed, for every request', async () => {
    bmc.slashes = true;
    const redfish = client();
    expect(await redfish.off(powerRequest(), never)).toBe(true);
    expect(await redfish.state(powerRequest(), never)).toMatchObject({ state: 'PoweringOff' });
    await redfish.end();
    expect(bmc.heard).toContain(`POST ${sessions}/`);
    expect(bmc.tokens.size).toBe(0);
  });
  test.each([
    ['another host', 308, 'https://evil.example/redfish/v1/SessionService/Sessions/'],
    ['another path', 308, '/redfish/v1/Sessions/'],
    ['the same path and a question', 307, `${sessions}/?to=1`],
    ['nowhere', 301, ''],
    ['the same path with a slash, to be fetched with GET', 303, `${sessions}/`],
  ])('to %s never receives the password', async (_, status, location) => {
    bmc.instead.set(`POST ${sessions}`, { status, headers: { location } });
    const reported = await client().state(powerRequest(), never);
    expect(reported).toEqual(unknownState(wording()));
    expect(bmc.heard).toEqual([`POST ${sessions}`]);
  });
});

describe('the server', () => {
  test('with another certificate never receives the login', async () => {
    const reported = await client().state(
      powerRequest({ fingerprint: createSelfSigned().fingerprint }),
      never,
    );
    expect(reported).toEqual(unknownState(wording()));
    expect(bmc.heard).toEqual([]);
  });
  test('without a fingerprint needs a certificate from a trusted CA', async () => {
    const reported = await client().state(powerRequest({ fingerprint: undefined }), never);
    expect(reported).toEqual(unknownState(wording('DEPTH_ZERO_SELF_SIGNED_CERT')));
    expect(bmc.heard).toEqual([]);
  });
  test('at a disallowed address is not called', async () => {
    loopback = false;
    for (const power of [{}, { allowPrivate: true }]) {
      expect(await client().state(powerRequest(power), never)).toEqual(unknownState(wording()));
    }
    expect(bmc.heard).toEqual([]);
  });
});

describe('the fence test', () => {
  const runTest = async (request = powerRequest(), signal = never) => {
    const found = await client().test(request, signal);
    expectNoSecret(JSON.stringify(found));
    expect(bmc.heard).not.toContain(order);
    return found;
  };
  test('logs in, reads the state, finds ForceOff and logs out, without sending an order', async () => {
    expect(await runTest()).toEqual({
      works: true,
      code: 'works',
      how: wording('437XR1138R2', 'ForceOff'),
    });
    expect(bmc.heard).toEqual([`POST ${sessions}`, getSystem, `DELETE ${sessions}/1`]);
  });
  test('uses basic authentication if there are no sessions', async () => {
    [bmc.basic, secret] = [true, { auth: 'basic' }];
    expect((await runTest()).code).toBe('works');
    expect(bmc.heard).toEqual([getSystem]);
  });
  test('finds ForceOff in the ActionInfo', async () => {
    const info = '/redfish/v1/Systems/437XR1138R2/ResetActionInfo';
    bmc.reset = { '@Redfish.ActionInfo': info };
    const listing = (values: string[]) => ({
      status: 200,
      body: { Parameters: [{ Name: 'ResetType', AllowableValues: values }] },
    });
    bmc.instead.set(`GET ${info}`, listing(['On', 'ForceOff']));
    expect((await runTest()).code).toBe('works');
    bmc.instead.set(`GET ${info}`, listing(['On']));
    expect(await runTest()).toEqual(unusable(wording('ForceOff')));
  });
  test.each([
    [
      'no ForceOff',
      { 'ResetType@Redfish.AllowableValues': ['On', 'GracefulShutdown'] },
      ['ForceOff'],
    ],
    ['a reset elsewhere', { target: '/redfish/v1/Systems/2/Actions/ComputerSystem.Reset' }, []],
    ['a list elsewhere', { '@Redfish.ActionInfo': 'https://evil.example/' }, []],
  ])('fails for %s', async (_, reset, data) => {
    bmc.reset = reset;
    expect(await runTest()).toEqual(unusable(wording(...data)));
  });
  test.each<[string, Record<string, unknown>]>([
    ['no list', {}],
    ['an empty list', { 'ResetType@Redfish.AllowableValues': [] }],
    [
      'a list that is not there',
      { '@Redfish.ActionInfo': '/redfish/v1/Systems/437XR1138R2/ResetActionInfo' },
    ],
  ])('%s of resets does not rule out ForceOff', async (_, reset) => {
    bmc.reset = reset;
    expect(await runTest()).toMatchObject({
      works: true,
      how: wording('ForceOff'),
    });
    expect(await client().off(powerRequest(), never)).toBe(true);
  });
  test('fails for an unknown power state', async () => {
    bmc.states = ['Hibernate'];
    expect(await runTest()).toEqual(unusable(wording()));
  });
  test('reports each error with its code', async () => {
    bmc.system = { UUID: '00000000-7742-3448-3784-823347823834' };
    expect((await runTest()).code).toBe('PowerOtherMachine');
    [bmc.system, secret] = [{}, { password: 'wrong password' }];
    expect((await runTest()).code).toBe('PowerNotAllowed');
    secret = new BatonError('ConfigInvalid', 'is not there', { fix: 'Put it.' });
    expect((await runTest()).code).toBe('PowerSecretMissing');
    secret = {};
    expect((await runTest(powerRequest(), silent(getSystem))).code).toBe('PowerUnreachable');
  });
  test('warns about a machine that powers on automatically', async () => {
    bmc.system = { PowerRestorePolicy: 'AlwaysOn' };
    expect((await runTest()).how).toEqual(wording('PowerRestorePolicy', 'AlwaysOn'));
    bmc.system = { PowerRestorePolicy: 'AlwaysOff' };
    expect((await runTest()).how).not.toContain('PowerRestorePolicy');
  });
});

describe('powering on', () => {
  test.each([
    ['Off', 'started'],
    ['PoweringOff', 'busy'],
    ['On', 'running'],
  ])('a system that is %s gives %s', async (state, result) => {
    bmc.states = [state];
    expect(await client().on(powerRequest(), never)).toBe(result);
    expect(bmc.states).toEqual(result === 'started' ? ['PoweringOn', 'On'] : [state]);
  });
  test('never starts another machine behind the same address', async () => {
    bmc.states = ['Off'];
    const other = powerRequest({ uuid: uuid.replace(/^./, 'f') });
    await expect(client().on(other, never)).rejects.toMatchObject({ code: 'PowerFailed' });
    expect(bmc.states).toEqual(['Off']);
  });
});

describe('the login path', () => {
  const old = '/redfish/v1/Sessions';
  const listLogins = (): string[] => bmc.heard.filter((line) => /^POST .*Sessions/.test(line));

  test('is taken from the service root if the standard one is refused, and is remembered', async () => {
    bmc.sessions = old;
    const redfish = client();
    expect(await redfish.test(powerRequest(), never)).toMatchObject({ works: true });
    expect(await redfish.test(powerRequest(), never)).toMatchObject({ works: true });
    expect(listLogins()).toEqual([`POST ${sessions}`, `POST ${old}`, `POST ${old}`]);
    expect(bmc.tokens.size).toBe(0);
  });
  test.each(['https://other.invalid/redfish/v1/Sessions', '/redfish/v1/../login'])(
    'is never %s',
    async (link) => {
      bmc.sessions = link;
      expect(await client().test(powerRequest(), never)).toMatchObject({ works: false });
      expect(bmc.heard).toEqual([`POST ${sessions}`, 'GET /redfish/v1/']);
    },
  );
  test('receives a wrong password only once', async () => {
    secret = { password: 'wrong' };
    expect(await client().test(powerRequest(), never)).toMatchObject({ code: 'PowerNotAllowed' });
    expect(listLogins()).toHaveLength(1);
  });
});
