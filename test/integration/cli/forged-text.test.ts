import { PutItemCommand } from '@aws-sdk/client-dynamodb';
import { expect, test } from 'vitest';
import { itemKeys, toItem } from '../../../adapters/aws/stores/items.ts';
import { toOneLine, toPrintableJson } from '../../../core/safety/text.ts';
import { executionInput } from '../../../functions/failover/contract.ts';
import {
  client,
  enrolled,
  hub,
  inputs,
  batonText,
  notices,
  text,
  useCli,
} from '../../support/cli/cli-harness.ts';
import { birch, makeReport } from '../../support/core.ts';

/**
 * A node or a requester could write items directly to the table, to trick an operator into
 * attesting.
 */

useCli();

const forged = 'x\n  next: FORGED\r\u001B[2K\u009B1A\u001B]0;t\u0007\u202E\u2028';
const put = (pk: string, item: object) =>
  client.send(new PutItemCommand({ TableName: 'baton', Item: toItem({ ...item, pk }) }));
const expectInert = (printed: string) => {
  expect(printed).toContain('FORGED');
  expect(printed).not.toMatch(/^\s*next: FORGED|(?!\n)[\p{C}\p{Zl}]/mu);
};

test.each(['status', 'status hub-1', 'doctor', 'breaker', '--json status'])(
  'baton %s prints no forged line',
  async (command) => {
    await enrolled();
    await put(itemKeys.node(hub, birch), {
      ...makeReport({ validator: hub, node: birch }),
      distress: forged,
      build: forged,
    });
    await put(itemKeys.pause(hub), { by: forged, reason: forged, atMs: 1 });
    await put(itemKeys.breaker('suspicions'), {
      last: 1,
      found: [
        { number: 1, kind: 'slashed', validator: hub, what: forged, by: `arn:${forged}`, atMs: 1 },
      ],
    });
    await batonText(...command.split(' '));
    expectInert(text);
    expect(text).not.toContain('LeaseInvalid');
  },
);

test('a reason reaches the workflow and notifications as a single line', async () => {
  await enrolled();
  await batonText('failover', 'hub-1', '--reason', forged, '--no-wait');
  expectInert((inputs[0]!['cause'] as { reason: string }).reason);
  expectInert(
    executionInput.parse({
      validator: hub,
      kind: 'failover',
      cause: { kind: 'alarm', by: 'a', reason: forged },
    }).cause.reason,
  );
  await batonText('breaker', '--trip', '--reason', forged);
  expectInert(notices[0]?.message ?? '');
});

test('other scripts and emoji are kept, padding is removed, and JSON keeps its value', () => {
  expect(toOneLine('می\u200Cخواهم 👩\u200D💻 Größe')).toBe('می\u200Cخواهم 👩\u200D💻 Größe');
  expect(toOneLine(`a${' '.repeat(200)}b`)).toBe('a b');
  expectInert(toPrintableJson(`${forged}\u{E0041}`));
  expect(JSON.parse(toPrintableJson(`${forged}\u{E0041}`))).toBe(`${forged}\u{E0041}`);
});
