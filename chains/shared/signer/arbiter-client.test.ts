import { expect, test } from 'vitest';
import { buildClaim, type DutyClaim } from '../../../core/safety/arbiter.ts';
import { ArbiterHarness } from '../../../test/support/chains/arbiter-harness.ts';
import { amber, v } from '../../../test/support/core.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { ArbiterClient } from './arbiter-client.ts';

const floor = { kind: 'slot', slot: 10 } as const;
const claim = (slot: number, lane?: string): DutyClaim =>
  buildClaim({
    validator: v,
    ...(lane === undefined ? {} : { lane }),
    node: amber,
    duty: { kind: 'slot', slot },
    claimed: { content: 'a'.repeat(64), signature: 'QQ==', time: null },
  });

const setUp = async (fates: ArbiterHarness['next'] = []) => {
  const harness = await new ArbiterHarness().open(floor);
  harness.next.push(...fates);
  return {
    harness,
    arbiter: new ArbiterClient({ claim: harness.claim, clock: new VirtualClock() }),
  };
};

test('a claim is sent at most twice, and a lost response is recovered', async () => {
  const once = await setUp(['lost']);
  expect(await once.arbiter.claim(claim(11))).toMatchObject({
    outcome: 'repeat',
    claimed: { signature: 'QQ==' },
  });
  expect([once.harness.asked.length, once.harness.item().get()?.version]).toEqual([2, 2]);
  const never = await setUp(['silent', 'silent', 'silent']);
  expect(await never.arbiter.claim(claim(11))).toEqual({
    outcome: 'unknown',
    cause: new Error('silent'),
  });
  expect(never.harness.asked.length).toBe(2);
});

test('an arbiter restored from a backup releases nothing', async () => {
  const { harness, arbiter } = await setUp();
  await arbiter.claim(claim(11));
  const restore = harness.backup();
  await arbiter.claim(claim(12));
  await arbiter.claim(claim(13));
  expect(harness.item().get()?.version).toBe(4);
  restore();
  // This is above the restored watermark but below what was signed, so the claim would win.
  expect(await arbiter.claim(claim(12))).toMatchObject({
    outcome: 'unknown',
    cause: {
      name: 'ArbiterWentBack',
      message: wording(),
    },
  });
  expect(await arbiter.claim(claim(5))).toMatchObject({
    outcome: 'unknown',
    cause: { name: 'ArbiterWentBack' },
  });
  // Once the version has caught up, the restore is undetectable. By then, claims are as recent as
  // the lost ones.
  expect(await arbiter.claim(claim(20))).toMatchObject({ outcome: 'won', item: { version: 4 } });
});

test('each lane has its own version', async () => {
  const { harness, arbiter } = await setUp();
  for (const lane of ['avote', 'bvote']) await harness.open(floor, lane);
  await arbiter.claim(claim(11, 'avote'));
  await arbiter.claim(claim(12, 'avote'));
  expect(await arbiter.claim(claim(11, 'bvote'))).toMatchObject({
    outcome: 'won',
    item: { version: 2 },
  });
});
