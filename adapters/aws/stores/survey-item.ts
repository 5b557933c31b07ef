import * as z from 'zod';
import { surveyNote, type SurveyNote } from '../../../core/problems/survey-notes.ts';
import { trackedObstacle } from '../../../core/problems/obstacles/obstacle.ts';

/**
 * One item of the survey's notes. It is written every minute and billed by its size, so an obstacle
 * that its validators share is stored once.
 */
export const surveyItem = z.object({
  notes: z.array(surveyNote.omit({ obstacles: true }).extend({ validator: z.string() })),
  /** A code of a later release must not make the notes unreadable. */
  obstacles: z
    .array(z.object({ obstacle: trackedObstacle, validators: z.array(z.string()) }))
    .optional()
    .catch(undefined),
});
type SurveyItem = z.infer<typeof surveyItem>;
type Entry = readonly [validator: string, note: SurveyNote];

/** Beyond this many, the details about nodes are left out, or the item could exceed 400 KB. */
const maxDetailed = 200;

export const packNotes = (entries: readonly Entry[]): SurveyItem => {
  const notes = entries.map(([validator, { obstacles: _, ...note }]) => ({ validator, ...note }));
  const all = entries.flatMap(([validator, { obstacles = [] }]) =>
    obstacles.map((obstacle) => ({ validator, obstacle })),
  );
  const shared = new Map<string, NonNullable<SurveyItem['obstacles']>[number]>();
  for (const { validator, obstacle: full } of all) {
    const obstacle =
      shared.size >= maxDetailed && full.node ? { ...full, detail: undefined } : full;
    const key = JSON.stringify(obstacle);
    const entry = shared.get(key) ?? { obstacle, validators: [] };
    entry.validators.push(validator);
    shared.set(key, entry);
  }
  return { notes, ...(shared.size > 0 && { obstacles: [...shared.values()] }) };
};

export const unpackNotes = ({ notes, obstacles = [] }: SurveyItem): Entry[] => {
  const entries = new Map<string, SurveyNote>(
    notes.map(({ validator, ...note }) => [validator, note]),
  );
  for (const { obstacle, validators } of obstacles) {
    for (const note of validators.flatMap((validator) => entries.get(validator) ?? [])) {
      note.obstacles = [...(note.obstacles ?? []), obstacle];
    }
  }
  return [...entries];
};
