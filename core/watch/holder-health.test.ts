import { expect, test } from 'vitest';
import { amber, birch, makeReport, v } from '../../test/support/core.ts';
import type { ValidatorId } from '../safety/ids.ts';
import type { NodeReport } from '../safety/report.ts';
import { durationMs } from '../safety/time.ts';
import { getHolderHealth, isSameReport, type HolderHealth } from './holder-health.ts';

const ref = { validator: v, node: amber, sequence: 7 };

test.each([
  [ref, { ...ref }, true],
  [ref, { ...ref, validator: 'hub-2' as ValidatorId }, false],
  [ref, { ...ref, node: birch }, false],
  [ref, { ...ref, sequence: 8 }, false],
  [ref, undefined, false],
  [undefined, undefined, false],
])('%j and %j are the same report: %s', (a, b, expected) => {
  expect(isSameReport(a, b)).toBe(expected);
});

test.each<[Partial<NodeReport>, number, HolderHealth]>([
  [{ sequence: 8 }, 9_000, 'well'],
  [{ sequence: 8, synced: false }, 9_000, 'unknown'],
  [{ sequence: 8, signing: false }, 9_000, 'down'],
  [{ distress: 'ValidatorDown: no response.' }, 0, 'down'],
  [{}, 3_299, 'unknown'],
  [{}, 3_300, 'silent'],
  [{ distress: 'ValidatorDown: systemd cannot keep the node running.' }, 9_000, 'dead'],
  [{ distress: 'FloorHolds: the chain waits.' }, 9_000, 'well'],
])('a holder that shows %j, %i ms after the signal, is %s', (fields, sinceCallMs, expected) => {
  const reports = { before: makeReport({ sequence: 7 }), now: makeReport(fields), sinceCallMs };
  expect(getHolderHealth(reports, { pollMs: durationMs(3_000) })).toBe(expected);
});
