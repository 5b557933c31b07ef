import { describe, expect, test } from 'vitest';
import { makeReport } from '../../test/support/core.ts';
import type { NodeReport } from './report.ts';
import {
  findWriterRecord,
  hasEnded,
  isFromThisDisk,
  isStatedEnded,
  withClosed,
  withTakeover,
  type Location,
  type WriterRecord,
  type WriterRecords,
} from './writer-record.ts';

const writer = 'b'.repeat(32);
const other = 'a'.repeat(32);
const stored = (options: Partial<NodeReport> = {}): NodeReport =>
  makeReport({ writer, sequence: 7, after: 6, ...options });
const boot = { machine: 'i-1', id: 'boot 1' };
const record: WriterRecord = { writer, acked: 7, sent: 9, place: 'boot 1 net 1', boot };
const here: Location = { place: 'boot 1 net 1', boot };

describe('a report is from this disk', () => {
  test.each<[string, Partial<NodeReport>, boolean]>([
    ['the last one acknowledged', {}, true],
    ['one that was in flight', { sequence: 8, after: 7 }, true],
    ['the last of several attempts', { sequence: 9, after: 7 }, true],
    ['not one that this disk never sent', { sequence: 10, after: 7 }, false],
    ["not a clone's second one, although its number was sent", { sequence: 9, after: 8 }, false],
    ['not an earlier one, from a restored table', { sequence: 6, after: 5 }, false],
    ["not another guard's", { writer: other }, false],
  ])('%s', (_, fields, expected) => {
    expect(isFromThisDisk(stored(fields), record)).toBe(expected);
    expect(hasEnded(stored(fields), record, here)).toBe(expected);
    expect(hasEnded(stored(fields), { ...record, closed: true }, here)).toBe(expected);
  });
  test('not without a record', () => {
    expect(isFromThisDisk(stored(), null)).toBe(false);
    expect(hasEnded(stored(), null, here)).toBe(false);
  });
});

describe('the previous guard has ended', () => {
  const rebooted = { place: 'boot 2 net 1', boot: { machine: 'i-1', id: 'boot 2' } };
  const copy = { place: 'boot 2 net 1', boot: { machine: 'i-2', id: 'boot 2' } };
  const unknown = { place: 'boot 2 net 1', boot: null };
  test.each<[string, Partial<WriterRecord>, Location, boolean]>([
    ['in a new boot of the same machine', {}, rebooted, true],
    ['on a copy, if it closed before the copy was made', { closed: true }, copy, true],
    ['on an unidentified machine, if it closed', { closed: true, boot: null }, unknown, true],
    ['not on a copy', { closed: false }, copy, false],
    ['not in another container of the same boot', {}, { place: 'boot 1 net 2', boot }, false],
    ['not if this machine is unidentified', {}, unknown, false],
    ['not if its machine was unidentified', { boot: null }, rebooted, false],
    ['not if neither is identified', { boot: null }, unknown, false],
    ['not if the lock scope is unknown', { place: '' }, { place: null, boot: null }, false],
  ])('%s', (_, fields, location, expected) => {
    expect(hasEnded(stored(), { ...record, ...fields }, location)).toBe(expected);
  });
  test("an operator's statement applies to one writer id", () => {
    expect(isStatedEnded(stored(), writer)).toBe(true);
    expect(isStatedEnded(stored(), other)).toBe(false);
    expect(isStatedEnded(stored(), null)).toBe(false);
    expect(isStatedEnded(makeReport(), null)).toBe(false);
  });
});

describe('the records on a disk', () => {
  const last = { writer, acked: 20, sent: 21, place: record.place };
  const records: WriterRecords = { last, takeovers: [record] };
  const attempt = (id: string, sent = 21): WriterRecord => ({ ...record, writer: id, sent });

  test("give a guard's latest counters together with its boot", () => {
    expect(findWriterRecord(records, writer)).toEqual({ ...last, boot });
    expect(findWriterRecord({ last, takeovers: [] }, writer)).toEqual(last);
    expect(findWriterRecord(records, other)).toBeNull();
    expect(findWriterRecord({ last: null, takeovers: [] }, undefined)).toBeNull();
  });
  test('know both guards during a takeover, and the latest attempt of each', () => {
    const during = withTakeover(withTakeover(records, attempt(other)), attempt(other, 22));
    expect(findWriterRecord(during, other)).toEqual(attempt(other, 22));
    expect(findWriterRecord(during, writer)).toEqual({ ...last, boot });
  });
  test('keep the last writer and the eight latest attempts', () => {
    const ids = Array.from({ length: 20 }, (_, index) => String(index));
    const { takeovers } = ids.reduce((all, id) => withTakeover(all, attempt(id)), records);
    expect(takeovers.map((entry) => entry.writer)).toEqual([writer, ...ids.slice(-8)]);
  });
  test('mark only the guard that closed', () => {
    const closed = withClosed(withTakeover(records, attempt(other)), other);
    expect(findWriterRecord(closed, other)?.closed).toBe(true);
    expect(findWriterRecord(closed, writer)?.closed).toBeUndefined();
  });
});

test('a disk whose guards never reported keeps the last eight takeovers', () => {
  const attempts = [...'123456789'].map((digit) => ({ ...record, writer: digit.repeat(32) }));
  const none: WriterRecords = { last: null, takeovers: [] };
  expect(attempts.reduce((all, next) => withTakeover(all, next), none).takeovers).toEqual(
    attempts.slice(1),
  );
});

test('a guard that died before its first reply outlasts any number of attempts to replace it', () => {
  let records = withTakeover({ last: null, takeovers: [] }, record);
  for (let attempt = 0; attempt < 30; attempt += 1) {
    records = withTakeover(records, { ...record, writer: String(attempt) }, writer);
  }
  expect(findWriterRecord(records, writer)).toEqual(record);
});
