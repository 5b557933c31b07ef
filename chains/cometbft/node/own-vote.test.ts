import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Watermark } from '../../../core/safety/watermark.ts';
import {
  block,
  createDialledDriver,
  dir,
  useFolder,
  vote,
} from '../../../test/support/chains/privval.ts';
import { invalidateTermRecord } from '../../shared/node/term-record.ts';
import { StateFile } from '../../shared/signer/watermark-file.ts';
import { at } from '../../../test/support/core.ts';
import { OwnVote } from './own-vote.ts';
import type { Vote } from './privval/read.ts';

useFolder();

/**
 * Above everything that the previous holder can have signed, and above the vote at height 5 that
 * the chain is waiting for.
 */
const high = at(7, 2_147_483_647, 3);
const low = at(5, 0, 2);

const signer = () => {
  const state = new StateFile(join(dir, 'watermark.json'));
  const node = createDialledDriver({ state, ownVote: new OwnVote({ stateDir: dir, state }) });
  const open = (
    term: number,
    floor: Watermark,
    order?: { term: number; from: Watermark; to: Watermark },
  ): Promise<void> =>
    node.open(term, floor, order && Buffer.from(JSON.stringify({ lowerFloor: order })));
  return { open, signs: (duty: Vote): boolean => node.sign(duty).ok };
};
const order = { term: 4, from: high, to: low };

describe('a starting watermark that two approvers lower', () => {
  test('lets a node that signed nothing sign the vote that the chain needs', async () => {
    const { open, signs } = signer();
    await open(2, high);
    expect(signs(vote())).toBe(false);
    await open(4, low, order);
    expect(signs(vote())).toBe(true);
    expect(signs(vote({ blockId: block(7) }))).toBe(false);
  });
  test('never falls below what this node has signed', async () => {
    const { open, signs } = signer();
    await open(1, at(4, 0, 3));
    expect(signs(vote({ blockId: block(7) }))).toBe(true);
    await open(2, high);
    await open(4, low, order);
    expect(signs(vote())).toBe(false);
    // It repeats its own vote, and continues above it.
    expect(signs(vote({ blockId: block(7) }))).toBe(true);
    expect(signs(vote({ height: 6n }))).toBe(true);
  });
  test('falls only once: a guard that restarts in the term keeps what was signed since', async () => {
    const first = signer();
    await first.open(2, high);
    await first.open(4, low, order);
    expect(first.signs(vote())).toBe(true);
    const again = signer();
    await again.open(4, low, order);
    expect(again.signs(vote({ blockId: block(7) }))).toBe(false);
    expect(again.signs(vote())).toBe(true);
  });
  test.each<[string, typeof order | undefined]>([
    ['without an order, because a restored table also has a lower watermark', undefined],
    ['by the order of another term', { ...order, term: 3 }],
    ['from another watermark', { ...order, from: at(9, 0, 3) }],
    ['to a watermark other than that of the lease', { ...order, to: at(4, 0, 3) }],
  ])('does not fall %s', async (_, given) => {
    const { open, signs } = signer();
    await open(2, high);
    await open(4, low, given);
    expect(signs(vote())).toBe(false);
  });
  test.each<[string, () => void]>([
    [
      'the watermark was raised by a guard that keeps no such record',
      () => {
        new StateFile(join(dir, 'watermark.json')).save({ watermark: high, detail: null });
      },
    ],
    [
      'the disk came back from an earlier time',
      () => {
        new StateFile(join(dir, 'watermark.json')).remove();
        invalidateTermRecord(dir);
      },
    ],
    [
      'the record cannot be read',
      () => {
        writeFileSync(
          join(dir, 'own-vote.json'),
          readFileSync(join(dir, 'own-vote.json'), 'utf8').slice(1),
        );
      },
    ],
  ])('does not fall if this node’s last vote is unknown: %s', async (_, event) => {
    const { open, signs } = signer();
    await open(1, at(6, 0, 3));
    event();
    await open(2, high);
    await open(4, low, order);
    expect(signs(vote())).toBe(false);
  });
});
