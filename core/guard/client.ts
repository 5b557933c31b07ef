import * as z from 'zod';
import { oneLine } from '../safety/text.ts';

const line = (longest: number): z.ZodString => z.string().overwrite(oneLine).max(longest);

/** The chain's client on a node, as its guard sees it. Only `baton doctor` reads this. */
export const clientSeen = z.strictObject({
  /** Null when the client does not answer. */
  release: z.strictObject({ name: line(40), version: line(40) }).nullable(),
  /** The setting that stops a standby; absent where the chain's clients have none. */
  setting: z
    .strictObject({
      state: z.enum(['off', 'on', 'unknown']),
      sentence: line(500),
      /** What turns it off. */
      fix: line(500),
    })
    .optional(),
});
export type ClientSeen = z.infer<typeof clientSeen>;

/**
 * Begins a `setting` that explains why the node cannot prove a stop. It has no field of its own,
 * because released command lines refuse unknown fields.
 */
export const noProofPrefix = 'No stop can be proven: ';

/** A client's release that Baton was tested with. */
export interface TestedClient {
  readonly name: string;
  readonly version: string;
  /** Only a stand-in ran, written from the sources of this release. */
  readonly standIn?: true;
}

const seriesOf = (version: string): string | undefined => /\d+\.\d+/.exec(version)?.[0];

/** The tested release with the same name, major and minor version. */
export const testedAs = (
  tested: readonly TestedClient[],
  { name, version }: NonNullable<ClientSeen['release']>,
): TestedClient | undefined =>
  tested.find(
    (one) =>
      one.name.toLowerCase() === name.toLowerCase() && seriesOf(one.version) === seriesOf(version),
  );
