import { describe, expect, test } from 'vitest';
import { Approvals } from '../../../adapters/aws/stores/approvals.ts';
import type { BatchKind } from '../../../core/failover/requests/batch.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { describeBatch } from '../../../core/view/batch.ts';
import { makeBatch, makeBatchApproval, proposeMove } from '../../support/batch.ts';
import {
  answers,
  baton,
  batonText,
  client,
  enrolled,
  printedJson,
  records,
  set,
  text,
  useCli,
} from '../../support/cli/cli-harness.ts';
import { alex, amber, birch, makeConfig } from '../../support/core.ts';
import { putPendingApproval } from '../../support/approvals.ts';
import { linesWith } from '../../support/cli/messages.ts';

useCli();

const plan = 'f'.repeat(12);

/** A drain of hub-1 to hub-1000 waits. The last validator has its own approvers. */
const waitForApproval = async (
  options: { isStoredListOther?: boolean; kind?: BatchKind } = {},
): Promise<void> => {
  await enrolled();
  const config = makeConfig();
  const last = makeConfig({ id: 'hub-1000', policy: { approvers: ['user/kim'] } });
  const others = Array.from({ length: 999 }, (_, index) => ({
    ...config,
    id: `hub-${index + 1}` as ValidatorId,
  }));
  const batch = makeBatch({
    kind: options.kind ?? 'drain',
    moves: [...others, last].map((entry) => proposeMove(entry)),
  });
  await records().batches.store(options.isStoredListOther ? makeBatch() : batch);
  await putPendingApproval(
    new Approvals({ client, table: 'baton' }),
    makeBatchApproval(batch, {
      expiresAtMs: 2_000_000_000_000,
      sentence: describeBatch(batch),
    }),
  );
  set({ caller: alex });
};

describe('a list of moves', () => {
  test('--show prints every move and answers nothing', async () => {
    await waitForApproval();
    expect(await batonText('approve', 'hub-1', '--show')).toBe(0);
    expect(text).toMatch(/hub-999,\s+hub-1000\./);
    expect(text.split('\n').at(-3)).toMatchSnapshot();
    expect(await baton('approve', 'hub-1', '--show')).toBe(0);
    expect(printedJson).toMatchObject({ state: 'pending', counted: 0 });
    expect(printedJson).toHaveProperty('moves.999', {
      validator: 'hub-1000',
      from: amber,
      to: birch,
      term: 1,
    });
  });
  test('a script that names no plan approves no drain', async () => {
    await waitForApproval();
    expect(await batonText('approve', 'hub-1')).not.toBe(0);
    expect(linesWith(text, 'ApprovalInvalid')).toMatchSnapshot();
  });
  test('a script that names no plan still approves the failovers of a lost machine', async () => {
    await waitForApproval({ kind: 'lost-machine' });
    expect(await baton('approve', 'hub-1')).toBe(0);
    expect(printedJson).toMatchObject({ counted: 1 });
  });
  test('the execution goes on only when every policy is met', async () => {
    await waitForApproval();
    expect(await batonText('approve', 'hub-1', '--plan', plan)).toBe(0);
    expect(linesWith(text, '1000')).toMatchSnapshot();
    expect(linesWith(text, 'user/kim')).toMatchSnapshot();
    expect(answers).toEqual([]);
    set({ caller: 'arn:aws:iam::123456789012:user/kim' });
    expect(await baton('approve', 'hub-1', '--plan', plan)).toBe(0);
    expect(answers).toMatchObject([{ answer: { answer: 'approved' } }]);
  });
  test('a stored list that the request does not name is not shown', async () => {
    await waitForApproval({ isStoredListOther: true });
    expect(await batonText('approve', 'hub-1', '--show')).not.toBe(0);
    expect(text).toMatchSnapshot();
  });
});
