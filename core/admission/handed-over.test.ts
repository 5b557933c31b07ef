import { expect, test } from 'vitest';
import { expectRefusal, oneKey } from '../../test/support/admission.ts';
import { amber, birch, makeLease, v } from '../../test/support/core.ts';
import type { NodeKeys } from '../failover/readiness/own-key.ts';
import { endClaim } from '../safety/lease.ts';
import { findEnrolmentObstacles, requireEnrollable, requireKeyless } from './handed-over.ts';

const files = { unit: 'hub.service', files: [], searched: [], isComplete: true };
const states = {
  unseen: { report: undefined },
  clean: { report: { distress: null }, files: { ...files, handOver: 'none' } },
  kept: { report: { distress: null }, files: { ...files, handOver: 'reversible' } },
  own: { report: { distress: 'OwnKey: found.' } },
  unknown: { report: { distress: 'KeyUnknown: unreadable.' } },
} as const;
type State = keyof typeof states;

const toNodes = (holder: State, standby: State): NodeKeys[] =>
  oneKey.nodes.map((node) => ({ node, ...states[node.id === amber ? holder : standby] }));

test.each([
  ['unseen', 'unseen', [], undefined],
  ['kept', 'clean', [], undefined],
  ['own', 'clean', [[amber, 'pending']], undefined],
  ['clean', 'unknown', [[birch, 'pending']], undefined],
  ['clean', 'kept', [[birch, 'reversible']], 'holder'],
] as const)('enrolling with holder %s and standby %s', (holder, standby, obstacles, field) => {
  const nodes = toNodes(holder, standby);
  const found = findEnrolmentObstacles(oneKey, nodes);
  expect(found.map(({ node, state }) => [node.id, state])).toEqual(obstacles);
  const code = obstacles.length > 0 ? 'StillInUse' : null;
  expect(expectRefusal(() => requireEnrollable(oneKey, nodes), code)?.field).toBe(field);
});

const leases = { none: undefined, held: makeLease(), ended: makeLease({ claim: endClaim }) };

test.each([
  ['clean', 'own', 'none', 'StillInUse'],
  ['clean', 'unknown', 'none', null],
  ['clean', 'unknown', 'held', null],
  ['unknown', 'clean', 'held', 'StillInUse'],
  ['clean', 'unknown', 'ended', 'StillInUse'],
  ['clean', 'clean', 'ended', null],
] as const)('holder %s, standby %s and lease %s: %s', (holder, standby, lease, code) => {
  expectRefusal(() => requireKeyless(v, toNodes(holder, standby), leases[lease]), code);
});
