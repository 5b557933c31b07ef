import { describe, expect, test } from 'vitest';
import { makeBatch, makeBatchApproval, proposeMove } from '../../test/support/batch.ts';
import { cedar, makeConfig, withCedar } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { ValidatorId } from '../safety/ids.ts';
import { maxRequestLength } from '../request-text.ts';
import { buildSlackMessage } from '../slack/message.ts';
import { describeBatch, summarizeBatch } from './batch.ts';

const makeMixedBatch = () =>
  makeBatch({
    moves: [
      proposeMove(makeConfig({ id: 'hub-2' })),
      proposeMove(makeConfig(withCedar), { to: cedar }),
      proposeMove(
        makeConfig({ id: 'hub-3', policy: { approvers: ['user/a', 'user/b'], quorum: 2 } }),
      ),
    ],
  });

test('names every move, grouped by source and target, and who must approve', () => {
  expect(describeBatch(makeMixedBatch())).toEqual(
    wording(
      'amber',
      'birch',
      'hub-2, hub-3',
      'cedar',
      'hub-1',
      'role/approver',
      'user/a, user/b',
      'robin',
      'Kernel update.',
    ),
  );
});

test.each([
  ['return', wording()],
  ['lost-machine', wording('amber')],
] as const)('summarizes a %s', (kind, summary) => {
  expect(summarizeBatch(makeBatch({ kind }))).toEqual(summary);
});

test('a list that does not fit says how many moves are missing, and how to read them', () => {
  const config = makeConfig();
  const moves = Array.from({ length: 1_000 }, (_, index) =>
    proposeMove({ ...config, id: `hub-${index}` as ValidatorId }),
  );
  const batch = makeBatch({ moves, reason: 'r'.repeat(1_000) });
  const text = describeBatch(batch, { powerCut: 'It cuts the power.' });
  const shown = text.match(/hub-\d+[,.]/g)?.length ?? 0;
  expect(shown).toBeGreaterThan(100);
  expect(text).toContain(` ${1_000 - shown} `);
  expect(text).toEqual(wording('baton approve hub-0 --show', 'robin'));
});

test('Slack calls it a list in the header and the confirmation, and says who is missing', () => {
  const batch = makeMixedBatch();
  const record = makeBatchApproval(batch, { sentence: describeBatch(batch) });
  const { text, blocks } = buildSlackMessage(record, { nowMs: 0, link: 'link' });
  expect(text).toEqual(wording());
  expect(
    JSON.stringify(blocks)
      .match(/(?<="text":")[^"]+/g)
      ?.join('\n'),
  ).toEqual(wording('hub-2, hub-3', 'role/approver', 'user/a, user/b'));
});

test.each([
  ['return', wording('robin', 'Kernel update.')],
  ['lost-machine', 'Kernel update.'],
] as const)('the request for a %s has its own effect and cause', (kind, cause) => {
  const options = { powerCut: 'amber is cut.', sharing: 'That also stops hub-9.' };
  expect(describeBatch(makeBatch({ kind }), options)).toEqual(
    wording('amber is cut.', 'That also stops hub-9.', 'birch', 'hub-1, hub-2', cause),
  );
});

describe('near the length limit', () => {
  const describeWithPadding = (padding: number): string => {
    const config = makeConfig();
    const moves = Array.from({ length: 30 }, (_, index) =>
      proposeMove({ ...config, id: `hub-${index + 10}` as ValidatorId }),
    );
    return describeBatch(makeBatch({ moves }), { powerCut: 'x'.repeat(padding) });
  };
  /** The padding that makes the text of this padding one character shorter than the limit. */
  const fill = (padding: number): number =>
    padding + maxRequestLength - 1 - describeWithPadding(padding).length;
  const countHidden = (padding: number): number =>
    30 - new Set(describeWithPadding(padding).match(/hub-\d+(?=[,.])/g)).size;

  test('every move that fits is shown', () => {
    const full = fill(1);
    expect(countHidden(full)).toBe(0);
    const hidden = countHidden(full + 1);
    expect(hidden).toBeGreaterThan(0);
    expect(countHidden(fill(full + 1))).toBe(hidden);
    expect(countHidden(fill(full + 1) + 1)).toBe(hidden + 1);
  });

  test('the text never exceeds what a request can store', () => {
    expect(describeWithPadding(maxRequestLength)).toHaveLength(maxRequestLength);
  });
});
