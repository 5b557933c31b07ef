/**
 * When a validator missed its blocks. The chain reports only their number in the window, but the
 * time to jail also depends on the current rate, and on when the old misses leave the window.
 */

/** Consecutive blocks, over which the misses count as evenly spread. */
export interface Span {
  readonly blocks: number;
  readonly missed: number;
}

/** The newest blocks, oldest first. */
export type MissHistory = readonly Span[];

const maxSpans = 5;
/** Two rates differ if they are three standard deviations apart. */
const minSquaredScore = 9;
const minOutageRate = 0.5;

export const encodeHistory = (history: MissHistory): string =>
  history.map(({ blocks, missed }) => `${missed}/${blocks}`).join(' ');

export const decodeHistory = (text: string): MissHistory =>
  [...text.matchAll(/(\d+)\/(\d+)/g)]
    .map(([, missed, blocks]) => ({ blocks: Number(blocks), missed: Number(missed) }))
    .filter(({ blocks }) => blocks > 0);

export const joinSpans = (spans: readonly Span[]): Span => ({
  blocks: spans.reduce((sum, { blocks }) => sum + blocks, 0),
  missed: spans.reduce((sum, { missed }) => sum + missed, 0),
});

export const getRate = ({ blocks, missed }: Span): number => (blocks > 0 ? missed / blocks : 0);

/** The squared z-score of the difference between two rates. */
const compareRates = (left: Span, right: Span): number => {
  const pooled = getRate(joinSpans([left, right]));
  const variance = pooled * (1 - pooled) * (1 / left.blocks + 1 / right.blocks);
  return variance > 0 ? (getRate(left) - getRate(right)) ** 2 / variance : 0;
};

export const keepNewest = (history: MissHistory, maxBlocks: number): MissHistory => {
  let excess = joinSpans(history).blocks - maxBlocks;
  return history.flatMap((span) => {
    const blocks = span.blocks - Math.max(0, excess);
    excess -= span.blocks;
    return blocks > 0 ? [{ blocks, missed: Math.round(getRate(span) * blocks) }] : [];
  });
};

/** The squared error that joining two spans adds. */
const getJoinCost = (left: Span, right: Span): number =>
  (getRate(left) - getRate(right)) ** 2 / (1 / left.blocks + 1 / right.blocks);

/**
 * Stays short by joining the two most similar neighbours, which keeps the edges of an outage. The
 * newest span joins only an equal one, because it may be the start of a new rate.
 */
export const appendSpan = (history: MissHistory, span: Span, window: number): MissHistory => {
  const spans = keepNewest([...history, span], window);
  const costs = spans.slice(1).map((next, index) => {
    const cost = getJoinCost(spans[index] ?? next, next);
    return cost > 0 && index === spans.length - 2 ? Infinity : cost;
  });
  const minCost = Math.min(...costs);
  if (spans.length <= maxSpans && minCost > 0) return spans;
  const index = costs.indexOf(minCost);
  return spans.toSpliced(index, 2, joinSpans(spans.slice(index, index + 2)));
};

/** The spans after the last change of rate, found by splitting at the clearest change each time. */
const dropEarlierRates = (history: MissHistory): MissHistory => {
  const scores = history
    .slice(1)
    .map((_, index) =>
      compareRates(joinSpans(history.slice(0, index + 1)), joinSpans(history.slice(index + 1))),
    );
  const best = Math.max(...scores);
  return best < minSquaredScore
    ? history
    : dropEarlierRates(history.slice(scores.indexOf(best) + 1));
};

/**
 * Keeps only the current rate and the span before it. In the whole history, the edges of old outages
 * would leave no room to notice a smaller change.
 */
export const appendRecent = (recent: MissHistory, span: Span, window: number): MissHistory => {
  const spans = appendSpan(recent, span, window);
  return spans.slice(-dropEarlierRates(spans).length - 1);
};

/** The blocks since the rate last changed. */
export const findCurrentSpan = (history: MissHistory): Span => {
  const spans = dropEarlierRates(history);
  const current = joinSpans(spans);
  // The change came somewhere within the first span, which therefore mixes both rates.
  const later = joinSpans(spans.slice(1));
  return spans.length < history.length && later.blocks * 2 >= current.blocks ? later : current;
};

/** The rate, moved by this many standard errors. */
export const getRateBound = (span: Span, errors: number): number => {
  const rate = getRate(span);
  const error = Math.sqrt((rate * (1 - rate)) / Math.max(1, span.blocks));
  return Math.min(1, Math.max(0, rate + errors * error));
};

export interface WindowState {
  readonly window: number;
  /** How much of the window has been counted. No miss leaves it until it is full. */
  readonly filled: number;
  /** The chain's counter. */
  readonly missed: number;
}

/**
 * The whole window, oldest first. Misses from before the history count as evenly spread, unless it
 * begins in the middle of an outage. They then count as the start of that outage.
 */
export const fillWindow = (history: MissHistory, state: WindowState): MissHistory => {
  const known = keepNewest(history, state.filled);
  const sum = joinSpans(known);
  const blocks = state.filled - sum.blocks;
  const missed = Math.min(blocks, Math.max(0, state.missed - sum.missed));
  const [first] = known;
  const outageBlocks = first && getRate(first) > minOutageRate ? missed / getRate(first) : Infinity;
  const earlier = { blocks: Math.min(blocks, Math.ceil(outageBlocks)), missed };
  const scale = sum.missed > 0 ? (state.missed - earlier.missed) / sum.missed : 0;
  return [
    { blocks: state.window - sum.blocks - earlier.blocks, missed: 0 },
    earlier,
    ...known.map((span) => ({ ...span, missed: Math.min(span.blocks, span.missed * scale) })),
  ].filter((span) => span.blocks > 0);
};

/**
 * The SDK jails in the first block in which the counter exceeds the allowance, once the grace period
 * after `start_height` is over.
 * @param window the result of `fillWindow`.
 * @returns the blocks until then, or null if this rate never leads to jail.
 */
export const predictBlocksToJail = (
  window: MissHistory,
  options: { rate: number; missed: number; allowed: number; graceBlocks: number },
): number | null => {
  const { rate, allowed, graceBlocks } = options;
  const limit = allowed + 1 - 1e-6;
  let counter = options.missed;
  let passed = 0;
  // After a whole window the counter is steady, so one more span covers the end of any grace period.
  for (const span of [...window, { blocks: 1, missed: rate }]) {
    const slope = rate - getRate(span);
    const earliest = Math.max(1, graceBlocks + 1 - passed);
    const crossing = slope > 0 ? Math.ceil((limit - counter) / slope) : 0;
    const blocks = Math.max(earliest, crossing);
    if (blocks <= span.blocks && counter + slope * blocks >= limit) return passed + blocks;
    counter += slope * span.blocks;
    passed += span.blocks;
  }
  return null;
};
