import { expect, test } from 'vitest';
import { birch, makeLease, run, t, v } from '../../test/support/core.ts';
import { never, FakeWorld } from '../../test/support/deps.ts';
import { verify } from './verify.ts';

const input = {
  validator: v,
  term: t(2),
  claim: run('one'),
  holder: birch,
  pass: 1,
  waitedMs: 0,
  baseline: null,
};

/** The chain's newest commit with the validator's signature, from whichever node. */
const verifyWith = (newest: number) => {
  const world = new FakeWorld();
  world.lease = makeLease({
    term: t(2),
    phase: 'RELEASED',
    holder: birch,
    claim: run('one'),
    watermark: { kind: 'consensus', height: 101, round: 0, step: 3 },
  });
  const deps = world.deps();
  const chains = {
    ...deps.chains,
    findSignature: async (_: unknown, __: string, above: number) => ({
      signed: newest > above,
      head: newest,
      whole: true,
    }),
  };
  return world.clock.run(verify(input, { ...deps, chains }, never, () => 30_000));
};

test('a signature of the previous holder that landed after the release does not count', async () => {
  expect(await verifyWith(101)).toMatchObject({ state: 'pending', baseline: 100 });
});

test('a signature above the starting watermark counts', async () => {
  expect(await verifyWith(102)).toMatchObject({ state: 'signing', baseline: 100 });
});

test('a holder blocked by its watermark is reported as such, with the remedy', async () => {
  const world = new FakeWorld();
  const watermark = { kind: 'consensus', height: 103, round: 0, step: 3 } as const;
  world.lease = makeLease({
    term: t(2),
    phase: 'RELEASED',
    holder: birch,
    claim: run('one'),
    watermark,
  });
  const getMessage = async (waitedMs: number): Promise<string> =>
    (await world.clock.run(verify({ ...input, waitedMs }, world.deps(), never, () => 30_000)))
      .sentence;
  expect(await getMessage(1_000_000)).not.toContain('lower-floor');
  world.awaited = { kind: 'consensus', height: 101, round: 0, step: 2 };
  expect(await getMessage(0)).not.toContain('lower-floor');
  expect(await getMessage(1_000_000)).toContain('The chain waits for height 101, round 0, step 2');
  expect(await getMessage(1_000_000)).toContain('(baton lower-floor hub-1)');
  const overdue = verify({ ...input, waitedMs: 1_000_000 }, world.deps(), never, () => 30_000);
  expect((await world.clock.run(overdue)).next).toBe('baton lower-floor hub-1');
  world.awaited = { ...watermark, height: 104 };
  expect(await getMessage(1_000_000)).not.toContain('lower-floor');
});
