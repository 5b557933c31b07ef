import { expect, test } from 'vitest';
import { birch, makeConfig, makeReport } from '../../../test/support/core.ts';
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
