import { describe, expect, test } from 'vitest';
import { PutItemCommand } from '@aws-sdk/client-dynamodb';
import { toItem } from '../../../adapters/aws/stores/items.ts';
import {
  baton,
  client,
  enrolled,
  hub,
  batonText,
  records,
  stopTable,
  text,
  printedJson,
  useCli,
  expectError,
} from '../../support/cli/cli-harness.ts';
import { robin } from '../../support/core.ts';
import { linesWith } from '../../support/cli/messages.ts';

useCli();

const reason = 'birch ran from an old image; it is wiped';
const suspect = (kind: 'two-signers' | 'slashed' = 'two-signers') =>
  records().suspect({ kind, validator: hub, what: 'Seen.', by: 'survey', atMs: 0 });

describe('the breaker', () => {
  test('is closed at first, and every command shows that', async () => {
    await enrolled();
    expect(await baton('breaker')).toBe(0);
    expect(printedJson).toEqual({
      frozen: false,
      sentence: null,
      open: [],
      stops: [],
      last: null,
      cleared: [],
      chains: [],
      fleet: { started: 0, most: null, heldBy: null, liftedUntil: null, trouble: null },
    });
    await baton('status');
    expect(printedJson).toMatchObject({ frozen: null });
    expect(await baton('breaker', '--clear', '1', '--reason', reason)).toBe(4);
    expectError({ code: 'BreakerChanged', fix: 'baton breaker' });
  });
  test('shows the reason for a freeze in status, explain and doctor', async () => {
    await enrolled();
    await suspect();
    expect(await batonText('breaker')).toBe(0);
    expect(text).toMatchSnapshot();
    expect(text).toContain('baton breaker --clear 1');
    expect(text).not.toContain('--reason');
    await batonText('status');
    expect(text.split('\n').slice(0, 2)).toMatchSnapshot();
    await batonText('explain', 'gates', 'hub-1');
    expect(linesWith(text, /FAILS +waived +waived +breaker: /)).toMatchSnapshot();
    expect(await baton('doctor', 'hub-1')).toBe(7);
    expect(
      (printedJson['findings'] as { check: string }[]).find(({ check }) => check === 'breaker'),
    ).toMatchObject({
      state: 'fail',
      next: 'baton breaker',
    });
  });
  test('is cleared in two steps, with operator and reason; a number that was not shown clears nothing', async () => {
    await enrolled();
    await suspect();
    expect(await baton('breaker', '--clear', '1')).toBe(2);
    expect(await baton('breaker', '--clear', '2', '--reason', reason)).toBe(4);
    await suspect('slashed');
    expect(await baton('breaker', '--clear', '1', '--reason', reason)).toBe(4);
    expect(await records().readBreaker()).toMatchObject({
      suspicions: { last: 2 },
      clearance: undefined,
    });
    expect(await baton('breaker', '--clear', '2', '--reason', reason)).toBe(0);
    expect(printedJson).toEqual({ frozen: false, cleared: 2, by: robin, reason, halfway: [] });
    await batonText('breaker');
    expect(text).toMatchSnapshot();
    await suspect();
    expect(await baton('breaker')).toBe(0);
    expect(printedJson).toMatchObject({ frozen: true, last: 3 });
  });
  test('is open if its item is corrupt, and cannot be cleared', async () => {
    await enrolled();
    await client.send(
      new PutItemCommand({
        TableName: 'baton',
        Item: toItem({ pk: 'breaker#suspicions', last: 0, found: [] }),
      }),
    );
    expect(await baton('breaker')).toBe(0);
    expect(printedJson).toMatchObject({ frozen: true, last: null });
    expect(await baton('breaker', '--clear', '0', '--reason', reason)).toBe(4);
  });
  test('does not count as closed if it cannot be read', async () => {
    await enrolled();
    await stopTable();
    expect(await baton('breaker')).toBe(5);
  });
});
