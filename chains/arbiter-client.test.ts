import { expect, test } from 'vitest';
import {
  applyClaim,
  buildClaim,
  type Arbiter,
  type ClaimOutcome,
  type DutyClaim,
  type UnknownOutcome,
} from '../core/safety/arbiter.ts';
import { amber, attempt, v } from '../test/support/core.ts';
import { VirtualClock } from '../test/support/virtual-clock.ts';
import { ArbiterClient } from './arbiter-client.ts';

const opened: Arbiter = {
  validator: v,
  phase: 'open',
  watermark: { kind: 'slot', slot: 10 },
  claimed: null,
  version: 1,
  attempt: attempt('open'),
};
const claim = (slot: number, lane?: string): DutyClaim =>
  buildClaim({
    validator: v,
    ...(lane === undefined ? {} : { lane }),
    node: amber,
    duty: { kind: 'slot', slot },
    claimed: { content: 'a'.repeat(64), signature: 'QQ==', time: null },
  });
const silent: UnknownOutcome = { outcome: 'unknown', cause: new Error('silent') };

/** A client over one item, which a test may restore. */
const setUp = (fates: ('silent' | 'lost')[] = []) => {
  const at = { item: opened, asked: 0 };
  const sendClaim = async (claim: DutyClaim): Promise<ClaimOutcome | UnknownOutcome> => {
    at.asked += 1;
    const fate = fates.shift();
    if (fate === 'silent') return silent;
    const outcome = applyClaim(at.item, claim);
    if (outcome.outcome === 'won') at.item = outcome.item;
    return fate === 'lost' ? silent : outcome;
  };
  return { at, arbiter: new ArbiterClient({ claim: sendClaim, clock: new VirtualClock() }) };
};

test('a claim is sent at most twice, and a lost response is recovered', async () => {
  const once = setUp(['lost']);
  expect(await once.arbiter.claim(claim(11))).toMatchObject({
    outcome: 'repeat',
    claimed: { signature: 'QQ==' },
  });
  expect([once.at.asked, once.at.item.version]).toEqual([2, 2]);
  const never = setUp(['silent', 'silent', 'silent']);
  expect(await never.arbiter.claim(claim(11))).toEqual(silent);
  expect(never.at.asked).toBe(2);
});

test('an arbiter restored from a backup releases nothing', async () => {
  const { at, arbiter } = setUp();
  await arbiter.claim(claim(11));
  const early = at.item;
  await arbiter.claim(claim(12));
  await arbiter.claim(claim(13));
  expect(at.item.version).toBe(4);
  at.item = early;
  // This is above the restored watermark but below what was signed, so the claim would win.
  expect(await arbiter.claim(claim(12))).toMatchObject({
    outcome: 'unknown',
    cause: {
      name: 'ArbiterWentBack',
      message: 'the arbiter is at version 3, but was already at version 4',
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
  const { at, arbiter } = setUp();
  await arbiter.claim(claim(11, 'avote'));
  await arbiter.claim(claim(12, 'avote'));
  at.item = opened;
  expect(await arbiter.claim(claim(11, 'bvote'))).toMatchObject({
    outcome: 'won',
    item: { version: 2 },
  });
});
