import { describe, expect, test } from 'vitest';
import type { Watermark } from '../../core/safety/watermark.ts';
import { amber, birch, makeLease, makeReport, proof, t } from '../../test/support/core.ts';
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
const getStartingWatermark = async (options: {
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
  const request = { config: world.config, lease, head: options.head };
  return (await requireStartingWatermark({ ...deps, chains }, request, never)).watermark;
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

describe('the starting watermark with one of two vantages dead', () => {
  interface Views {
    /** The remaining vantage's head, or null if it is dead too. */
    readonly vantage: number | null;
    readonly candidate: number | null;
    /** Null if the proof names no last vote. */
    readonly record?: Watermark | null;
    readonly signed?: boolean;
  }
  const release = ({ vantage, candidate, record = last, signed = false }: Views) => {
    const world = new FakeWorld();
    world.reports.clear();
    world.signedAbove = signed || null;
    const deps = world.deps();
    const findSignature = async (_: unknown, name: string) =>
      name === world.config.vantages[0]?.name
        ? { signed, head: vantage, whole: vantage !== null }
        : { signed: false, head: null, whole: false };
    const lease = makeLease({
      term: t(2),
      phase: 'FENCED',
      watermark: at(50),
      evidence: { ...proof({ node: amber }), watermark: record ?? undefined },
    });
    const report = makeReport({ node: birch, height: candidate });
    return requireStartingWatermark(
      { ...deps, chains: { ...deps.chains, findSignature } },
      { config: world.config, lease, head: null, candidate: report },
      never,
    );
  };

  test.each<[string, Views, Watermark]>([
    ['the last vote, if no view has a block above it', { vantage: 80, candidate: 80 }, last],
    ['above the vantage, if the chain has advanced', { vantage: 90, candidate: 89 }, at(92)],
    ['above the candidate, if the vantage lags', { vantage: 80, candidate: 84 }, at(86)],
  ])('is %s', async (_, views, expected) => {
    expect((await release(views)).watermark).toEqual(expected);
  });
  test.each<[string, Views]>([
    ['the proof names no last vote', { vantage: 90, candidate: 90, record: null }],
    ['the chain contradicts the record', { vantage: 90, candidate: 90, signed: true }],
    ['the record is older than its term', { vantage: 90, candidate: 90, record: at(40, 0) }],
    ['the vantage is far behind the candidate', { vantage: 80, candidate: 86 }],
    ['the candidate shows no height', { vantage: 80, candidate: null }],
    ['the other vantage is dead too', { vantage: null, candidate: 80 }],
  ])('is not guessed if %s', async (_, views) => {
    await expect(release(views)).rejects.toMatchObject({ code: 'WatermarkUnknown' });
  });
});
