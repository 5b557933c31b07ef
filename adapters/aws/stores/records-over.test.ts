import { describe, expect, test } from 'vitest';
import { hashJson } from '../../../core/canonical.ts';
import { validatorConfig } from '../../../core/config/config.ts';
import type { PlannedMove } from '../../../core/failover/requests/planned-move.ts';
import { alex, birch, makeConfig, run, v } from '../../../test/support/core.ts';
import { Refusal } from '../../../test/support/chains/wire.ts';
import { conditionFailed, recordsWith } from '../../../test/support/aws/dynamo-wire.ts';
import { toItem } from './items.ts';

/** Writes that are conditional on exactly what was read. */

const planned: PlannedMove = {
  execution: run('one'),
  to: birch,
  notBeforeMs: 1,
  notAfterMs: 2,
  by: alex,
  reason: 'Upgrade.',
};

describe('a configuration', () => {
  const config = validatorConfig.parse(makeConfig());
  const item = toItem({ config: makeConfig(), hash: hashJson(makeConfig()), pk: 'config#hub-1' });
  test.each<[string | null, Record<string, unknown>]>([
    [
      null,
      {
        ConditionExpression: 'attribute_not_exists(#pk)',
        ExpressionAttributeNames: { '#pk': 'pk' },
      },
    ],
    [
      'a'.repeat(64),
      {
        ConditionExpression: '#hash = :over',
        ExpressionAttributeNames: { '#hash': 'hash' },
        ExpressionAttributeValues: toItem({ ':over': 'a'.repeat(64) }),
      },
    ],
  ])('is written over %j and nothing else', async (over, condition) => {
    const { sent, records } = recordsWith(() => ({}));
    expect(await records.writeConfig(config, { over })).toBe(true);
    expect(sent.map(({ input }) => input)).toEqual([
      {
        TableName: 'baton',
        Item: item,
        ...condition,
        ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
      },
    ]);
  });
  test('that has changed is reported, unless the same write happened earlier', async () => {
    expect(
      await recordsWith(() =>
        conditionFailed({ pk: 'config#hub-1', hash: 'b' }),
      ).records.writeConfig(config, { over: null }),
    ).toBe(false);
    const { records } = recordsWith(
      () => new Refusal('ConditionalCheckFailedException', { Item: item }),
    );
    expect(await records.writeConfig(config, { over: null })).toBe(true);
  });
  test('is overwritten unconditionally if no hash is given', async () => {
    expect(await recordsWith(() => ({})).records.writeConfig(config)).toBe(true);
  });
});

describe('a planned move', () => {
  const item = toItem({ ...planned, pk: 'planned#hub-1' });
  test.each<[string | undefined, Record<string, unknown>]>([
    [
      undefined,
      {
        ConditionExpression: 'attribute_not_exists(#pk)',
        ExpressionAttributeNames: { '#pk': 'pk' },
      },
    ],
    [
      'zero',
      {
        ConditionExpression: '#execution = :over',
        ExpressionAttributeNames: { '#execution': 'execution' },
        ExpressionAttributeValues: toItem({ ':over': 'zero' }),
      },
    ],
  ])('is written over that of %j and no other', async (over, condition) => {
    const { sent, records } = recordsWith(() => ({}));
    expect(await records.writePlanned(v, planned, over === undefined ? undefined : run(over))).toBe(
      true,
    );
    expect(sent.map(({ input }) => input)).toEqual([
      {
        TableName: 'baton',
        Item: item,
        ...condition,
        ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
      },
    ]);
  });
  test('is refused if another is stored', async () => {
    expect(
      await recordsWith(() => conditionFailed({ pk: 'planned#hub-1' })).records.writePlanned(
        v,
        planned,
        undefined,
      ),
    ).toBe(false);
  });
});
