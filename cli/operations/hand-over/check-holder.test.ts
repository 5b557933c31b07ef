import { expect, test } from 'vitest';
import type { NodeId } from '../../../core/safety/ids.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import { birch, makeConfig, makeReport } from '../../../test/support/core.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import type { Context } from '../context.ts';
import { checkHolder } from './check-holder.ts';

test.each([
  [null, 'ok'],
  ['KeysActive: it signs', 'fail'],
  ['StoppedWithKeys: it waits', 'fail'],
])('with distinct keys, a standby that reports %s makes the check %s', async (distress, state) => {
  const config = { ...makeConfig(), chain: { kind: 'polkadot', mode: 'distinct-keys' } };
  const readReport = async (_: string, node: string) =>
    makeReport({ distress: node === birch ? distress : 'NotHandedOver: it runs' });
  const context = { records: { readReport } } as unknown as Context;
  expect(await checkHolder(context, config)).toMatchObject({ state });
});

test("a standby whose client runs with the key fails the check, whatever the holder's files show", async () => {
  const records = {
    readReport: async (_: string, node: NodeId) => makeReport({ node }),
    readFacts: async ({ node }: NodeReport) => (node === birch ? { ownSigner: 'its RPC' } : {}),
  };
  const context = { records, clock: new VirtualClock() } as unknown as Context;
  expect(await checkHolder(context, makeConfig())).toMatchObject({
    state: 'fail',
    next: expect.stringContaining('birch') as string,
  });
});
