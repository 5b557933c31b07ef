import { describe, expect, test } from 'vitest';
import {
  amber,
  birch,
  fencing,
  makeConfig,
  makeLease,
  run,
  t,
  v,
} from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import type { RedfishPower, WebhookPower } from '../../config/power.ts';
import type { PowerReading } from '../../safety/power-proof.ts';
import type { Neighbour } from './neighbours.ts';
import {
  findReasonToWait,
  getSwitchKey,
  isBooting,
  isFenceExpected,
  listOrderedTerms,
  needsAnotherOrder,
  type SharedPower,
} from './shared-power.ts';

const order: SharedPower = {
  version: 1,
  sender: run('other'),
  atMs: 100_000,
  isAccepted: false,
  terms: [],
};
const neighbour = (id: string, mode: string, change: Partial<Neighbour> = {}): Neighbour => ({
  config: makeConfig({ id, policy: { mode, approvers: ['role/approver'] } }),
  node: amber,
  lease: makeLease(),
  report: undefined,
  verdict: 'failing',
  ...change,
});

describe('the key of a power switch', () => {
  const url = 'https://bmc.example';
  const redfish: RedfishPower = { kind: 'redfish', url, system: '1', uuid: 'a', parameter: 'bmc' };
  const webhook: WebhookPower = { kind: 'webhook', url, parameter: 'hook' };
  test('is the instance on EC2', () => {
    expect(getSwitchKey(amber, { kind: 'ec2' })).toBe(amber);
  });
  test('is the same for one Redfish system, whatever its node and credentials', () => {
    const key = getSwitchKey(amber, redfish);
    expect(key).toMatch(/^[0-9a-f]{32}$/);
    expect(getSwitchKey(birch, { ...redfish, url: `${url}/`, parameter: 'other' })).toBe(key);
  });
  test.each([{ url: 'https://other.example' }, { system: '2' }, { uuid: 'b' }])(
    'differs for a Redfish system with %j',
    (change) => {
      expect(getSwitchKey(amber, { ...redfish, ...change })).not.toBe(getSwitchKey(amber, redfish));
    },
  );
  test('depends on the node for a webhook, which may serve many machines', () => {
    const key = getSwitchKey(amber, webhook);
    expect(getSwitchKey(amber, { ...webhook, parameter: 'other' })).toBe(key);
    expect(getSwitchKey(birch, webhook)).not.toBe(key);
  });
});

test.each<[string, string, Partial<Neighbour>, boolean]>([
  ['fails there', 'auto', {}, true],
  ['has begun to miss duties there', 'approve', { verdict: 'suspect' }, true],
  ['is healthy', 'auto', { verdict: undefined }, false],
  ['is only watched', 'watch', {}, false],
  ['fails on another machine', 'auto', { node: birch }, false],
  ['has already taken its term', 'auto', { lease: fencing() }, false],
  ['is not enrolled', 'auto', { lease: undefined }, false],
])('whether a fence is expected of a neighbour that %s', (_, mode, change, isExpected) => {
  expect(isFenceExpected(neighbour('hub-2', mode, change))).toBe(isExpected);
});

describe('the turn at the switch', () => {
  type Input = Parameters<typeof findReasonToWait>[0];
  const wait = (change: Partial<Input>): string | null =>
    findReasonToWait({
      stored: undefined,
      execution: 'one',
      neighbours: [],
      isApproved: false,
      dueForMs: 0,
      nowMs: 100_000,
      ...change,
    });
  test.each<[string, Partial<Input>, string | null]>([
    ['no order was sent', {}, null],
    ['another execution is sending', { stored: order, nowMs: 107_999 }, wording()],
    ['that request has had its time', { stored: order, nowMs: 108_000 }, null],
    ['that order was accepted', { stored: { ...order, isAccepted: true } }, null],
    ['the order is its own', { stored: order, execution: 'other' }, null],
    ['it is almost overdue', { stored: order, dueForMs: 12_999 }, wording()],
    ['it is overdue', { stored: order, dueForMs: 13_000 }, null],
  ])('%s', (_, change, reason) => {
    expect(wait(change)).toEqual(reason);
  });
  test('the first fence waits five seconds for the neighbours that are about to follow', () => {
    const neighbours = [
      neighbour('hub-2', 'auto'),
      neighbour('hub-3', 'approve'),
      neighbour('hub-4', 'auto', { verdict: undefined }),
    ];
    expect(wait({ neighbours, dueForMs: 4_999 })).toEqual(wording('hub-2'));
    expect(wait({ neighbours, isApproved: true })).toEqual(wording('hub-2, hub-3'));
    expect(wait({ neighbours, dueForMs: 5_000 })).toBeNull();
  });
});

describe('an order', () => {
  const fenced = { validator: v, node: amber, term: t(2) };
  test('counts only for the terms that were being fenced on its machine', () => {
    const leases = [
      undefined,
      makeLease(),
      fencing({ phase: 'FENCED' }),
      fencing({ holder: birch }),
      fencing(),
    ];
    const neighbours = leases.map((lease) => ({ node: amber, lease }));
    expect(listOrderedTerms([], { neighbours, wasOn: true })).toEqual([{ ...fenced, wasOn: true }]);
  });
  test.each([
    [[], false],
    [[{ ...fenced, wasOn: true }], true],
    [[{ ...fenced, wasOn: false }], false],
    [[{ ...fenced, term: t(1), wasOn: true }], false],
  ])(
    'to a machine that is off remembers whether it was on in the same term (%#)',
    (earlier, wasOn) => {
      const neighbours = [{ node: amber, lease: fencing() }];
      expect(listOrderedTerms(earlier, { neighbours, wasOn: false })).toEqual([
        { ...fenced, wasOn },
      ]);
    },
  );
});

describe('another order', () => {
  const ec2 = (state: string, stopResponse: string | null = null): PowerReading => ({
    kind: 'ec2',
    node: amber,
    instance: { state, hibernates: false, reason: '', spot: false },
    stopResponse,
  });
  const redfish = (state: string): PowerReading => ({
    kind: 'redfish',
    node: amber,
    host: 'bmc',
    system: '1',
    uuid: 'a',
    state,
    wasOn: true,
    chassis: null,
  });
  const sent = { validator: v, node: amber, term: 2, nonce: 'n' };
  const webhook = (state: string): PowerReading => ({
    kind: 'webhook',
    host: 'hook',
    sent,
    received: { ...sent, state },
    wasOn: true,
  });
  const unknown: PowerReading = { kind: 'unknown', reason: 'no response' };

  test.each([
    [ec2('stopped'), true],
    [ec2('terminated'), true],
    [ec2('stopping'), false],
    [redfish('Off'), true],
    [redfish('On'), false],
    [webhook('off'), true],
    [webhook('on'), false],
    [unknown, false],
  ])(
    'is due at once only for a term without one, on a machine that is off (%#)',
    (reading, isOff) => {
      expect(needsAnotherOrder({ reading, hasOrder: false, orderAgeMs: 0 })).toBe(isOff);
      expect(needsAnotherOrder({ reading, hasOrder: true, orderAgeMs: 0 })).toBe(false);
    },
  );
  test.each([
    [ec2('running'), 15_000],
    [redfish('On'), 15_000],
    [ec2('stopping'), 60_000],
    [ec2('running', 'stopping'), 60_000],
  ])(
    'is due after 15 seconds, or a minute while the machine is stopping (%#)',
    (reading, ageMs) => {
      expect(needsAnotherOrder({ reading, hasOrder: true, orderAgeMs: ageMs - 1 })).toBe(false);
      expect(needsAnotherOrder({ reading, hasOrder: true, orderAgeMs: ageMs })).toBe(true);
    },
  );
});

test('a machine is booting for five minutes after Baton has powered it on', () => {
  const started = (isDone: boolean): SharedPower => ({
    ...order,
    start: { validator: v, atMs: 200_000, isDone },
  });
  expect(isBooting(started(true), 499_999)).toBe(true);
  expect(isBooting(started(true), 500_000)).toBe(false);
  expect(isBooting(started(false), 200_000)).toBe(false);
  expect(isBooting(order, 200_000)).toBe(false);
  expect(isBooting(undefined, 200_000)).toBe(false);
});
