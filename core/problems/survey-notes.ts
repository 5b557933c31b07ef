import * as z from 'zod';
import { reportNotes } from '../guard/report-age.ts';
import { trackedObstacle } from './obstacles/obstacle.ts';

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
