import { describe, expect, test } from 'vitest';
import { makeBatch, makeBatchApproval, proposeMove } from '../../test/support/batch.ts';
import { amber, birch, cedar, makeConfig, withCedar } from '../../test/support/core.ts';
import type { NodeId, ValidatorId } from '../safety/ids.ts';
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
  expect(describeBatch(makeMixedBatch())).toBe(
    'What will happen: Baton moves 3 validators with this one approval. ' +
      "Power cut: Baton may power off amber if a stop is not confirmed and that validator's policy allows it. " +
      'Moves: From amber to birch: hub-2, hub-3. From amber to cedar: hub-1. ' +
      'Approvals needed: 1 of role/approver; and 2 of user/a, user/b. What happened: robin requested a drain of amber: Kernel update.',
  );
});

test.each([
  ['return', 'One approval for a list of 2 moves, back to the preferred nodes.'],
  ['lost-machine', 'One approval for a list of 2 moves, because amber failed.'],
] as const)('summarizes a %s', (kind, summary) => {
  expect(summarizeBatch(makeBatch({ kind }))).toBe(summary);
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
  expect(text).toContain(
    `Not shown: ${1_000 - shown} moves. Read the whole list first: baton approve hub-0 --show. What happened: robin requested a drain of amber: rrr`,
  );
  expect(text).toMatch(/^What will happen: Baton moves 1000 validators.*It cuts the power.*r…$/);
});

test('Slack calls it a list in the header and the confirmation, and says who is missing', () => {
  const batch = makeMixedBatch();
  const record = makeBatchApproval(batch, { sentence: describeBatch(batch) });
  const { text, blocks } = buildSlackMessage(record, { nowMs: 0, link: 'link' });
  expect(text).toBe('Approve or deny: a list of 3 moves');
  for (const part of [
    'Approve a list of 3 moves?',
    '*Moves:* From amber to birch: hub-2, hub-3. From amber to cedar: hub-1.',
    'Baton makes the listed moves and no others',
    'Still needed: 1 of role/approver; and 2 of user/a, user/b.',
  ]) {
    expect(JSON.stringify(blocks)).toContain(part);
  }
});

test.each([
  [[], 'amber, birch, cedar'],
  [['i-4', 'i-5'], 'amber, birch, cedar and 2 more'],
])('the summary of a drain names at most three machines: %j', (others, names) => {
  const batch = { ...makeMixedBatch(), machines: [amber, birch, cedar, ...(others as NodeId[])] };
  expect(summarizeBatch(batch)).toBe(`One approval for a list of 3 moves, to drain ${names}.`);
});

test.each([
  [
    'return',
    ' with this one approval',
    'robin requested a return to the preferred nodes: Kernel update.',
  ],
  ['lost-machine', ', each only if it is down', 'Kernel update.'],
] as const)('the request for a %s has its own effect and cause', (kind, condition, cause) => {
  const options = { powerCut: 'amber is cut.', sharing: 'That also stops hub-9.' };
  expect(describeBatch(makeBatch({ kind }), options)).toBe(
    `What will happen: Baton moves 2 validators${condition}. ` +
      'Power cut: amber is cut. That also stops hub-9. ' +
      `Moves: From amber to birch: hub-1, hub-2. What happened: ${cause}`,
  );
});

test('a list without moves has no line for them', () => {
  expect(describeBatch({ ...makeBatch(), moves: [] }, { powerCut: 'None.' })).toBe(
    'What will happen: Baton moves 0 validators with this one approval. Power cut: None. ' +
      'What happened: robin requested a drain of amber: Kernel update.',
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
    Number(/Not shown: (\d+)/.exec(describeWithPadding(padding))?.[1] ?? 0);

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
