import { describe, expect, test } from 'vitest';
import type { Watermark } from '../../core/safety/watermark.ts';
import { amber, makeLease, proof, t } from '../../test/support/core.ts';
import { never, FakeWorld } from '../../test/support/deps.ts';
import { requireStartingWatermark } from './starting-watermark.ts';

/**
 * If the old node's record shows its last vote, the next holder may sign anything after the head.
 */

const at = (height: number, round = 2_147_483_647, step = 3): Watermark => ({
  kind: 'consensus',
  height,
  round,
  step,
});
const last = at(80, 0, 3);

/**
 * The starting watermark after amber reported its last vote. The chain shows amber's signatures at
 * these heights, and a probe reads five blocks.
 */
const getStartingWatermark = (options: {
  signed: readonly number[];
  head: number;
  mark?: Watermark;
  before?: Watermark;
}): Promise<Watermark> => {
  const world = new FakeWorld();
  const lease = makeLease({
    term: t(2),
    phase: 'FENCED',
    watermark: options.before ?? at(50),
    evidence: proof({ node: amber, watermark: options.mark ?? last }),
  });
  world.reports.clear();
  const deps = world.deps();
  const hasSignedAbove = async (_: unknown, above: number): Promise<boolean | null> => {
    if (options.signed.some((height) => height > Math.max(above, options.head - 5))) return true;
    return options.head <= above + 5 ? false : null;
  };
  const chains = { ...deps.chains, hasSignedAbove };
  return requireStartingWatermark(
    { ...deps, chains },
    { config: world.config, lease, head: options.head, candidate: undefined },
    never,
  );
};

describe('the starting watermark after a node whose record shows its last vote', () => {
  test('is that vote if the chain has barely advanced', async () => {
    expect(await getStartingWatermark({ signed: [79, 80], head: 81 })).toEqual(last);
    expect(await getStartingWatermark({ signed: [79, 80], head: 85 })).toEqual(last);
  });
  test('is the head if the chain has advanced further, because the next height may need this validator', async () => {
    expect(await getStartingWatermark({ signed: [79, 80], head: 86 })).toEqual(at(86));
    expect(await getStartingWatermark({ signed: [79, 80], head: 120 })).toEqual(at(120));
  });
  test('is above the head if the chain shows that the record is stale', async () => {
    expect(await getStartingWatermark({ signed: [118, 119], head: 120 })).toEqual(at(122));
  });
  test('needs an operator if the record is far above the head', async () => {
    expect(await getStartingWatermark({ signed: [], head: 200, mark: at(702) })).toEqual(at(702));
    for (const height of [703, 9 * 10 ** 14]) {
      await expect(
        getStartingWatermark({ signed: [], head: 200, mark: at(height) }),
      ).rejects.toMatchObject({
        code: 'WatermarkUnknown',
        field: 'watermark',
      });
    }
  });

  test('stays as high as an operator has accepted', async () => {
    expect(
      await getStartingWatermark({ signed: [], head: 200, mark: at(9_000), before: at(9_000) }),
    ).toEqual(at(9_000));
  });

  test('is never below the previous one', async () => {
    expect(await getStartingWatermark({ signed: [], head: 120, mark: at(40) })).toEqual(at(122));
  });
});
