import { expect, test } from 'vitest';
import type { Discovery } from '../../../core/guard/discovery.ts';
import { amber, makeConfig } from '../../../test/support/core.ts';
import { checkMachines } from './check-machines.ts';

const config = { ...makeConfig(), chain: { kind: 'ethereum', publicKeys: ['a', 'b'] } };
const agent = { version: '3.3.3050.0', retriesSoon: false };
const loads = (publicKeys: string[], unit = 'vc.service') => ({
  units: [{ unit, publicKeys, guard: {}, isRunning: true, isInContainer: false }],
});

type Shown = Partial<Discovery>;

/** @param id that of the standby. @returns the findings that are not ok. */
const check = (shown: readonly [Shown, Shown], id?: string): string[] => {
  const seen = config.nodes.map((node, index) => ({
    node: index > 0 && id ? { ...node, id } : node,
    unit: 'vc.service',
    found: {
      agent,
      bootId: node.name,
      unreadUnits: [],
      ...loads(index > 0 ? [] : ['a', 'b']),
      ...shown[index],
    },
  }));
  return checkMachines(config, seen)
    .filter(({ state }) => state !== 'ok')
    .map(({ state, check: name, node }) => `${state} ${name} ${node}`);
};

test.each<[string, Shown, Shown, string[]]>([
  ['a sound pair', {}, {}, []],
  ['two names of one machine', {}, { bootId: 'amber' }, ['fail machine birch']],
  ['machines that show no boot', { bootId: null }, { bootId: null }, []],
  ['the id of another machine', {}, { id: amber }, ['fail machine birch']],
  ['swapped names', loads([]), loads(['a', 'b']), ['unchecked client amber', 'fail client birch']],
  ['a copy on the standby', {}, loads(['b'], 'old.service'), ['fail client birch']],
  ['another key on the standby', {}, loads(['c']), ['fail client birch']],
  ['another validator beside the standby', {}, loads(['c'], 'other.service'), []],
  ['the wrong unit', loads(['a', 'b'], 'other.service'), {}, ['fail client amber']],
  ['an unlisted key', loads(['a', 'b', 'c']), {}, ['fail client amber']],
  [
    'a missing key, no agent and an old agent',
    { ...loads(['a']), agent: null },
    { agent: { ...agent, version: '3.3.1142.0' } },
    ['fail agent amber', 'fail client amber', 'fail agent birch'],
  ],
])('%s', (_, ofHolder, ofStandby, expected) => {
  expect(check([ofHolder, ofStandby])).toEqual(expected);
});

test.each([
  ['mi-0000000000001', agent, []],
  ['mi-0000000000001', { ...agent, version: '3.3.2746.0' }, ['warn agent birch']],
  ['mi-0b0b0000000000002', agent, ['warn agent birch']],
  ['mi-0b0b0000000000002', { ...agent, retriesSoon: true }, []],
])('outside EC2, %s with %j gets %j', (id, shown, expected) => {
  expect(check([{}, { agent: shown }], id)).toEqual(expected);
});
