import { expect, test } from 'vitest';
import { birch, makeLease, makeReport, run, t, v, proof } from '../../test/support/core.ts';
import { never, FakeWorld } from '../../test/support/deps.ts';
import { wording } from '../../test/support/message-matchers.ts';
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
const verifyWith = (newest: number, inPlace?: { readonly reportedTerm: number }) => {
  const world = new FakeWorld();
  const armedTerm = t(inPlace?.reportedTerm ?? 1);
  world.reports.set(birch, makeReport({ node: birch, signing: true, armedTerm }));
  world.lease = makeLease({
    term: t(2),
    phase: 'RELEASED',
    holder: birch,
    claim: run('one'),
    watermark: { kind: 'consensus', height: 101, round: 0, step: 3 },
    ...(!inPlace && { evidence: proof() }),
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

test.each([
  [1, { state: 'pending', next: 'baton status hub-1' }],
  [2, { state: 'signing' }],
])('after a term in place, with a guard that reports term %i: %o', async (reportedTerm, result) => {
  expect(await verifyWith(102, { reportedTerm })).toMatchObject(result);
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
  expect(await getMessage(1_000_000)).toEqual(wording(101));
  expect(await getMessage(1_000_000)).toContain('(baton lower-floor hub-1)');
  const overdue = verify({ ...input, waitedMs: 1_000_000 }, world.deps(), never, () => 30_000);
  expect((await world.clock.run(overdue)).next).toBe('baton lower-floor hub-1');
  world.awaited = { ...watermark, height: 104 };
  expect(await getMessage(1_000_000)).not.toContain('lower-floor');
});

test.each([
  ['away, and the guard signs', null, true, 0, 'signing'],
  ['away, and the guard does not sign', null, false, 0, 'pending'],
  ['stalled for long', 100, true, 10_000, 'signing'],
  ['one block behind', 100, true, 0, 'pending'],
  ['ahead, and sees no signature', 105, true, 10_000, 'pending'],
])(
  'one vantage sees a signature while the other is %s',
  async (_, otherHead, signing, waitedMs, state) => {
    const world = new FakeWorld();
    world.lease = makeLease({ term: t(2), phase: 'RELEASED', holder: birch, claim: run('one') });
    world.reports.set(birch, makeReport({ node: birch, armedTerm: t(2), signing }));
    world.head = otherHead === null ? null : 100;
    const deps = world.deps();
    let head = 99;
    const chains = {
      ...deps.chains,
      findSignature: async (_: unknown, vantage: string, above: number) => {
        if (vantage !== world.config.vantages[0]?.name) {
          return { signed: false, head: otherHead, whole: false };
        }
        head += 1;
        return { signed: head > above, head, whole: true };
      },
    };
    const result = verify({ ...input, waitedMs }, { ...deps, chains }, never, () => 30_000);
    expect(await world.clock.run(result)).toMatchObject({ state, baseline: 100 });
  },
);

test('a new holder that has given up its term has failed, although its guard reports no fault', async () => {
  const world = new FakeWorld();
  const term = t(2);
  world.lease = makeLease({ term, phase: 'RELEASED', holder: birch, claim: run('one') });
  const relinquished = { term, watermark: null };
  world.reports.set(birch, makeReport({ node: birch, armedTerm: term, relinquished }));
  const result = await world.clock.run(verify(input, world.deps(), never, () => 30_000));
  expect(result).toHaveProperty('failure');
});
