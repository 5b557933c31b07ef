import { expect, test } from 'vitest';
import { leaseOf, reportOf, t } from '../test/support/core.ts';
import { withGuard } from '../test/support/guard-bench.ts';

/**
 * A driver is told when an earlier guard of the node has opened this term: only then may the daemon
 * have signed in it.
 */

const toldIn = async (
  stored: Parameters<typeof reportOf>[0] | null,
  reopens = false,
): Promise<(boolean | undefined)[]> => {
  const told: (boolean | undefined)[] = [];
  await withGuard(
    async (bench) => {
      const activate = bench.driver.activate.bind(bench.driver);
      bench.driver.activate = async (of) => {
        told.push(of.again);
        await activate(of);
      };
      bench.lease = leaseOf({ term: t(4) });
      await bench.during(3_000);
      if (reopens) bench.driver.stalled = true;
      await bench.during(10_000);
    },
    stored === null
      ? {}
      : { stored: reportOf({ writer: 'b'.repeat(32), sequence: 7, after: 6, ...stored }) },
  );
  return told;
};

test.each([
  ['nothing was ever reported', null, [false]],
  ['an earlier term was declared', { armedTerm: t(3) }, [false]],
  ['this term was declared', { armedTerm: t(4) }, [true]],
] as const)('%s', async (_, stored, told) => {
  expect(await toldIn(stored)).toEqual(told);
});

test('a signer that stalls in the term that this guard has opened is no earlier life', async () => {
  expect(await toldIn(null, true)).toEqual([false, false]);
});
