import { describe, expect, test } from 'vitest';
import type { Watermark } from '../../core/safety/watermark.ts';
import { amber, leaseOf, proof, t } from '../../test/support/core.ts';
import { never, World } from '../../test/support/deps.ts';
import { requireStartingWatermark } from './starting-watermark.ts';

/**
 * Where the old node's record tells its last vote, the next holder may sign whatever comes after
 * the head.
 */

const at = (height: number, round = 2_147_483_647, step = 3): Watermark => ({
  kind: 'consensus',
  height,
  round,
  step,
});
const last = at(80, 0, 3);

/**
 * The floor after amber told its last vote; the chain shows its signatures at these heights, five
 * blocks at a look.
 */
const floorWith = (of: {
  signed: readonly number[];
  head: number;
  mark?: Watermark;
  before?: Watermark;
}): Promise<Watermark> => {
  const world = new World();
  const lease = leaseOf({
    term: t(2),
    phase: 'FENCED',
    watermark: of.before ?? at(50),
    evidence: proof({ node: amber, watermark: of.mark ?? last }),
  });
  world.reports.clear();
  const deps = world.deps();
  const hasSignedAbove = async (_: unknown, above: number): Promise<boolean | null> => {
    if (of.signed.some((height) => height > Math.max(above, of.head - 5))) return true;
    return of.head <= above + 5 ? false : null;
  };
  const chains = { ...deps.chains, hasSignedAbove };
  return requireStartingWatermark(
    { ...deps, chains },
    { config: world.config, lease, head: of.head, candidate: undefined },
    never,
  );
};

describe('the floor after a node whose record tells its last vote', () => {
  test('is that vote, while the chain has hardly gone on', async () => {
    expect(await floorWith({ signed: [79, 80], head: 81 })).toEqual(last);
    expect(await floorWith({ signed: [79, 80], head: 85 })).toEqual(last);
  });
  test('is the head, when the chain has gone on for longer: the next height may need this validator', async () => {
    expect(await floorWith({ signed: [79, 80], head: 86 })).toEqual(at(86));
    expect(await floorWith({ signed: [79, 80], head: 120 })).toEqual(at(120));
  });
  test('lies above the head, when the chain shows that the record is an old one', async () => {
    expect(await floorWith({ signed: [118, 119], head: 120 })).toEqual(at(122));
  });
  test('is a question for a person, when the record lies far above the head', async () => {
    expect(await floorWith({ signed: [], head: 200, mark: at(702) })).toEqual(at(702));
    for (const height of [703, 9 * 10 ** 14]) {
      await expect(floorWith({ signed: [], head: 200, mark: at(height) })).rejects.toMatchObject({
        code: 'WatermarkUnknown',
        field: 'watermark',
      });
    }
  });

  test('stays as high as a person has accepted it', async () => {
    expect(await floorWith({ signed: [], head: 200, mark: at(9_000), before: at(9_000) })).toEqual(
      at(9_000),
    );
  });

  test('never lies below the floor before', async () => {
    expect(await floorWith({ signed: [], head: 120, mark: at(40) })).toEqual(at(122));
  });
});
