import { expect, test } from 'vitest';
import type { InheritedClient } from '../chains/interface/node/driver.ts';
import { birch, fencing, makeLease, t } from '../test/support/core.ts';
import { TestMemory, withGuard, type GuardHarness } from '../test/support/guard/guard-harness.ts';

/** One guard leaves a client that signs by itself to the next. */

const hold = { onControlPlaneLoss: 'hold' };

const createSuccession = (inherited: InheritedClient | null, isRestart = true) => {
  const succession = {
    inherited,
    last: inherited,
    record: (client: InheritedClient | null) => void (succession.last = client),
    hasSuccessor: async () => isRestart,
  };
  return succession;
};

const runFirstGuard = async (config: object, isRestart = true) => {
  const succession = createSuccession(null, isRestart);
  let atCrash: string | undefined;
  const harness = await withGuard({ config: { ...config }, succession }, async ({ during }) => {
    await during(2_000);
    atCrash = succession.last?.kind;
  });
  return { harness, atCrash, left: succession.last };
};

test.each([
  ['hold', true, 'signing', 'signing'],
  ['hold', false, 'signing', 'keyless'],
  ['stop', true, undefined, 'keyless'],
])(
  'under %s, with a successor %s, a crash leaves %s and an exit %s',
  async (onControlPlaneLoss, isRestart, afterCrash, afterExit) => {
    const { harness, atCrash, left } = await runFirstGuard({ onControlPlaneLoss }, isRestart);
    expect([atCrash, left?.kind]).toEqual([afterCrash, afterExit]);
    // A copy of the disk would take a closed guard for a stopped client.
    const isClosed = harness.memory.find(harness.stored?.writer)?.closed === true;
    expect([harness.driver.open, isClosed]).toEqual([
      afterExit === 'signing',
      afterExit === 'keyless',
    ]);
  },
);

type Options = Parameters<typeof withGuard>[0];

const withSecondGuard = async (options: Options, act: (harness: GuardHarness) => Promise<void>) => {
  const { harness, left } = await runFirstGuard(hold);
  const { stored, memory } = harness;
  const succession = createSuccession(left);
  await withGuard(
    { config: hold, stored, memory, writer: 'b'.repeat(32), succession, ...options },
    act,
  );
};

test('the next guard adopts it, and demotes it when it is fenced', () =>
  withSecondGuard({}, async (harness) => {
    await harness.during(10_000);
    expect(harness.driver.log).toEqual(['key', 'ready']);
    expect(harness.stored).toMatchObject({ writer: 'b'.repeat(32), signing: true });
    harness.lease = fencing();
    await harness.during(4_000);
    expect([harness.driver.open, harness.stored?.relinquished?.term]).toEqual([false, 2]);
  }));

test('a guard with other timing adopts it too', () =>
  withSecondGuard({ config: { ...hold, timing: { leaseMs: 20_000 } } }, async (harness) => {
    await harness.during(10_000);
    expect(harness.driver.log).toEqual(['key', 'ready']);
    expect(harness.stored).toMatchObject({ leaseMs: 15_000, signing: true });
  }));

test.each<[string, Options, Partial<GuardHarness>?]>([
  ['a fence has begun', { lease: fencing() }],
  ['the key has moved', { lease: makeLease({ term: t(2), holder: birch }) }],
  ['it holds a later term', { lease: makeLease({ term: t(3), releasedTerm: t(3) }) }],
  ['the disk did not write the last report', { memory: new TestMemory(undefined) }],
  ['the table was restored', { home: { moved: true } }],
  ['the policy is now stop', { config: {} }],
  ['the client has its own key', { requireNoOwnKey: () => Promise.reject(new Error('it has')) }],
  ['the table does not respond', {}, { reachable: false }],
  ['the report cannot be written', {}, { writable: false }],
])('it is demoted before anything else if %s', (_, options, faults) =>
  withSecondGuard(options, async (harness) => {
    Object.assign(harness, faults);
    await harness.during(11_000);
    expect(harness.driver.log.slice(0, 2)).toEqual(['demote', 'ready']);
  }),
);

test('a client that is started with the key resumes its term after any demotion', () =>
  withGuard({}, async (harness) => {
    Object.assign(harness.driver, { keyMode: 'cold' });
    await harness.during(2_000);
    // It might crash now, and the gate close before a health check has seen that.
    harness.reachable = false;
    await harness.during(20_000);
    harness.reachable = true;
    await harness.during(10_000);
    expect(harness.driver.resumptions).toEqual([false, true]);
  }));
