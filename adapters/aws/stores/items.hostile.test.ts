import type { AttributeValue } from '@aws-sdk/client-dynamodb';
import { describe, expect, test } from 'vitest';
import { lease } from '../../../core/safety/lease.ts';
import { nodeReport } from '../../../core/safety/report.ts';
import { makeLease, makeReport } from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { fromItem, toItem } from './items.ts';

/**
 * Items found by the fuzzer. Each must fail with LeaseInvalid, not with another error or a value.
 */

const leaseItem = (field: string, value: AttributeValue) => ({
  ...toItem({ ...makeLease() }),
  [field]: value,
});

describe('an item that cannot be trusted', () => {
  test.each<[string, AttributeValue]>([
    ['a number with a part that a double does not hold', { N: '9007199254740993.5' }],
    ['a number that is only nearly whole', { N: '1.00000000000000000001' }],
    ['a number beyond a double', { N: '9007199254740993' }],
    ['a number beyond every double', { N: `1${'0'.repeat(400)}` }],
    ['a type that is not known', { $unknown: ['X', 1] } as unknown as AttributeValue],
    ['a value without a type', {} as AttributeValue],
  ])('%s', (_, value) => {
    expect(() => fromItem(leaseItem('term', value), lease, 'lease#hub-1')).toThrow(
      expect.objectContaining({ code: 'LeaseInvalid' }),
    );
  });
  test('fields hidden in a prototype', () => {
    const item = toItem({ ...makeReport() });
    const hidden = JSON.parse(
      '{"__proto__":{"M":{"term":{"N":"2"},"watermark":{"NULL":true}}}}',
    ) as Record<string, AttributeValue>;
    expect(() => fromItem({ ...item, relinquished: { M: hidden } }, nodeReport, 'node')).toThrow(
      expect.objectContaining({ code: 'LeaseInvalid' }),
    );
    expect(() => fromItem({ ...item, list: { L: [{ M: hidden }] } }, nodeReport, 'node')).toThrow(
      wording('LeaseInvalid'),
    );
  });
  test('integers and fractions that fit in a double are read unchanged', () => {
    expect(fromItem(leaseItem('term', { N: '9007199254740991' }), lease, 'x').term).toBe(
      Number.MAX_SAFE_INTEGER,
    );
    expect(
      fromItem(toItem({ ...makeReport({ diskFreeBytes: 0.5 }) }), nodeReport, 'x').diskFreeBytes,
    ).toBe(0.5);
  });
});

test("the reason why an item cannot be read is the error's cause", () => {
  const getCause = (field: string, value: AttributeValue): unknown => {
    try {
      return fromItem(leaseItem(field, value), lease, 'lease#hub-1');
    } catch (error) {
      return (error as Error).cause;
    }
  };
  expect(getCause('term', { N: '9007199254740993' })).toEqual(wording());
  expect(
    getCause('evidence', {
      M: JSON.parse('{"__proto__":{"N":"1"}}') as Record<string, AttributeValue>,
    }),
  ).toEqual(wording('__proto__'));
});
