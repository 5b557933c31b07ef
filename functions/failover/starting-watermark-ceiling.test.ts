import { describe, expect, test } from 'vitest';
import type { Lease } from '../../core/safety/lease.ts';
import type { ReportWithTable } from '../../core/safety/table-identity.ts';
import { amber, makeConfig, makeLease, proof, makeReport, t } from '../../test/support/core.ts';
import { never, FakeWorld } from '../../test/support/deps.ts';
import { requireStartingWatermark } from './starting-watermark.ts';

/** Ethereum after a crash in epoch 100, when the chain has justified nothing since epoch 40. */

const config = makeConfig({
  chain: {
    kind: 'ethereum',
    mode: 'signer',
    publicKeys: [`0x${'a1'.repeat(48)}`],
    genesisValidatorsRoot: `0x${'0a'.repeat(32)}`,
  },
});
const mark = (slot: number, source: number, target: number) =>
  ({ kind: 'eip3076', slot, source, target }) as const;

interface Case {
  readonly report?: Partial<ReportWithTable>;
  readonly lease?: Partial<Lease>;
  readonly isRestored?: boolean;
}

const getStartingWatermark = (testCase: Case) => {
  const world = new FakeWorld();
  const ceiling = { term: t(2), source: 40 };
  world.reports.set(amber, {
    ...makeReport({ node: amber, height: 3_200, floor: 2, ceiling }),
    ...testCase.report,
  });
  if (testCase.isRestored) world.table.restore(world.table.copy(), 0);
  const lease = makeLease({
    term: t(3),
    releasedTerm: t(2),
    phase: 'FENCED',
    watermark: mark(640, 20, 21),
    evidence: proof({ node: amber }),
    ...testCase.lease,
  });
  const deps = world.deps();
  const chains = { ...deps.chains, hasSignedAbove: async () => true };
  return requireStartingWatermark(
    { ...deps, chains },
    { config, lease, head: 3_200, candidate: undefined },
    never,
  );
};

describe("the starting watermark's source is the holder's ceiling", () => {
  test.each<[string, Case]>([
    ['once it is fenced', {}],
    [
      'once it has seen that its term is over',
      { lease: { phase: 'FENCING' }, report: { floor: 3 } },
    ],
    [
      'in a restored table that it has reported into',
      { isRestored: true, report: { rest: { table: 'table-2', term: 2 } } },
    ],
  ])('%s', async (_, testCase) => {
    expect((await getStartingWatermark(testCase)).watermark).toEqual(mark(3_202, 40, 101));
  });
});

describe("the starting watermark's source is the head's epoch, when the ceiling", () => {
  test.each<[string, Case]>([
    ['is absent', { report: { ceiling: undefined } }],
    ['is of another term', { report: { ceiling: { term: t(1), source: 40 } } }],
    ['may still be withdrawn', { lease: { phase: 'FENCING' } }],
    ['lies below the floor of its own term', { report: { ceiling: { term: t(2), source: 19 } } }],
    [
      "lies below the node's own record",
      { lease: { evidence: proof({ node: amber, watermark: mark(3_000, 41, 90) }) } },
    ],
    ['lies above the head', { report: { ceiling: { term: t(2), source: 9_000 } } }],
    ['came with a restored table', { isRestored: true }],
    ['was written into another table', { report: { rest: { table: 'there', term: 2 } } }],
  ])('%s', async (_, testCase) => {
    expect((await getStartingWatermark(testCase)).watermark).toEqual(mark(3_202, 100, 101));
  });
});
