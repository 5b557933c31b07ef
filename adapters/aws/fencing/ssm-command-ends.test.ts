import { SSMClient } from '@aws-sdk/client-ssm';
import { describe, expect, test } from 'vitest';
import { amber } from '../../../test/support/core.ts';
import { createWire } from '../../../test/support/chains/wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { Command, type CommandResult } from './ssm-command.ts';

/**
 * SSM's Failed and TimedOut cover several cases that only the details distinguish. A document that
 * refuses gives its reason.
 */

const id = '11111111-2222-3333-4444-555555555555';
const getResult = (answer: Record<string, string>): Promise<CommandResult> => {
  const { options } = createWire(() => ({ CommandId: id, InstanceId: amber, ...answer }));
  return new Command({
    client: new SSMClient(options),
    document: 'baton-fence',
    deliverySeconds: 30,
  }).result({ commandId: id, node: amber });
};

describe('the end of a command', () => {
  test.each([
    ['Failed', 'Undeliverable'],
    ['Failed', 'Terminated'],
    ['Failed', 'InvalidPlatform'],
    ['Failed', 'AccessDenied'],
    ['TimedOut', 'DeliveryTimedOut'],
    ['TimedOut', 'ExecutionTimedOut'],
    ['Cancelled', 'Canceled'],
  ])('%s, %s: it may never have run on the node', async (Status, StatusDetails) => {
    const StandardOutputContent = '{"ok":true}';
    expect(await getResult({ Status, StatusDetails, StandardOutputContent })).toEqual({
      outcome: 'unknown',
      reason: wording(StatusDetails),
    });
  });
  test('a command that is being cancelled may still succeed', async () => {
    expect(await getResult({ Status: 'Cancelling', StatusDetails: 'Cancelling' })).toEqual({
      outcome: 'pending',
    });
  });
  test.each<[string, CommandResult]>([
    [
      '{"ok":false,"reason":"the guard is failed"}',
      { outcome: 'failed', reason: 'the guard is failed' },
    ],
    [
      '{"ok":false,"code":"OldTerm","reason":"term 2 is over"}',
      { outcome: 'failed', reason: 'term 2 is over', code: 'OldTerm' },
    ],
    ['{"ok":true,"reason":"x"}', { outcome: 'failed', reason: '{"ok":true,"reason":"x"}' }],
  ])('the reason of a document that refused: %s', async (StandardOutputContent, result) => {
    expect(
      await getResult({ Status: 'Failed', StatusDetails: 'Failed', StandardOutputContent }),
    ).toEqual(result);
  });
  test('output that SSM has truncated is not a proof', async () => {
    const StandardOutputContent = `${'x'.repeat(23_970)}{"baton":"fence","ok":tr`;
    expect(
      (await getResult({ Status: 'Success', StatusDetails: 'Success', StandardOutputContent }))
        .outcome,
    ).toBe('unknown');
  });
});
