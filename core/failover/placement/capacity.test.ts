import { describe, expect, test } from 'vitest';
import { amber, birch, cedar, fencing, makeLease, run, t } from '../../../test/support/core.ts';
import { daisy, makePlaced, makeSubject } from '../../../test/support/placement.ts';
import type { Lease } from '../../safety/lease.ts';
import { countPlacesInUse, getFleetOccupancy, getLoads } from './capacity.ts';

describe('the loads that a validator sees', () => {
  test('count the other validators against the lowest capacity that any of them states', () => {
    const own = makeSubject('a', { amber: { capacity: 3 }, birch: { capacity: 4 }, cedar: {} });
    const occupancy = getFleetOccupancy([
      own,
      makeSubject('b', { birch: { capacity: 2 }, amber: {} }),
      makeSubject('c', { birch: {} }),
      makeSubject('d', { cedar: { capacity: 1 } }),
    ]);
    expect(getLoads(occupancy, own.config)).toStrictEqual({
      [amber]: { held: 0, capacity: 3 },
      [birch]: { held: 2, capacity: 2 },
    });
  });
  test('show a machine that the fleet does not know as empty', () => {
    const occupancy = getFleetOccupancy([makeSubject('b', { birch: {} })]);
    expect(getLoads(occupancy, makePlaced('a', { daisy: { capacity: 5 } }))).toStrictEqual({
      [daisy]: { held: 0, capacity: 5 },
    });
  });
});

test.each<[string, Lease | undefined, number]>([
  ['the lease that it was made for', makeLease(), 1],
  ['a later term', makeLease({ term: t(2) }), 0],
  ['a lease with another claim', makeLease({ claim: run('other') }), 0],
  ['a validator without a lease', undefined, 0],
])('the places that a reservation takes with %s', (_, lease, expected) => {
  const config = makePlaced('hub-2', { amber: {}, birch: {} });
  const reservation = { term: t(1), claim: run('enrol'), expiresAtMs: 1 };
  expect(countPlacesInUse({ ids: [birch] }, [{ config, lease, reservation }], 0)).toBe(expected);
});

test('a move takes a place on both of its machines, and on no other', () => {
  const subject = makeSubject('a', { amber: {}, birch: {}, cedar: {} }, { lease: fencing() });
  const { getMachine, listHeld } = getFleetOccupancy([subject]);
  expect([amber, birch, cedar].map((node) => listHeld(getMachine(node)))).toEqual([
    [subject.config],
    [subject.config],
    [],
  ]);
});
