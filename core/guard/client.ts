import * as z from 'zod';
import { toOneLine } from '../safety/text.ts';

const line = (maxLength: number): z.ZodString => z.string().overwrite(toOneLine).max(maxLength);

const maxVersionLength = 40;

/** The chain's client on a node, as its guard sees it. */
export const clientInfo = z.strictObject({
  /** Null if the client does not respond. */
  release: z.strictObject({ name: line(40), version: line(maxVersionLength) }).nullable(),
  /** A client setting that would stop a standby. Absent if the chain's clients have none. */
  setting: z
    .strictObject({
      state: z.enum(['off', 'on', 'unknown']),
      sentence: line(500),
      /** How to turn it off. */
      fix: line(500),
    })
    .optional(),
});
export type ClientInfo = z.infer<typeof clientInfo>;

/** What prevents a node from proving that its validator has stopped. */
export interface StopObstacle {
  readonly cause: string;
  readonly fix?: string | undefined;
}

export const formatObstacle = ({ cause, fix }: StopObstacle): string =>
  fix === undefined ? cause : `${cause}: ${fix}`;

/** A client release that Baton was tested with. */
export interface TestedClient {
  readonly name: string;
  readonly version: string;
  /** Only a fake was run, written from the sources of this release. */
  readonly standIn?: true;
}

const getMinorVersion = (version: string): string | undefined => /\d+\.\d+/.exec(version)?.[0];

/** The tested release with the same name, major and minor version. */
export const findTestedRelease = (
  tested: readonly TestedClient[],
  { name, version }: NonNullable<ClientInfo['release']>,
): TestedClient | undefined =>
  tested.find(
    (client) =>
      client.name.toLowerCase() === name.toLowerCase() &&
      getMinorVersion(client.version) === getMinorVersion(version),
  );

type Release = NonNullable<ClientInfo['release']>;

const appSeparator = ' with app ';

const findNumbers = (version: string): string | undefined => /\d+(\.\d+)+/.exec(version)?.[0];

/** Both versions share one field, because earlier releases reject an item with another. */
export const addAppVersion = (version: string, appVersion: string): string => {
  const numbers = findNumbers(appVersion);
  const joined = `${version}${appSeparator}${numbers}`;
  return numbers === undefined || joined.length > maxVersionLength ? version : joined;
};

/** Different clients cannot be compared, and neither can builds of one version. */
export const isOlderRelease = (release: Release, other: Release): boolean => {
  if (release.name.toLowerCase() !== other.name.toLowerCase()) return false;
  const others = other.version.split(appSeparator).map(findNumbers);
  return release.version.split(appSeparator).some((part, index) => {
    const ownNumbers = findNumbers(part);
    const otherNumbers = others[index];
    if (ownNumbers === undefined || otherNumbers === undefined) return false;
    return ownNumbers.localeCompare(otherNumbers, 'en', { numeric: true }) < 0;
  });
};
