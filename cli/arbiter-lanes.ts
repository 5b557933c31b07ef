import type { Lanes } from '../chains/chain.ts';
import { chainOf } from '../chains/registry.ts';
import type { ValidatorConfig } from '../core/config/config.ts';
import { BatonError } from '../core/errors.ts';
import type { Arbiter, Lane } from '../core/safety/arbiter.ts';
import { attemptId } from '../core/safety/ids.ts';
import type { Watermark } from '../core/safety/watermark.ts';
import { mapAll } from '../adapters/os/map-concurrently.ts';
import type { Context } from './context.ts';

/** A validator's arbiter as one thing, of however many items it is made. */

const mostAtOnce = 20;

type LanePart = { readonly lane?: Lane; readonly part: (whole: Watermark) => Watermark };

const lanesOf = ({ id, chain }: ValidatorConfig): Lanes | undefined =>
  chainOf({ id, chain }).lanes?.(chain);

const placesOf = (config: ValidatorConfig): readonly LanePart[] =>
  lanesOf(config)?.all ?? [{ part: (whole) => whole }];

/** Does it for each of the items, some at a time. @throws what the first of them threw. */
export const forEachLane = <T>(
  config: ValidatorConfig,
  act: (place: LanePart) => Promise<T>,
): Promise<T[]> => mapAll(placesOf(config), mostAtOnce, act);

/** The last item that is opened: when it is there, all are. */
export const readLast = (
  { arbiter }: Pick<Context, 'arbiter'>,
  config: ValidatorConfig,
): Promise<Arbiter | undefined> =>
  arbiter.read(config.id, undefined, placesOf(config).at(-1)?.lane);

export interface WholeArbiter {
  /** `open` while any of its items is. */
  readonly phase: Arbiter['phase'];
  readonly watermark: Watermark;
  /** Of the item whose mark that is; null when nothing was claimed, or there are several items. */
  readonly claimed: Arbiter['claimed'];
  readonly writes: number;
}

/** @returns undefined when any of its items is not there. */
export const wholeOf = (
  config: ValidatorConfig,
  found: readonly (Arbiter | undefined)[],
): WholeArbiter | undefined => {
  const items = found.filter((one) => one !== undefined);
  const [first] = items;
  if (first === undefined || items.length < found.length) return undefined;
  return {
    phase: items.some(({ phase }) => phase === 'open') ? 'open' : 'closed',
    watermark: lanesOf(config)?.whole(items.map(({ watermark }) => watermark)) ?? first.watermark,
    claimed: items.length === 1 ? first.claimed : null,
    writes: items.reduce((sum, { version }) => sum + version, 0),
  };
};

/** @returns undefined when any of its items is not there. */
export const readWhole = async (
  { arbiter }: Pick<Context, 'arbiter'>,
  config: ValidatorConfig,
): Promise<WholeArbiter | undefined> =>
  wholeOf(
    config,
    await forEachLane(config, ({ lane }) => arbiter.read(config.id, undefined, lane)),
  );

/**
 * Closes every item for good. `earlier` is true if all were closed already.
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
      `no answer to the closing of ${id}: it may or may not have happened`,
      { cause: outcome.cause, fix: 'Run the same command again to find out.' },
    );
  });
  const whole = wholeOf(
    config,
    closed.map((lane) => lane?.item),
  );
  if (whole) return { watermark: whole.watermark, earlier: closed.every((lane) => lane?.earlier) };
  throw new BatonError('ArbiterMissing', `${id} has no arbiter`, { fix: `baton gate show ${id}` });
};
