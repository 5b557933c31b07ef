/** Statistics over several runs. */

export interface Range {
  readonly min: number;
  readonly median: number;
  readonly max: number;
}

/** The minimum, median and maximum, or null if there are no values. */
export const getRange = (values: readonly number[]): Range | null => {
  const sorted = values.toSorted((a, b) => a - b);
  const min = sorted[0];
  const max = sorted.at(-1);
  if (min === undefined || max === undefined) return null;
  const half = sorted.length / 2;
  const lower = sorted[Math.ceil(half) - 1] ?? min;
  const upper = sorted[Math.floor(half)] ?? max;
  return { min, median: (lower + upper) / 2, max };
};

/** The value below which this share of the values falls, or 0 if there are none. */
export const percentile = (values: readonly number[], share: number): number =>
  values.toSorted((a, b) => a - b)[
    Math.min(values.length - 1, Math.floor(values.length * share))
  ] ?? 0;
