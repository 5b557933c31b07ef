import { SSMClient } from '@aws-sdk/client-ssm';
import { describe, expect, test } from 'vitest';
import { amber } from '../../test/support/core.ts';
import { wired } from '../../test/support/wire.ts';
import { Command, type CommandResult } from './ssm-command.ts';

/**
 * What SSM calls Failed or TimedOut is of several kinds, which only its details tell; and a
 * document that refuses says why.
 */

const id = '11111111-2222-3333-4444-555555555555';
const resultOf = (answer: Record<string, string>): Promise<CommandResult> => {
  const { options } = wired(() => ({ CommandId: id, InstanceId: amber, ...answer }));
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
  ])('%s, %s: it may never have run there', async (Status, StatusDetails) => {
    const StandardOutputContent = '{"ok":true}';
    expect(await resultOf({ Status, StatusDetails, StandardOutputContent })).toEqual({
      outcome: 'unknown',
      reason: `SSM says ${StatusDetails}`,
    });
  });
  test('one that is being cancelled may end well yet', async () => {
    expect(await resultOf({ Status: 'Cancelling', StatusDetails: 'Cancelling' })).toEqual({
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
      await resultOf({ Status: 'Failed', StatusDetails: 'Failed', StandardOutputContent }),
    ).toEqual(result);
  });
  test('output that the service has cut is no proof', async () => {
    const StandardOutputContent = `${'x'.repeat(23_970)}{"baton":"fence","ok":tr`;
    expect(
      (await resultOf({ Status: 'Success', StatusDetails: 'Success', StandardOutputContent }))
        .outcome,
    ).toBe('unknown');
  });
});
