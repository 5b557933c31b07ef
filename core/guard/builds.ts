/**
 * Which builds of the guard are compatible. A guard declares the range of protocols that it speaks:
 * how it hands over a term, its record and its promises. A change to any of these raises `newest`.
 * `oldest` stays at or below the previous release's `newest`, so consecutive releases always
 * overlap.
 */
const protocols = { oldest: 1, newest: 8 } as const;
/** From this protocol on, a guard takes its chain id and its keys from the table. */
const followingProtocol = 5;

const rangePattern = / \(protocols (\d{1,3})-(\d{1,3})\)$/;
const maxBuildLength = 80;

const digestPattern = / #([\w-]+)(?= \(protocols )/;

/**
 * The range is part of the build's name, because the first release rejects a report with an unknown
 * field. So is the digest of the guard's settings (settings-digest.ts).
 * @param options.follows the guard's role can read its identity in the table.
 */
export const appendProtocols = (build: string, digest = '', { follows = false } = {}): string => {
  const newest = follows ? protocols.newest : followingProtocol - 1;
  const range = ` (protocols ${protocols.oldest}-${newest})`;
  const suffix = digest === '' ? range : ` #${digest}${range}`;
  return `${build.slice(0, maxBuildLength - suffix.length)}${suffix}`;
};

/** Empty if the guard reports none. */
export const findSettingsDigest = (build: string): string => digestPattern.exec(build)?.[1] ?? '';

/** A reported build for display, without the digest. */
export const formatBuild = (build: string): string => build.replace(digestPattern, '');

/** Whether a guard with this build in its file would report that one. */
export const isReportedAs = (build: string, reported: string): boolean => {
  const name = formatBuild(reported).replace(rangePattern, '').trimEnd();
  return reported.length < maxBuildLength ? build === name : build.startsWith(name);
};

/** The first release declares no range, and speaks protocol 1. */
export const areBuildsCompatible = (builds: readonly string[]): boolean => {
  const bounds = (end: 1 | 2): number[] =>
    builds.map((build) => Number(rangePattern.exec(build)?.[end] ?? 1));
  return Math.max(...bounds(1)) <= Math.min(...bounds(2));
};

const getNewestProtocol = (build: string): number => Number(rangePattern.exec(build)?.[2] ?? 1);

/** From protocol 3 on, a guard reports `synced` only if its node has applied its newest block. */
export const checksAppliedBlock = (build: string): boolean => getNewestProtocol(build) >= 3;

/** From protocol 4 on, a guard compares its Polkadot node's keys with those on the chain. */
export const checksSessionKeys = (build: string): boolean => getNewestProtocol(build) >= 4;

/** An earlier guard rejects a continuation that asks for this, and then skips two epochs. */
export const canSpareClient = (build: string): boolean => getNewestProtocol(build) >= 6;

/** An earlier guard opens a term that returns to it as a new one (core/safety/restart.ts). */
export const knowsRestarts = (build: string): boolean => getNewestProtocol(build) >= 7;

/** An earlier guard also reports `promised: true` for what a copy of its machine may have promised. */
export const separatesPromises = (build: string): boolean => getNewestProtocol(build) >= 8;

export const followsIdentity = (build: string): boolean =>
  getNewestProtocol(build) >= followingProtocol;
