import { describe, expect, test } from 'vitest';
import { parseYaml } from './yaml.ts';
import { expectFailure } from '../../test/support/cli/messages.ts';

const expectRefused = (text: string) => expectFailure(() => parseYaml(text, 'f'), 'ConfigInvalid');

describe('the text of validators.yaml', () => {
  test('complex keys are refused immediately, because nested ones take the library minutes', async () => {
    await expectRefused('{'.repeat(50) + '}'.repeat(50));
    await expectRefused('? [a]\n: b');
  });
  test('a map with very many keys is refused', async () => {
    const keys = Array.from({ length: 4_000 }, (_, index) => `k${index}: 1`).join('\n');
    await expectRefused(keys);
  });
  test('the limit on keys applies to each map, not to the file', () => {
    const map = Object.fromEntries(Array.from({ length: 1_000 }, (_, index) => [`k${index}`, 1]));
    expect(parseYaml(JSON.stringify([map, map, map]), 'f')).toEqual([map, map, map]);
  });
  test('a map may merge twice and override a merged key', () => {
    const text = 'a: &a {x: 1}\nb: &b {y: 2}\nc: {<<: *a, <<: *b, x: 3}';
    expect(parseYaml(text, 'f')).toMatchObject({ c: { x: 3, y: 2 } });
  });
  test('a duplicate key and a second document are refused', async () => {
    await expectRefused('a: 1\na: 2');
    await expectRefused('a: 1\n---\na: 2');
  });
  test('aliases are read, but alias bombs are refused', async () => {
    expect(parseYaml('a: &x [1]\nb: *x', 'f')).toEqual({ a: [1], b: [1] });
    const bomb = Array.from(
      { length: 20 },
      (_, index) => `l${index + 1}: &l${index + 1} [*l${index}, *l${index}]`,
    ).join('\n');
    await expectRefused(`l0: &l0 [x]\n${bomb}`);
  });
  test('the error message is short', () => {
    expect(() => parseYaml(`a: ${'!'.repeat(10_000)}`, 'f')).toThrow(
      expect.objectContaining({ message: expect.stringMatching(/^.{1,400}$/) as string }) as Error,
    );
  });
});

test.each([
  ['many accounts', { accounts: Array(10_000).fill({ address: 'a'.repeat(200) }) }],
  ['one contract', { code: 'a'.repeat(2_000_000) }],
])('a genesis file with %s is refused at the section that is too large', (_, state) => {
  const text = JSON.stringify({ validators: [], app_state: state }, null, 2);
  expect(() => parseYaml(text, 'genesis.json')).toThrow(/^genesis\.json:3:3/);
});

test.each(['validators', 'chain'])('the section %s may list many keys', (section) => {
  const keys = Array<string>(11_000).fill(`0x${'a'.repeat(96)}`);
  const text = `${section}:\n  keys: [${keys.join()}]`;
  expect(parseYaml(text, 'f')).toEqual({ [section]: { keys } });
});
