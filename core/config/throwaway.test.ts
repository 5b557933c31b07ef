import { expect, test } from 'vitest';
import { robin, v } from '../../test/support/core.ts';
import { buildThrowawayConfig } from './throwaway.ts';

test('a throwaway validator moves quickly by itself, and names no real machine or endpoint', () => {
  expect(buildThrowawayConfig(v, robin)).toMatchObject({
    id: v,
    chain: {
      kind: 'systemd',
      progressPath: '/',
      progressPointer: '/signed',
      headPath: '/',
      headPointer: '/head',
    },
    holder: 'first',
    nodes: [
      { name: 'first', id: 'mi-00000001', principal: robin, power: false },
      { name: 'second', id: 'mi-00000002', principal: robin, power: false },
    ],
    vantages: [
      { name: 'a', url: 'https://a.invalid' },
      { name: 'b', url: 'https://b.invalid' },
    ],
    policy: { mode: 'auto', evidence: ['relinquished'] },
    timing: { fenceDeadlineMs: 15_000, verifyDeadlineMs: 15_000, quietWaitMs: 0 },
  });
});
