import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { formatFacts } from '../../../core/guard/installed-facts.ts';
import type { ScriptResult } from './document.ts';
import { FakeNode } from './fake-node.ts';

/**
 * Late commands and restored disks: the documents store the highest term seen, and compare the
 * watermark.
 */

let node: FakeNode;
const run = (name: string, term: number, options: Record<string, string> = {}): ScriptResult =>
  node.run(name, { SSM_Term: String(term), ...options });
const nodePath = (file: string): string => join(node.root, file);
const state = 'var/lib/baton/hub-1';
const readTermFile = (): string => readFileSync(nodePath(`${state}/term`), 'utf8');
const isMasked = (): boolean => existsSync(nodePath('state/x.service.masked'));
const oldTermError = { code: 1, last: { ok: false, code: 'OldTerm' } };

beforeEach(() => {
  node = new FakeNode();
});
afterEach(() => {
  node.remove();
});

describe('the highest term seen', () => {
  test('is stored by each command', () => {
    expect(run('fence', 2).code).toBe(0);
    expect(readTermFile()).toBe('2 fenced\n');
    expect(run('rejoin', 2).code).toBe(0);
    expect(readTermFile()).toBe('2 rejoined\n');
    expect(run('fence', 10).code).toBe(0);
    expect(readTermFile()).toBe('10 fenced\n');
  });
  test("a late rejoin for an old term does not undo a newer term's fence", () => {
    run('fence', 10);
    expect(run('rejoin', 9)).toMatchObject({
      ...oldTermError,
      last: { reason: 'this node has seen term 10: term 9 is over' },
    });
    expect([isMasked(), readTermFile()]).toEqual([true, '10 fenced\n']);
    expect(run('rejoin', 10)).toMatchObject({ code: 0 });
    expect(isMasked()).toBe(false);
  });
  test.each([
    ['of an older term', '5 rejoined'],
    ['of the term in which it has rejoined', '4 rejoined'],
    ['of the term that its guard holds', '4 held'],
    ['of a term before the one that its guard holds', '6 held'],
  ])('a late fence %s stops nothing', (_, seen) => {
    writeFileSync(nodePath(`${state}/term`), `${seen}\n`);
    expect(run('fence', 4)).toMatchObject(oldTermError);
    expect([isMasked(), existsSync(nodePath('run/baton/hub-1/key')), readTermFile()]).toEqual([
      false,
      true,
      `${seen}\n`,
    ]);
  });
  test('if it is unreadable, fences proceed and rejoins are refused', () => {
    writeFileSync(nodePath(`${state}/term`), 'nonsense\n');
    expect(run('rejoin', 9)).toMatchObject(oldTermError);
    expect(run('fence', 4)).toMatchObject({ code: 0, last: { ok: true } });
    expect(readTermFile()).toBe('4 fenced\n');
  });
  test('if it cannot be stored, everything is stopped but there is no proof', () => {
    writeFileSync(nodePath('bin/sync'), '#!/bin/sh\nexit 1\n');
    chmodSync(nodePath('bin/sync'), 0o755);
    expect(run('fence', 4)).toMatchObject({
      code: 1,
      last: { ok: false, reason: 'the term cannot be kept on this node' },
    });
    expect([isMasked(), existsSync(nodePath('run/baton/hub-1/key'))]).toEqual([true, false]);
    expect(run('rejoin', 4)).toMatchObject({
      code: 1,
      last: { reason: 'the term cannot be kept on this node' },
    });
    expect(isMasked()).toBe(true);
  });
  test('with two concurrent commands, the fence still stops everything but proves nothing, and the rejoin does nothing', async () => {
    writeFileSync(nodePath('bin/flock'), '#!/bin/sh\nexit 1\n', { mode: 0o755 });
    expect(run('fence', 4)).toMatchObject({
      code: 1,
      last: { ok: false, reason: expect.stringContaining('another command') as string },
    });
    expect(isMasked()).toBe(true);
    expect(run('rejoin', 4)).toMatchObject({
      code: 1,
      last: { reason: 'another command of this validator is at work' },
    });
    expect(isMasked()).toBe(true);
    rmSync(nodePath('bin/flock'));
    const other = spawn('flock', [nodePath(`${state}/lock`), 'sleep', '1']);
    await once(other, 'spawn');
    expect(run('rejoin', 4)).toMatchObject({ code: 0 });
  });
});

describe('the watermark of a rejoining node', () => {
  const writeWatermark = (height: number, round = 0, step = 3): void =>
    writeFileSync(
      nodePath(`${state}/watermark.json`),
      `${JSON.stringify({ kind: 'consensus', height, round, step })}\n{"content":"x"}\n`,
    );
  const bounds = { SSM_Least: 'consensus-90-0-3', SSM_Most: 'consensus-102-2147483647-3' };
  beforeEach(() => {
    run('fence', 4);
  });
  test.each([
    ['as its fence proved it', 90, 0, 3],
    ['between', 95, 1, 1],
    ['at the starting watermark', 102, 2_147_483_647, 3],
  ])('%s', (_, height, round, step) => {
    writeWatermark(height, round, step);
    expect(run('rejoin', 4, bounds)).toMatchObject({ code: 0 });
  });
  test.each([
    ['of a snapshot', 'WatermarkBehind', () => writeWatermark(89, 7, 3)],
    ['one step behind', 'WatermarkBehind', () => writeWatermark(90, 0, 2)],
    [
      'above the starting watermark: it signed after its fence',
      'WatermarkAhead',
      () => writeWatermark(103, 0, 1),
    ],
    ['that is gone', 'WatermarkUnknown', () => undefined],
    [
      'that cannot be read',
      'WatermarkUnknown',
      () => writeFileSync(nodePath(`${state}/watermark.json`), '{}\n'),
    ],
    [
      'of another kind',
      'WatermarkUnknown',
      () => writeFileSync(nodePath(`${state}/watermark.json`), '{"kind":"slot","slot":95}\n'),
    ],
  ])('%s is refused, and the node stays fenced', (_, code, make) => {
    make();
    expect(run('rejoin', 4, bounds)).toMatchObject({ code: 1, last: { ok: false, code } });
    expect([isMasked(), readTermFile()]).toEqual([true, '4 fenced\n']);
  });
  test.each(['slot', 'consensus-1-2', 'consensus-1-2-4', 'other-1'])(
    '%s is not a valid watermark to compare with',
    (Least) => {
      writeWatermark(95);
      expect(run('rejoin', 4, { SSM_Least: Least })).toMatchObject({
        code: 1,
        last: { reason: `${Least} is no watermark` },
      });
      expect(isMasked()).toBe(true);
    },
  );
  test('a slot is compared too', () => {
    writeFileSync(nodePath(`${state}/watermark.json`), '{"kind":"slot","slot":95}\n');
    expect(run('rejoin', 4, { SSM_Least: 'slot-96', SSM_Most: 'slot-99' })).toMatchObject({
      last: { code: 'WatermarkBehind' },
    });
    expect(run('rejoin', 4, { SSM_Least: 'slot-90', SSM_Most: 'slot-94' })).toMatchObject({
      last: { code: 'WatermarkAhead' },
    });
    expect(run('rejoin', 4, { SSM_Least: 'slot-95', SSM_Most: 'slot-95' })).toMatchObject({
      code: 0,
    });
  });
  test.each([
    ['eip3076-96-3-4', 'eip3076-99-9-9', 'WatermarkBehind'],
    ['eip3076-95-4-4', 'eip3076-99-9-9', 'WatermarkBehind'],
    ['eip3076-95-3-5', 'eip3076-99-9-9', 'WatermarkBehind'],
    ['eip3076-95-3-4', 'eip3076-94-9-9', 'WatermarkAhead'],
    ['eip3076-95-3-4', 'eip3076-99-2-9', 'WatermarkAhead'],
    ['eip3076-95-3-4', 'eip3076-99-9-3', 'WatermarkAhead'],
  ])('every part of an Ethereum watermark is compared: min %s, max %s', (Least, Most, code) => {
    writeFileSync(
      nodePath(`${state}/watermark.json`),
      '{"kind":"eip3076","slot":95,"source":3,"target":4}\n',
    );
    expect(run('rejoin', 4, { SSM_Least: Least, SSM_Most: Most })).toMatchObject({
      code: 1,
      last: { code },
    });
    expect(
      run('rejoin', 4, { SSM_Least: 'eip3076-95-3-4', SSM_Most: 'eip3076-95-3-4' }),
    ).toMatchObject({ code: 0 });
  });
  test('none is required of a daemon that signs itself and keeps its own record', () => {
    expect(run('rejoin', 4, { SSM_Most: 'slot-99' })).toMatchObject({ code: 0 });
    writeFileSync(
      nodePath('etc/baton/hub-1.env'),
      formatFacts({ validator: 'hub-1', unit: 'x.service', standbyRuns: true }),
    );
    // Solana, NEAR and Polkadot run on a standby too, and their guards store no watermark.
    expect(run('rejoin', 4, { SSM_Most: 'slot-99' })).toMatchObject({ code: 0 });
    expect(run('rejoin', 4, { SSM_Most: 'consensus-99-0-3' })).toMatchObject({
      code: 1,
      last: { code: 'WatermarkUnknown' },
    });
  });
});

const currentInstaller = readFileSync(
  new URL('../../../guard/install.sh', import.meta.url),
  'utf8',
);

test.each([
  ['finds no key', currentInstaller, 0, true],
  ['finds a key', currentInstaller, 4, false],
  ['cannot finish its check', currentInstaller, 3, false],
  ['is too old to check', '', 3, true],
])('a rejoin of a standby whose guard %s', (_, installer, exitCode, ok) => {
  const release = nodePath('opt/baton/hub-1/current');
  mkdirSync(release, { recursive: true });
  run('fence', 4);
  writeFileSync(join(release, 'install.sh'), installer);
  writeFileSync(join(release, 'run'), `#!/bin/sh\nexit ${exitCode}\n`, { mode: 0o755 });
  writeFileSync(
    nodePath('etc/baton/hub-1.env'),
    formatFacts({ validator: 'hub-1', unit: 'x.service', standbyRuns: true }),
  );
  expect(run('rejoin', 4, { SSM_Most: 'slot-99' }).last).toMatchObject(
    ok ? { ok } : { ok, code: 'Refused' },
  );
});
