import { describe, expect, test } from 'vitest';
import { registry } from '../../chains/registries/chains.ts';
import { yaml } from '../../test/support/core.ts';
import { errorNamed, wording } from '../../test/support/message-matchers.ts';
import { formatNodes } from '../../test/support/placement.ts';
import type { NodeConfig } from './config.ts';
import { parseLabel } from './placement.ts';
import { parseValidatorsFile } from './validators-file.ts';

const parseNode = (fields: Record<string, unknown>): NodeConfig | undefined =>
  parseValidatorsFile(yaml({ nodes: formatNodes({ amber: fields, birch: {} }) }), registry)
    .validators[0]?.nodes[0];

describe("a node's placement fields", () => {
  test('are stored as written, and have no default', () => {
    const fields = { priority: 0, labels: { site: 'fra', 'example.com/rack': '12' }, capacity: 8 };
    expect(parseNode(fields)).toMatchObject(fields);
    expect(Object.keys(parseNode({}) ?? {})).toEqual(['name', 'id', 'principal', 'power']);
    expect(parseNode({ labels: null })).not.toHaveProperty('labels');
  });

  const manyLabels = Object.fromEntries(Array.from({ length: 21 }, (_, n) => [`l${n}`, 'x']));
  test.each<[Record<string, unknown>, string]>([
    [{ priority: -1 }, wording('nodes.0.priority')],
    [{ priority: 1.5 }, wording()],
    [{ priority: null }, wording('nodes.0.priority')],
    [{ capacity: 0 }, wording('nodes.0.capacity')],
    [{ labels: { rack: 12 } }, wording('nodes.0.labels.rack', '12')],
    [{ labels: { site: false } }, wording('nodes.0.labels.site')],
    [{ labels: { site: 'fra 1' } }, wording('63')],
    [{ labels: { Site: 'fra' } }, wording()],
    [{ labels: ['site=fra'] }, wording()],
    [{ labels: manyLabels }, wording('20')],
  ])('refuse %j', (fields, message) => {
    expect(() => parseNode(fields)).toThrow(errorNamed('ConfigInvalid', message));
  });
});

describe('--label', () => {
  test('is a key and a value', () => {
    expect(parseLabel('site=fra')).toEqual({ key: 'site', value: 'fra' });
  });

  test.each([
    ['site', 'KEY=VALUE'],
    ['site=fra,rack=1', 'KEY=VALUE'],
    ['site=fra=1', 'KEY=VALUE'],
    ['=fra', wording()],
    ['site=', wording('63')],
  ])('refuses %s', (text, expected) => {
    expect(() => parseLabel(text)).toThrow(errorNamed('InputInvalid', '--label', text, expected));
    expect(() => parseLabel(text)).toThrow(
      expect.objectContaining({
        code: 'InputInvalid',
        field: '--label',
        fix: wording('--label', 'site=fra'),
      }),
    );
  });
});
