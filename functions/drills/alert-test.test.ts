import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import type { Notice } from '../../core/approvals/notice.ts';
import { alex } from '../../test/support/core.ts';
import { toFactories, FakeWorld } from '../../test/support/deps.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { alertTest as contract } from '../contract.ts';
import { createHandler } from '../middleware/handler.ts';
import { alertTest } from './alert-test.ts';

const start = (world: FakeWorld, sent: Notice[], accepted = true) => {
  const deps = world.deps();
  const notify = {
    send: async (notice: Notice): Promise<boolean> => {
      sent.push(notice);
      return accepted;
    },
  };
  const handler = createHandler(
    { name: 'AlertTest', ...contract },
    alertTest,
    toFactories({ ...deps, notify }),
  );
  return handler({ any: 'thing' }, { getRemainingTimeInMillis: () => 10_000 }, undefined as never);
};

describe(wording(), () => {
  test('sends a test whose code appears only in the message', async () => {
    const [world, sent] = [new FakeWorld(), [] as Notice[]];
    const acknowledged = { code: 'ffffffff', atMs: 1, by: alex };
    world.table.put(itemKeys.alertTest(), {
      code: 'ffffffff',
      sentAtMs: 0,
      by: alex,
      acknowledged,
    });
    expect(await start(world, sent)).toEqual({
      sentence: wording('0000000000000001', 'baton alert-test --ack'),
    });
    expect(sent).toEqual([
      {
        kind: 'test',
        subject: wording(),
        message: wording('baton alert-test --ack 00000002'),
        test: '0000000000000001',
      },
    ]);
    expect(await world.stores.alertTests.read()).toEqual({
      id: '0000000000000001',
      code: '00000002',
      sentAtMs: 1_700_000_000_000,
      by: wording(),
      unansweredSinceMs: 1_700_000_000_000,
      acknowledged,
    });
  });
  test('fails when the topic rejects the message, so that it is retried', async () => {
    await expect(start(new FakeWorld(), [], false)).rejects.toMatchObject({ code: 'AlertFailed' });
  });
  test('sends nothing if the test cannot be recorded', async () => {
    const [world, sent] = [new FakeWorld(), [] as Notice[]];
    world.down.add('alert-test');
    await expect(start(world, sent)).rejects.toMatchObject({ code: 'LeaseUnreachable' });
    expect(sent).toEqual([]);
  });
});
