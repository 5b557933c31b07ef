import * as z from 'zod';

/** The result of the latest dry run of a key's release to each node of a validator. */
export const rehearsal = z.object({
  atMs: z.number(),
  /** A changed configuration is rehearsed again. */
  configHash: z.string(),
  /** The reason is null if the custody key was not enabled. */
  refusals: z.array(z.object({ node: z.string(), reason: z.string().nullable() })),
});
export type Rehearsal = z.infer<typeof rehearsal>;

/** Leaves a few hourly runs for a retry within the day. */
export const rehearsalIntervalMs = 20 * 3_600_000;

export const isRehearsalDue = (
  last: Rehearsal | undefined,
  configHash: string,
  nowMs: number,
): boolean =>
  last?.configHash !== configHash ||
  last.refusals.length > 0 ||
  nowMs - last.atMs >= rehearsalIntervalMs;
