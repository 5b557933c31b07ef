import { describe, expect, test } from 'vitest';
import { amber, birch, cedar } from '../../../test/support/core.ts';
import { errorNamed, wording } from '../../../test/support/message-matchers.ts';
import { daisy, makePlaced } from '../../../test/support/placement.ts';
import { parseLabel } from '../../config/placement.ts';
import { listMachines, listValidatorsOn, selectMachines } from './machines.ts';

const redfish = {
  kind: 'redfish',
  url: 'https://bmc.example',
  system: '1',
  uuid: '11111111-1111-1111-1111-111111111111',
  parameter: 'bmc',
};

describe('listMachines', () => {
  test('joins nodes that share an id or a power switch, also through a third', () => {
    const machines = listMachines([
      makePlaced('a', { cedar: { capacity: 8 } }),
      makePlaced('b', { daisy: { power: redfish, capacity: 4 } }),
      makePlaced('c', { cedar: { power: redfish }, birch: {} }),
    ]);
    expect(machines).toMatchObject([
      { id: daisy, ids: [daisy, cedar], name: 'cedar', capacity: 4 },
      { ids: [birch], capacity: null },
    ]);
  });

  test.each([
    [['zinc', 'iron', 'zinc'], 'zinc'],
    [['zinc', 'iron'], 'iron'],
    [['iron', 'zinc'], 'iron'],
    [['lead', 'zinc', 'iron'], 'iron'],
  ])('a machine that validators call %j is named %s', (names, expected) => {
    const { nodes, id } = makePlaced('a', { amber: {} });
    const fleet = names.map((name) => ({ id, nodes: nodes.map((node) => ({ ...node, name })) }));
    expect(listMachines(fleet).map(({ name }) => name)).toEqual([expected]);
  });

  test('the validators on some machines are listed once each, in order', () => {
    const machines = listMachines([
      makePlaced('c', { amber: {}, birch: {} }),
      makePlaced('a', { birch: {} }),
      makePlaced('b', { cedar: {} }),
    ]);
    expect(listValidatorsOn(machines.slice(0, 2))).toEqual(['a', 'c']);
  });
});

describe('selectMachines', () => {
  const fleet = [
    makePlaced('a', {
      amber: { labels: { site: 'fra' } },
      birch: { labels: { site: 'fra' } },
      cedar: { labels: { site: 'ams' } },
    }),
    makePlaced('b', { amber: { name: 'main', labels: { rack: '1' } }, daisy: { name: 'birch' } }),
  ];
  const select = (names: string[], labels: string[] = []): string[] =>
    selectMachines(fleet, { names, labels: labels.map(parseLabel) }).map(({ id }) => id);

  test.each<[string[], string[], string[]]>([
    [[], [], []],
    [['amber', 'main', amber], [], [amber]],
    [[daisy], [], [daisy]],
    [[], ['site=fra'], [amber, birch]],
    [[], ['site=fra', 'rack=1'], [amber]],
    [[], ['site=fra', 'site=ams'], [amber, birch, cedar]],
    [['cedar'], ['rack=1'], [cedar, amber]],
  ])('%j with the labels %j', (names, labels, expected) => {
    expect(select(names, labels)).toEqual(expected);
  });

  test.each<[string[], string[], string, string]>([
    [['ambre'], [], wording('"ambre"'), wording('amber')],
    [['quartz'], [], wording('"quartz"'), wording('amber, birch, cedar')],
    [[], ['owner=robin'], wording('owner=robin'), wording('rack=1, site=ams, site=fra')],
    [['birch'], [], wording('birch', birch, daisy), wording()],
    [[], ['site=fro'], wording('site=fro'), wording('site=fra')],
    [[], ['site=ams', 'rack=1'], wording('site=ams, rack=1'), wording()],
  ])('refuses %j with the labels %j', (names, labels, message, fix) => {
    const field = labels.length > 0 ? '--label' : undefined;
    expect(() => select(names, labels)).toThrow(
      expect.objectContaining({ code: 'InputInvalid', message, fix, field }) as Error,
    );
  });

  test('an ambiguous name is attributed to the validators that use it', () => {
    const others = [...fleet, makePlaced('c', { cedar: {}, daisy: { name: 'main' } })];
    expect(() => selectMachines(others, { names: ['main'] })).toThrow(
      errorNamed('InputInvalid', amber, daisy),
    );
  });

  test('needs neither names nor labels', () => {
    expect(selectMachines(fleet, {})).toEqual([]);
  });
});
