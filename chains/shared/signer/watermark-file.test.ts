import { describe, expect, test } from 'vitest';
import { parseSignState } from './watermark-file.ts';

const detail = { content: 'a'.repeat(64), signature: 'AA==', seconds: '-62135596800', nanos: 5 };
const fileWith = (change: Record<string, unknown>): string =>
  `{"kind":"consensus","height":5,"round":0,"step":2}\n${JSON.stringify({ ...detail, ...change })}\n`;

describe('a stored signature', () => {
  test.each([
    {},
    { seconds: '9223372036854775807' },
    { seconds: '-9223372036854775808' },
    { nanos: 2_147_483_647 },
  ])('with %j can be repeated', (change) => {
    expect(parseSignState(fileWith(change), 'x').detail).toEqual({ ...detail, ...change });
  });
  test.each([
    { seconds: '9223372036854775808' },
    { seconds: '1'.repeat(20) },
    { nanos: 2_147_483_648 },
    { nanos: -2_147_483_649 },
  ])(
    'with %j fits no frame, so the file is rejected on load instead of at the next vote',
    (change) => {
      expect(() => parseSignState(fileWith(change), 'x')).toThrow(
        expect.objectContaining({ code: 'GuardRefused' }),
      );
    },
  );
});
