import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { StateFile } from '../../../chains/watermark-file.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { FakeNode } from './fake-node.ts';

/** What the document `fence` makes of a watermark that was put back from a copy: no evidence. */

let node: FakeNode;
beforeEach(() => {
  node = new FakeNode();
});
afterEach(() => {
  node.remove();
});

const marks: readonly [before: Watermark, last: Watermark][] = [
  [
    { kind: 'consensus', height: 12, round: 1, step: 3 },
    { kind: 'consensus', height: 13, round: 0, step: 2 },
  ],
  [
    { kind: 'consensus', height: 12, round: 0, step: 2 },
    { kind: 'consensus', height: 12, round: 0, step: 3 },
  ],
  [
    { kind: 'slot', slot: 95 },
    { kind: 'slot', slot: 100 },
  ],
  [
    { kind: 'eip3076', slot: 95, source: 3, target: 4 },
    { kind: 'eip3076', slot: 95, source: 3, target: 5 },
  ],
];
const fileOf = (): string => join(node.root, 'var/lib/baton/hub-1/watermark.json');
const told = (): unknown => node.run('fence').last;

test.each(marks)('%j put back over %j', (before, last) => {
  const state = new StateFile(fileOf());
  state.save({ watermark: before, detail: null });
  const copy = readFileSync(fileOf());
  state.save({ watermark: last, detail: null });
  expect(told()).toMatchObject({ ok: true, watermark: last });
  writeFileSync(fileOf(), copy);
  expect(told()).toMatchObject({ ok: true, watermark: null });
});

test('a file that lost its tag tells nothing; one of an earlier guard, or ahead of its tag, does', () => {
  const [[before, last]] = marks as [[Watermark, Watermark]];
  new StateFile(fileOf()).save({ watermark: before, detail: null });
  writeFileSync(fileOf(), `${JSON.stringify(last)}\nnull\n`);
  expect(told()).toMatchObject({ ok: true, watermark: last });
  const folder = join(node.root, 'var/lib/baton/hub-1');
  for (const name of readdirSync(folder).filter((one) => one.includes('@'))) {
    rmSync(join(folder, name), { recursive: true });
  }
  expect(told()).toMatchObject({ ok: true, watermark: last });
  writeFileSync(fileOf(), `${JSON.stringify(last)}\nnull\ntagged\n`);
  expect(told()).toMatchObject({ ok: true, watermark: null });
});
