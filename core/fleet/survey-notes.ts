import * as z from 'zod';
import { hashJson } from '../canonical.ts';
import { reportNotes } from '../guard/report-age.ts';
import { trackedObstacle } from '../obstacles/obstacle.ts';

/** What one survey stores for the next, and for every view of a validator. */

export const surveyNote = z.object({
  reports: reportNotes,
  /** The holder's height at this survey and at the previous one. */
  heads: z.array(z.number().nullable()).max(2),
  /** Keyed by concern. `page` is the key of the page that was sent. */
  problems: z.record(
    z.string(),
    z.object({
      sinceMs: z.number(),
      page: z.string().optional(),
      /** Set if that page is the incident of the validator's outage. */
      outage: z.literal(true).optional(),
      /** Set if it is about several validators. */
      shared: z.literal(true).optional(),
    }),
  ),
  obstacles: z.array(trackedObstacle).optional(),
  /** IAM has shown enough approvers at some time. */
  hadQuorum: z.boolean().optional(),
});
export type SurveyNote = z.infer<typeof surveyNote>;

/**
 * The fleet's notes are sharded over sixteen items, because one write per validator would cost
 * several times as much.
 */
export const getNoteShard = (validator: string): string => hashJson(validator).charAt(0);

/** What one shard of the survey stores for the others. */
export const shardSummary = z.object({
  atMs: z.number(),
  /** How many shards there were. */
  shards: z.number(),
  /** Keyed by metric name. A metric that could not be computed is left out. */
  totals: z.record(z.string(), z.number()),
  /** How many of its validators take up a place on each node. */
  held: z.record(z.string(), z.number()),
});
export type ShardSummary = z.infer<typeof shardSummary>;
