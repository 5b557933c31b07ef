import { describe, expect, test } from 'vitest';
import { registry } from '../../chains/registry.ts';
import { yaml } from '../../test/support/core.ts';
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
    [{ priority: -1 }, 'nodes.0.priority is -1: expected at least 0'],
    [{ priority: 1.5 }, 'expected a whole number'],
    [{ priority: null }, 'nodes.0.priority is empty'],
    [{ capacity: 0 }, 'nodes.0.capacity is 0: expected at least 1'],
    [{ labels: { rack: 12 } }, 'nodes.0.labels.rack is 12: expected text'],
    [{ labels: { site: false } }, 'nodes.0.labels.site is false: expected text'],
    [{ labels: { site: 'fra 1' } }, 'expected 1–63 of A–Z'],
    [{ labels: { Site: 'fra' } }, 'expected a label name'],
    [{ labels: ['site=fra'] }, 'expected a section with fields'],
    [{ labels: manyLabels }, 'expected at most 20 labels'],
  ])('refuse %j', (fields, message) => {
    expect(() => parseNode(fields)).toThrow(message);
  });
});

describe('--label', () => {
  test('is a key and a value', () => {
    expect(parseLabel('site=fra')).toEqual({ key: 'site', value: 'fra' });
  });

  test.each([
    ['site', 'expected one KEY=VALUE'],
    ['site=fra,rack=1', 'expected one KEY=VALUE'],
    ['site=fra=1', 'expected one KEY=VALUE'],
    ['=fra', 'expected a label name'],
    ['site=', 'expected 1–63 of A–Z'],
  ])('refuses %s', (text, expected) => {
    expect(() => parseLabel(text)).toThrow(`--label is "${text}": ${expected}`);
    expect(() => parseLabel(text)).toThrow(
      expect.objectContaining({
        code: 'InputInvalid',
        field: '--label',
        fix: 'Write it like --label site=fra. Repeat the option for several labels.',
      }),
    );
  });
});
