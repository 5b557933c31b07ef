import { expect, test } from 'vitest';
import type * as z from 'zod';
import { byHand } from '../../../test/support/assess.ts';
import { birch, v } from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { hasValidWindow, instant, type moveRequest } from './move-request.ts';

const [notBefore, notAfter] = ['2026-11-28T02:00:00Z', '2026-11-28T02:00:01Z'];

test('a time must exist', () => {
  expect(instant.parse(notBefore)).toBe(notBefore);
  expect(instant.safeParse('2026-13-28T02:00:00Z').error?.issues).toMatchObject([
    { message: wording() },
  ]);
});

test.each<[string, Partial<z.output<typeof moveRequest>>, boolean]>([
  ['no window', { kind: 'failover', to: undefined }, true],
  ['a window of one second', { notBefore, notAfter }, true],
  ['only a start', { notBefore }, false],
  ['only an end', { notAfter }, false],
  ['an empty window', { notBefore, notAfter: notBefore }, false],
  ['an end before its start', { notBefore: notAfter, notAfter: notBefore }, false],
  ['a window and no target', { notBefore, notAfter, to: undefined }, false],
  ['a window for a failover', { notBefore, notAfter, kind: 'failover' }, false],
])('whether a request with %s is valid', (_, change, expected) => {
  const request = { validator: v, kind: 'switchover', to: birch, cause: byHand.cause } as const;
  expect(hasValidWindow({ ...request, ...change })).toBe(expected);
});
