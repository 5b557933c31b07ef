import { describe, expect, test } from 'vitest';
import { hashJson } from '../../../core/canonical.ts';
import { makeConfig, robin, v, withOneNode } from '../../../test/support/core.ts';
import { get, put, stored } from '../../../test/support/aws/dynamo-requests.ts';
import { tableWith } from '../../../test/support/aws/dynamo-wire.ts';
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
  test('is missing for an unknown or enrolled validator', async () => {
    const { records } = setUp({}, stored(pk, { config: makeConfig(), hash: 'abc' }));
    expect(await records.retirement(v)).toBeUndefined();
    expect(await records.retirement(v)).toBeUndefined();
    expect(isExported(undefined)).toBe(false);
  });
  test.each([
    [undefined, false],
    ['hub-2', false],
    ['arn:aws:kms:us-east-1:123456789012:key/other', true],
  ])('is an export only if the key went to another stack: %s', (carriedTo, expected) => {
    expect(isExported({ ...makeRetirement(), carriedTo })).toBe(expected);
  });
});
