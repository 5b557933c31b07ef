/** Finds the word that a user probably meant. */

const maxWordLength = 64;

const simplify = (word: string): string => word.toLowerCase().replaceAll(/[^a-z0-9]/g, '');

/** The insertions, deletions, replacements and swaps of neighbours that turn one into the other. */
const countEdits = (from: string, to: string): number => {
  const rows = [Array.from({ length: to.length + 1 }, (_, column) => column)];
  const read = (row: number, column: number): number => rows[row]?.[column] ?? Infinity;
  for (let row = 1; row <= from.length; row += 1) {
    const cells = [row];
    rows.push(cells);
    for (let column = 1; column <= to.length; column += 1) {
      const isSame = from[row - 1] === to[column - 1];
      const isSwap = from[row - 1] === to[column - 2] && from[row - 2] === to[column - 1];
      cells.push(
        Math.min(
          read(row - 1, column) + 1,
          read(row, column - 1) + 1,
          read(row - 1, column - 1) + (isSame ? 0 : 1),
          isSwap ? read(row - 2, column - 2) + 1 : Infinity,
        ),
      );
    }
  }
  return read(from.length, to.length);
};

/** Case and punctuation do not count. Returns undefined if no candidate is close. */
export const findClosest = (word: string, candidates: readonly string[]): string | undefined => {
  const typed = simplify(word);
  if (typed === '' || typed.length > maxWordLength) return undefined;
  const maxEdits = typed.length < 5 ? 1 : 2;
  return candidates
    .map((candidate) => ({ candidate, edits: countEdits(typed, simplify(candidate)) }))
    .filter(({ edits }) => edits <= maxEdits)
    .sort((left, right) => left.edits - right.edits)[0]?.candidate;
};

export const suggest = (word: string, candidates: readonly string[]): string | undefined => {
  const closest = findClosest(word, candidates);
  return closest === undefined ? undefined : `Did you mean ${closest}?`;
};
