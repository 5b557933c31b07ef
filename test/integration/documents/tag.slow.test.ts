import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { StateFile } from '../../../chains/shared/signer/watermark-file.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { FakeNode } from './fake-node.ts';

/** The `fence` document does not report a watermark that was restored from a copy. */

let node: FakeNode;
beforeEach(() => {
  node = new FakeNode();
});
afterEach(() => {
  node.remove();
});

const watermarks: readonly [before: Watermark, last: Watermark][] = [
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
const watermarkPath = (): string => join(node.root, 'var/lib/baton/hub-1/watermark.json');
const runFence = (): unknown => node.run('fence').last;

test.each(watermarks)('%j restored over %j', (before, last) => {
  const state = new StateFile(watermarkPath());
  state.save({ watermark: before, detail: null });
  const copy = readFileSync(watermarkPath());
  state.save({ watermark: last, detail: null });
  expect(runFence()).toMatchObject({ ok: true, watermark: last });
  writeFileSync(watermarkPath(), copy);
  expect(runFence()).toMatchObject({ ok: true, watermark: null });
});

test('a file that lost its tag is not reported; a file from an older guard, or ahead of its tag, is', () => {
  const [[before, last]] = watermarks as [[Watermark, Watermark]];
  new StateFile(watermarkPath()).save({ watermark: before, detail: null });
  writeFileSync(watermarkPath(), `${JSON.stringify(last)}\nnull\n`);
  expect(runFence()).toMatchObject({ ok: true, watermark: last });
  const folder = join(node.root, 'var/lib/baton/hub-1');
  for (const name of readdirSync(folder).filter((item) => item.includes('@'))) {
    rmSync(join(folder, name), { recursive: true });
  }
  expect(runFence()).toMatchObject({ ok: true, watermark: last });
  writeFileSync(watermarkPath(), `${JSON.stringify(last)}\nnull\ntagged\n`);
  expect(runFence()).toMatchObject({ ok: true, watermark: null });
});
