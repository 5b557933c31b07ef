import { describe, expect, test } from 'vitest';
import { amber, birch, cedar } from '../../test/support/core.ts';
import { daisy, makePlaced } from '../../test/support/placement.ts';
import { parseLabel } from '../config/placement.ts';
import { listMachines, selectMachines } from './machines.ts';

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
    [['ambre'], [], 'no node has the name or id "ambre"', 'Did you mean amber?'],
    [
      ['birch'],
      [],
      `birch is the name of 2 machines: ${birch} for a, ${daisy} for b`,
      'Name the machine by its id instead.',
    ],
    [[], ['site=fro'], 'no node has the label site=fro', 'Did you mean site=fra?'],
    [
      [],
      ['site=ams', 'rack=1'],
      'no machine has all of the labels site=ams, rack=1',
      'Give fewer labels, or name the machines.',
    ],
  ])('refuses %j with the labels %j', (names, labels, message, fix) => {
    expect(() => select(names, labels)).toThrow(
      expect.objectContaining({ code: 'InputInvalid', message, fix }) as Error,
    );
  });
});
