/**
 * Which builds of the guard work together. A guard states the protocols that it speaks: how it
 * hands over a term, its record and its promises. A change of these raises `newest`. `oldest` stays
 * at or below the newest of the release before, so neighbours always overlap.
 */
const protocols = { oldest: 1, newest: 2 } as const;

const stated = / \(protocols (\d{1,3})-(\d{1,3})\)$/;
const longestBuild = 80;

/**
 * The range stands in the build's name, because the first release refuses a report with another
 * field.
 */
export const withProtocols = (build: string): string => {
  const range = ` (protocols ${protocols.oldest}-${protocols.newest})`;
  return `${build.slice(0, longestBuild - range.length)}${range}`;
};

/** The first release states no range, and speaks protocol 1. */
export const workTogether = (builds: readonly string[]): boolean => {
  const ends = (end: 1 | 2): number[] =>
    builds.map((build) => Number(stated.exec(build)?.[end] ?? 1));
  return Math.max(...ends(1)) <= Math.min(...ends(2));
};
