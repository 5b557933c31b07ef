import { describe, expect, test } from 'vitest';
import { hashJson } from '../../../core/canonical.ts';
import { makeConfig, robin, v, withOneNode } from '../../../test/support/core.ts';
import { get, onlyIf, put, stored } from '../../../test/support/aws/dynamo-requests.ts';
import { conditionFailed, tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import type { FakeResponse } from '../../../test/support/chains/wire.ts';
import { PastConfigs, isExported } from './past-configs.ts';

const setUp = (...responses: FakeResponse[]) => {
  const { sent, table } = tableWith(
    (_, index) => responses[index] ?? new Error('no response left'),
  );
  return { sent, records: new PastConfigs(table) };
};

describe('the previous configuration', () => {
  const pk = 'config#hub-1#before';

  test('is saved with the hash of its successor', async () => {
    const { sent, records } = setUp({});
    const config = makeConfig();
    const next = makeConfig(withOneNode);
    await records.savePrevious(config, next);
    expect(sent).toEqual([put(pk, { config, next: hashJson(next) })]);
  });
  test('is returned only for that hash', async () => {
    const config = makeConfig();
    const item = stored(pk, { config, next: 'abc' });
    const { sent, records } = setUp(item, item);
    expect(await records.readPrevious(v, 'abc')).toEqual(config);
    expect(sent).toEqual([get(pk)]);
    expect(await records.readPrevious(v, 'def')).toBeUndefined();
  });
  test('is missing before the first change', async () => {
    expect(await setUp({}).records.readPrevious(v, 'abc')).toBeUndefined();
  });
});

describe('a retirement', () => {
  const pk = 'config#hub-1';
  const makeRetirement = () => ({ config: makeConfig(), by: robin, atMs: 5 });
  const ifNotCarried = onlyIf(
    '#retired.#atMs = :atMs AND attribute_not_exists(#retired.#carriedTo)',
    ['retired', 'atMs', 'carriedTo'],
    { ':atMs': 5 },
  );

  test('is read from the item of the configuration', async () => {
    const retired = makeRetirement();
    const { sent, records } = setUp(stored(pk, { retired }));
    expect(await records.retirement(v)).toEqual(retired);
    expect(sent).toEqual([get(pk)]);
  });
  test('is missing for an unknown or enrolled validator', async () => {
    const { records } = setUp({}, stored(pk, { config: makeConfig(), hash: 'abc' }));
    expect(await records.retirement(v)).toBeUndefined();
    expect(await records.retirement(v)).toBeUndefined();
    expect(isExported(undefined)).toBe(false);
  });
  test('replaces only the expected configuration', async () => {
    const retired = makeRetirement();
    const { sent, records } = setUp({}, conditionFailed());
    expect(await records.retire(retired, 'abc')).toBe(true);
    expect(sent).toEqual([
      put(pk, { retired }, onlyIf('#hash = :over', ['hash'], { ':over': 'abc' })),
    ]);
    expect(await records.retire(retired, 'abc')).toBe(false);
  });
  test('records only once where the key went', async () => {
    const retired = makeRetirement();
    const { sent, records } = setUp({});
    expect(await records.markCarried(retired, 'hub-2')).toBe(true);
    expect(sent).toEqual([put(pk, { retired: { ...retired, carriedTo: 'hub-2' } }, ifNotCarried)]);
  });
  test('is undone only while the key has gone nowhere', async () => {
    const retired = makeRetirement();
    const { sent, records } = setUp({});
    expect(await records.restore(retired)).toBe(true);
    expect(sent).toEqual([
      put(pk, { config: retired.config, hash: hashJson(retired.config) }, ifNotCarried),
    ]);
  });
  test.each([
    [undefined, false],
    ['hub-2', false],
    ['arn:aws:kms:us-east-1:123456789012:key/other', true],
  ])('is an export only if the key went to another stack: %s', (carriedTo, expected) => {
    expect(isExported({ ...makeRetirement(), carriedTo })).toBe(expected);
  });
});
