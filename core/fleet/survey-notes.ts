import * as z from 'zod';
import { hashOf } from '../canonical.ts';
import { reportNotes } from '../guard/report-age.ts';

/** What one survey leaves for the next, and for everybody who shows a validator. */

export const surveyNote = z.object({
  reports: reportNotes,
  /** The holder's height at this survey and at the one before. */
  heads: z.array(z.number().nullable()).max(2),
  /** By their concern. `page` names the page that was sent. */
  problems: z.record(z.string(), z.object({ sinceMs: z.number(), page: z.string().optional() })),
});
export type SurveyNote = z.infer<typeof surveyNote>;

/**
 * The fleet's notes share sixteen items: a write for each validator would cost several times as
 * much.
 */
export const sheetOf = (validator: string): string => hashOf(validator).charAt(0);
