import { expect, test } from 'vitest';
import { makeReport } from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { updateOutage } from '../../watch/outage.ts';
import { explainStuck, findObstacle } from './stuck-standby.ts';

const round = {
  state: 'failing',
  checks: ['failing'],
  head: 99,
  lastSigned: 95,
  nowMs: 1,
} as const;
const outage = updateOutage(undefined, round);

test.each([
  ['no outage is recorded', 100, undefined],
  ['the outage is over', 100, { ...outage, state: 'healthy' as const }],
  ['the holder has signed since', 100, { ...outage, backMs: 2 }],
  ['the chain is barely past the last signature', 98, outage],
  ['the head is unknown', null, outage],
  ['the height of the last signature is unknown', 100, { ...outage, from: null }],
])('a standby has no height to pass if %s', (_, head, recorded) => {
  expect(findObstacle({ head, upgradeHeight: null }, recorded)).toBe(null);
});

test.each([
  [100, 'b (protocols 1-2)', false],
  [100, 'b (protocols 1-3)', true],
  [101, 'b', true],
])(
  'at the upgrade height 100, a standby at %i with guard %s is fit: %s',
  (height, build, isFit) => {
    const obstacle = findObstacle({ head: 100, upgradeHeight: 100 }, outage);
    expect(obstacle && explainStuck(makeReport({ height, build }), obstacle) === null).toBe(isFit);
  },
);

test('once the chain has gone on, a standby must pass the block after the last signature', () => {
  expect(findObstacle({ head: 99, upgradeHeight: null }, outage)).toEqual({
    kind: 'outage',
    height: 96,
  });
});

test.each([
  ['outage', 96, wording('96')],
  ['outage', 97, null],
  ['outage', null, null],
  ['upgrade', 96, wording('96')],
] as const)(
  'after an %s at height 96, whether a standby at %s is stuck',
  (kind, height, reason) => {
    expect(explainStuck(makeReport({ height }), { kind, height: 96 })).toEqual(reason);
  },
);
