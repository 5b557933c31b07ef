import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { realDisk } from '../../chains/shared/signer/watermark-file.ts';
import { tempDirForTest } from '../../test/support/temp-dir.ts';
import { WriterFile, getLockScope } from './writer-file.ts';

const folder = (): string => tempDirForTest('baton-memory-');
const writer = 'a'.repeat(32);

test('the saved record and its lock scope are available to the next guard on this machine', async () => {
  const stateDir = folder();
  const file = new WriterFile({ stateDir, place: 'boot 1' });
  expect(file.last).toBe(null);
  await file.save({ writer, acked: 7, sent: 7 });
  expect(new WriterFile({ stateDir, place: 'boot 2' }).last).toEqual({
    writer,
    acked: 7,
    sent: 7,
    place: 'boot 1',
  });
  expect(readFileSync(join(stateDir, 'writer.json'), 'utf8')).toBe(
    `{"writer":"${writer}","acked":7,"sent":7,"place":"boot 1"}`,
  );
});

test('the next guard finds the boot of a takeover, and whether that guard has closed', async () => {
  const stateDir = folder();
  const boot = { machine: 'i-1', id: 'boot 1' };
  const find = () => new WriterFile({ stateDir, place: 'boot 2' }).find(writer);
  const file = new WriterFile({ stateDir, place: 'boot 1', boot });
  file.saveTakeover({ writer, acked: 6, sent: 7 });
  expect(find()).toEqual({ writer, acked: 6, sent: 7, place: 'boot 1', boot, closed: false });
  await file.save({ writer, acked: 9, sent: 9 });
  file.saveClosed(writer);
  expect(find()).toEqual({ writer, acked: 9, sent: 9, place: 'boot 1', boot, closed: true });
  writeFileSync(join(stateDir, 'takeovers.json'), '[{');
  expect(find()).toEqual({ writer, acked: 9, sent: 9, place: 'boot 1' });
});

test('reads the writer id that an operator stated to have exited', () => {
  const stateDir = folder();
  expect(new WriterFile({ stateDir, place: null }).statedEnded).toBe(null);
  writeFileSync(join(stateDir, 'ended'), `${writer}\n`);
  expect(new WriterFile({ stateDir, place: null }).statedEnded).toBe(writer);
});

test.each([
  '',
  '{',
  'null',
  '{"writer":"a"}',
  '{"writer":"a","acked":1,"sent":1,"place":"p","more":1}',
])('%j yields no record', (text) => {
  const stateDir = folder();
  writeFileSync(join(stateDir, 'writer.json'), text);
  expect(new WriterFile({ stateDir, place: 'boot 1' }).last).toBe(null);
});

test('a failed write keeps the old record, so the next guard waits', async () => {
  const stateDir = folder();
  await new WriterFile({ stateDir, place: 'boot 1' }).save({ writer, acked: 7, sent: 7 });
  const full = {
    ...realDisk,
    openSync: () => {
      throw new Error('ENOSPC');
    },
  };
  await new WriterFile({ stateDir, place: 'boot 1', disk: full }).save({
    writer,
    acked: 8,
    sent: 8,
  });
  expect(new WriterFile({ stateDir, place: 'boot 1' }).last).toMatchObject({ acked: 7 });
});

test('the lock scope is this boot and this network namespace', () => {
  expect(getLockScope()).toMatch(/^[0-9a-f-]{36} net:\[\d+\]$/);
  expect(getLockScope()).toBe(getLockScope());
});
