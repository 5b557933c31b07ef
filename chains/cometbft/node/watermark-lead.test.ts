import { expect, test } from 'vitest';
import { monotonicMs } from '../../../core/safety/time.ts';
import { WatermarkLead } from './watermark-lead.ts';

const at = (height: number) => ({ kind: 'consensus', height, round: 0, step: 3 }) as const;

test.each([
  ['a signer at the head', { last: 101, given: 50 }, undefined],
  ['the wait for a starting watermark', { last: 200, given: 200 }, undefined],
  ['a node that catches up', { last: 900, given: 50, synced: false }, undefined],
  ['a chain before its first block', { last: 900, given: 50, height: 0 }, undefined],
  ['heights that have restarted', { last: 200, given: 50 }, 'DutiesRefused'],
  ['a far starting watermark', { last: 900, given: 900 }, 'DutiesRefused'],
  ['a far arbiter', { last: 101, given: 900 }, 'DutiesRefused'],
])('%s', (_, { last, given, ...node }, code) => {
  let nowMs = 0;
  const lead = new WatermarkLead({ monotonicMs: () => monotonicMs(nowMs) });
  const health = { synced: true, height: 100, distress: null, ...node };
  const watermarks = { last: at(last), given: at(given) };
  expect(lead.check(health, watermarks)).toBe(null);
  nowMs = 600_000;
  expect(lead.check(health, watermarks)?.code).toBe(code);
});
