/**
 * Finds times when a validator has no duties, for planned work. This affects only how many duties
 * are missed, never safety, so missing information is no reason to wait.
 */

/** A range of slots or blocks, from `start` up to but excluding `end`. */
export interface QuietWindow {
  readonly start: number;
  readonly end: number;
}

/** Keeps a chosen window the best one when it is reached slightly late. */
const openWindowBonus = 25;

/**
 * The longest window that is open or begins within `within` slots, or null. Ties go to the earlier
 * one, and length beyond `enough` does not count. An open window starts at the head.
 */
export const findBestWindow = (
  windows: readonly QuietWindow[],
  {
    head,
    within,
    enough,
  }: { readonly head: number; readonly within: number; readonly enough: number },
): QuietWindow | null => {
  const candidates = windows
    .filter(({ start, end }) => end > head && end > start && start <= head + within)
    .map(({ start, end }) => ({ start: Math.max(start, head), end }))
    .sort((a, b) => a.start - b.start);
  const score = ({ start, end }: QuietWindow): number =>
    Math.min(enough, end - start + (start === head ? openWindowBonus : 0));
  return candidates.reduce<QuietWindow | null>(
    (best, window) => (best === null || score(window) > score(best) ? window : best),
    null,
  );
};

/** The gaps between these slots, from `head` up to but excluding `end`. */
export const findGaps = (
  dutySlots: readonly number[],
  { head, end }: { readonly head: number; readonly end: number },
): QuietWindow[] => {
  const upcoming = [
    ...dutySlots.filter((slot) => slot >= head && slot < end).sort((a, b) => a - b),
    end,
  ];
  return upcoming
    .map((slot, index) => ({
      start: index === 0 ? head : (upcoming[index - 1] ?? head) + 1,
      end: slot,
    }))
    .filter((window) => window.end > window.start);
};
