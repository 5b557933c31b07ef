import type { AttributeValue } from '@aws-sdk/client-dynamodb';
import type { Plain } from './mutate.ts';
import type { Random } from './random.ts';

/** Converts to and from DynamoDB items, independently of the SDK's converter. */

export type Item = Record<string, AttributeValue>;

/** DynamoDB writes numbers without an exponent. */
const toDecimal = (value: number): string =>
  Number.isInteger(value)
    ? BigInt(value).toString()
    : Math.abs(value) < 1e-6
      ? '0.0000001'
      : String(value);

export const toAttribute = (value: unknown): AttributeValue => {
  if (value === null || value === undefined) return { NULL: true };
  if (typeof value === 'boolean') return { BOOL: value };
  if (typeof value === 'number') {
    return Number.isFinite(value) ? { N: toDecimal(value) } : { S: String(value) };
  }
  if (Array.isArray(value)) return { L: value.map(toAttribute) };
  if (typeof value === 'object') return { M: toItem(value as Plain) };
  return { S: value as string };
};

export const toItem = (value: Plain): Item => {
  const made: Item = {};
  for (const [key, item] of Object.entries(value)) {
    if (item === undefined) continue;
    Object.defineProperty(made, key, {
      value: toAttribute(item),
      enumerable: true,
      configurable: true,
      writable: true,
    });
  }
  return made;
};

/**
 * The attribute's plain value, or undefined if Baton never stores such a value. Numbers must be
 * exact.
 */
export const fromAttribute = (value: AttributeValue): { plain: unknown } | undefined => {
  const [kind, ...more] = Object.keys(value);
  if (more.length > 0) return undefined;
  if (kind === 'NULL') return { plain: null };
  if (kind === 'BOOL') return { plain: value.BOOL };
  if (kind === 'S') return { plain: value.S };
  if (kind === 'N') {
    const text = value.N ?? '';
    const number = Number(text);
    return Number.isInteger(number) && toDecimal(number) !== text ? undefined : { plain: number };
  }
  if (kind === 'L') {
    const list = (value.L ?? []).map(fromAttribute);
    return list.includes(undefined) ? undefined : { plain: list.map((item) => item?.plain) };
  }
  if (kind !== 'M') return undefined;
  const made = {};
  for (const [key, item] of Object.entries(value.M ?? {})) {
    const read = fromAttribute(item);
    if (read === undefined) return undefined;
    Object.defineProperty(made, key, {
      value: read.plain,
      enumerable: true,
      configurable: true,
      writable: true,
    });
  }
  return { plain: made };
};

const oddAttribute = (random: Random): AttributeValue =>
  random.pick<AttributeValue>([
    { N: '9007199254740992' },
    { N: '9007199254740993.5' },
    { N: '1.00000000000000000001' },
    { N: '-12345678901234567890.25' },
    { N: `1${'0'.repeat(125)}` },
    { N: '0.00000000000000000000000000000000001' },
    { B: new Uint8Array([1, 2]) },
    { SS: ['a'] },
    { NS: ['1', '2'] },
    { BS: [new Uint8Array([1])] },
    { L: [] },
    { M: {} },
    {} as AttributeValue,
    { $unknown: ['X', 1] } as unknown as AttributeValue,
  ]);

/** Applies one mutation to the wire format. */
export const mutateItem = (random: Random, item: Item): Item => {
  const keys = Object.keys(item);
  if (keys.length === 0) return { x: oddAttribute(random) };
  const key = random.pick(keys);
  const value = item[key] as AttributeValue;
  if (value.M !== undefined && !random.once(3)) {
    return { ...item, [key]: { M: mutateItem(random, value.M) } };
  }
  switch (random.below(4)) {
    case 0: {
      // A converter that assigns keys blindly would turn these into inherited fields.
      const hidden = Object.defineProperty({}, '__proto__', {
        value: { M: item },
        enumerable: true,
        configurable: true,
        writable: true,
      }) as Item;
      return value.M === undefined
        ? { ...item, [key]: oddAttribute(random) }
        : { ...item, [key]: { M: Object.assign(hidden, {}) } };
    }
    case 1:
      return value.M === undefined
        ? { ...item, [key]: oddAttribute(random) }
        : {
            ...item,
            [key]: {
              M: Object.defineProperty({}, '__proto__', {
                value: { M: value.M },
                enumerable: true,
                configurable: true,
                writable: true,
              }),
            },
          };
    case 2:
      return value.N === undefined
        ? { ...item, [key]: oddAttribute(random) }
        : { ...item, [key]: { S: value.N } };
    default:
      return { ...item, [key]: oddAttribute(random) };
  }
};
