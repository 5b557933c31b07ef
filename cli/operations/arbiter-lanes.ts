import type { Lanes } from '../../chains/interface/chain.ts';
import { getChain } from '../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { planRaise, type Arbiter, type Lane } from '../../core/safety/arbiter.ts';
import { attemptId } from '../../core/safety/ids.ts';
import type { Watermark } from '../../core/safety/watermark.ts';
import { mapAll } from '../../adapters/os/map-concurrently.ts';
import type { Context } from './context.ts';

/**
 * An arbiter is stored as one table item for each lane. These functions treat all lanes of a
 * validator as one arbiter.
 */

const maxConcurrency = 20;
const maxRaiseTries = 5;

type LanePart = { readonly lane?: Lane; readonly part: (watermark: Watermark) => Watermark };

const findLanes = ({ id, chain }: ValidatorConfig): Lanes | undefined =>
  getChain({ id, chain }).lanes?.(chain);

const listLanes = (config: ValidatorConfig): readonly LanePart[] =>
  findLanes(config)?.all ?? [{ part: (watermark) => watermark }];

/**
 * Runs the action for each lane, with limited concurrency. The last lane waits until all others have
 * succeeded, because `readLastLane` lets it stand for them.
 * @throws the first error.
 */
export const forEachLane = async <T>(
  config: ValidatorConfig,
  action: (lane: LanePart) => Promise<T>,
): Promise<T[]> => {
  const lanes = listLanes(config);
  const others = await mapAll(lanes.slice(0, -1), maxConcurrency, action);
  return [...others, ...(await Promise.all(lanes.slice(-1).map(action)))];
};

/** Reads the lane that is opened last. If it exists, all lanes do. */
export const readLastLane = (
  { arbiter }: Pick<Context, 'arbiter'>,
  config: ValidatorConfig,
): Promise<Arbiter | undefined> =>
  arbiter.read(config.id, undefined, listLanes(config).at(-1)?.lane);

export interface CombinedArbiter {
  /** `open` while any lane is open. */
  readonly phase: Arbiter['phase'];
  readonly watermark: Watermark;
  /** The claim behind the watermark. Null if nothing was claimed, or there are several lanes. */
  readonly claimed: Arbiter['claimed'];
  /** False while the watermark is only the one that it was opened with. */
  readonly hasClaims: boolean;
  readonly writes: number;
}

/** @returns undefined if any lane is missing. */
export const combineLanes = (
  config: ValidatorConfig,
  lanes: readonly (Arbiter | undefined)[],
): CombinedArbiter | undefined => {
  const items = lanes.filter((item) => item !== undefined);
  const [first] = items;
  if (first === undefined || items.length < lanes.length) return undefined;
  return {
    phase: items.some(({ phase }) => phase === 'open') ? 'open' : 'closed',
    watermark:
      findLanes(config)?.combine(items.map(({ watermark }) => watermark)) ?? first.watermark,
    claimed: items.length === 1 ? first.claimed : null,
    hasClaims: items.some(({ claimed }) => claimed !== null),
    writes: items.reduce((sum, { version }) => sum + version, 0),
  };
};

/** @returns undefined if any lane is missing. */
export const readArbiter = async (
  { arbiter }: Pick<Context, 'arbiter'>,
  config: ValidatorConfig,
): Promise<CombinedArbiter | undefined> =>
  combineLanes(
    config,
    await forEachLane(config, ({ lane }) => arbiter.read(config.id, undefined, lane)),
  );

/** @throws BatonError ArbiterMissing. */
export const requireArbiter = async (
  context: Pick<Context, 'arbiter'>,
  config: ValidatorConfig,
): Promise<CombinedArbiter> => {
  const arbiter = await readArbiter(context, config);
  if (arbiter) return arbiter;
  throw new BatonError('ArbiterMissing', `${config.id} has no arbiter: nothing is signed`, {
    fix: 'baton apply validators.yaml',
  });
};

/**
 * Makes an open lane refuse every duty up to `floor`.
 * @throws BatonError LeaseUnreachable.
 */
export const raiseLane = async (
  { arbiter }: Pick<Context, 'arbiter'>,
  { id }: ValidatorConfig,
  { lane, floor }: { readonly lane: Lane | undefined; readonly floor: Watermark },
): Promise<void> => {
  const attempt = attemptId.parse(`raise/${id}`);
  let cause: unknown;
  for (let tries = 0; tries < maxRaiseTries; tries += 1) {
    const raising = planRaise(await arbiter.read(id, undefined, lane), {
      startingWatermark: floor,
      attempt,
    });
    if (raising === null) return;
    const result = await arbiter.raise(raising);
    if (result.outcome === 'done') return;
    if (result.outcome === 'unknown') cause = result.cause;
  }
  throw new BatonError(
    'LeaseUnreachable',
    `the watermark of the arbiter of ${id} could not be raised`,
    { cause, fix: 'Run the same command again.' },
  );
};

/**
 * Closes every lane permanently. `earlier` is true if all were closed already.
 * @throws BatonError ArbiterMissing, or LeaseUnreachable if the table does not respond.
 */
export const closeLanes = async (
  { arbiter }: Pick<Context, 'arbiter'>,
  config: ValidatorConfig,
): Promise<{ watermark: Watermark; earlier: boolean }> => {
  const { id } = config;
  const attempt = attemptId.parse(`close/${id}`);
  const closed = await forEachLane(config, async ({ lane }) => {
    const outcome = await arbiter.close({ validator: id, lane, attempt });
    if (outcome.outcome !== 'unknown') return outcome.outcome === 'done' ? outcome : undefined;
    throw new BatonError(
      'LeaseUnreachable',
      `no response to the request to close ${id}: it may or may not have happened`,
      { cause: outcome.cause, fix: 'Run the same command again to find out.' },
    );
  });
  const combined = combineLanes(
    config,
    closed.map((lane) => lane?.item),
  );
  if (combined)
    return { watermark: combined.watermark, earlier: closed.every((lane) => lane?.earlier) };
  throw new BatonError('ArbiterMissing', `${id} has no arbiter`, { fix: `baton gate show ${id}` });
};
