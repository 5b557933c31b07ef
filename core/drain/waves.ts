/**
 * A list moves in waves. The lead goes alone, so that a mistake stops one validator and not all of
 * them.
 */

/** Each move runs one function at a time, so a wave uses a tenth of Lambda's default concurrency. */
const maxWaveSize = 100;

/** For 120 moves: 1, 100 and 19. */
export const listWaveSizes = (moves: number): number[] => {
  const sizes: number[] = [];
  for (let left = moves, size = 1; left > 0; size = maxWaveSize) {
    sizes.push(Math.min(size, left));
    left -= size;
  }
  return sizes;
};

/** The wave of each move, counted from 1. */
export const listWaveNumbers = (moves: number): number[] =>
  listWaveSizes(moves).flatMap((size, index) => Array.from({ length: size }, () => index + 1));
