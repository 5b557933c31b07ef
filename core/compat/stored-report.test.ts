import { expect, test } from 'vitest';
import { makeReport } from '../../test/support/core.ts';
import { toDistressFields } from '../guard/distress.ts';
import { reportsCrashLoop, reportsInterruption, reportsUnitDead } from './down-kind.ts';
import { nodeReport } from '../safety/report.ts';
import { releasedUnitDead } from './legacy-text.ts';
import { decodeReport, encodeReport } from './stored-report.ts';

const messages = [
  'a.service keeps crashing.',
  'a.service is inactive.',
  'systemd cannot keep the node running.',
  'it printed Starting: [kind=dead]',
  'x'.repeat(600),
];

test.each([
  ['interrupted', [true, false, false]],
  ['crash-loop', [false, true, false]],
  ['dead', [false, true, true]],
  [undefined, [false, false, false]],
] as const)('the kind %s decides, whatever the message says', (kind, expected) => {
  for (const message of messages) {
    const fields = toDistressFields({ code: 'ValidatorDown', message, ...(kind && { kind }) });
    const stored = nodeReport.parse(encodeReport(makeReport(fields)));
    const read = decodeReport(stored);
    expect([reportsInterruption(read), reportsCrashLoop(read), reportsUnitDead(read)]).toEqual(
      expected,
    );
    expect(read.distress?.slice(0, 400)).toBe(fields.distress?.slice(0, 400));
    expect(encodeReport(read)).toEqual(stored);
  }
});

test.each([null, 'ValidatorDown: a.service is inactive.', 'DiskFull: x [kind=dead]'])(
  'the distress %j has no kind, and stays as it is',
  (distress) => {
    const report = makeReport({ distress });
    expect([encodeReport(report), decodeReport(report)]).toEqual([report, report]);
  },
);

test('earlier functions still recognise a dead unit', () => {
  const report = makeReport({ distress: releasedUnitDead, downKind: 'dead' });
  expect(encodeReport(report).distress).toBe(releasedUnitDead);
});

test('a kind of a later release decides nothing', () => {
  expect(decodeReport(makeReport({ distress: 'ValidatorDown: x [kind=new]' })).downKind).toBe(
    'other',
  );
});
