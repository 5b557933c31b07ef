import { expect, test } from 'vitest';
import { makeAssessInput } from '../../../test/support/assess.ts';
import { amber, birch, fencing, v } from '../../../test/support/core.ts';
import type { PowerConfig } from '../../config/power.ts';
import { assessRequest } from '../assess/assess.ts';
import {
  addOrder,
  isUnderWay,
  onPowerShown,
  orderTimesMs,
  type NewOrder,
  type PowerOrder,
  type ShownPower,
} from './power-order.ts';

type Kind = PowerConfig['kind'];

const sent: NewOrder = {
  revision: '',
  validator: v,
  purpose: 'fence',
  tenures: [],
  mayRestart: true,
};

test.each(Object.keys(orderTimesMs) as Kind[])('%s: a lost order ends by itself', (kind) => {
  const order = addOrder(undefined, sent, { kind, nowMs: 0 });
  const dueMs = orderTimesMs[kind];
  expect([isUnderWay(order, dueMs - 1), isUnderWay(order, dueMs)]).toEqual([true, false]);
});

test.each<[Kind, ShownPower, number, PowerOrder['status'], number]>([
  ['ec2', 'off', 30, 'closed', 30],
  ['ec2', 'on', 30, 'sent', 192],
  ['ec2', 'on', 192, 'closed', 192],
  ['ec2', 'stopping', 1_000, 'sent', 1_180],
  ['ec2', 'stopping', 3_792, 'closed', 192],
  ['redfish', 'off', 30, 'done', 42],
  ['redfish', 'on', 200, 'sent', 192],
  ['webhook', 'unknown', 400, 'sent', 312],
  ['webhook', 'unknown', 3_912, 'closed', 312],
  ['ovh', 'off', 30, 'done', 312],
  ['ovh', 'off', 400, 'closed', 312],
])(
  '%s, ordered at 0 and 12 s, shows %s at %i s: the order is %s, and due at %i s',
  (kind, shown, seconds, status, dueSeconds) => {
    const first = addOrder(undefined, sent, { kind, nowMs: 0 });
    const order = addOrder(first, sent, { kind, nowMs: 12_000 });
    const reading = { kind, shown, mayBeStale: kind === 'ovh' };
    expect(onPowerShown(order, reading, seconds * 1_000)).toMatchObject({
      status,
      dueMs: dueSeconds * 1_000,
    });
  },
);

test.each([
  ['a standby', birch, {}],
  ['the holder of an interrupted move', amber, { lease: fencing(), silent: [birch] }],
])('%s is no candidate while an order is under way', (_, node, change) => {
  const input = makeAssessInput({ claimRunning: false, ...change });
  expect(assessRequest(input)).toMatchObject({ plan: { candidate: node } });
  const pendingOrders = { [node]: { ...sent, dueMs: 1 } };
  expect(assessRequest({ ...input, pendingOrders })).toMatchObject({ code: 'CandidateNotReady' });
});
