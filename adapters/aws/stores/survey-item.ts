import * as z from 'zod';
import { reportNotes } from '../../../core/guard/report-age.ts';
import { problemCodes, problemKinds } from '../../../core/problems/kinds.ts';
import { isObstacleCode, obstacleCodes } from '../../../core/problems/obstacles/kinds.ts';
import type { SurveyNote, TrackedProblem } from '../../../core/problems/survey-notes.ts';

/**
 * One item of the survey's notes, in the form that every release reads. It is written every minute
 * and billed by its size, so an obstacle that its validators share is stored once.
 */

const storedObstacle = z.object({
  code: z.enum(obstacleCodes),
  node: z.string().optional(),
  detail: z.string().optional(),
  isExpected: z.boolean().optional(),
  hasSpare: z.boolean().optional(),
  sinceMs: z.number(),
  sent: z.object({ page: z.string(), atMs: z.number(), isShared: z.boolean() }).optional(),
});

const storedProblem = z.object({
  node: z.string().optional(),
  isExpected: z.literal(true).optional(),
  sinceMs: z.number(),
  page: z.string().optional(),
  outage: z.literal(true).optional(),
  shared: z.literal(true).optional(),
});
type StoredProblems = Record<string, z.infer<typeof storedProblem>>;

export const surveyItem = z.object({
  notes: z.array(
    z.object({
      validator: z.string(),
      reports: reportNotes,
      heads: z.array(z.number().nullable()).max(2).readonly(),
      /** The problems that are no obstacles, by concern. A second one adds `#` and its node. */
      problems: z.record(z.string(), storedProblem),
      hadQuorum: z.boolean().optional(),
    }),
  ),
  /** A code of a later release must not make the notes unreadable. */
  obstacles: z
    .array(z.object({ obstacle: storedObstacle, validators: z.array(z.string()) }))
    .optional()
    .catch(undefined),
});
export type SurveyItem = z.infer<typeof surveyItem>;
type Entry = readonly [validator: string, note: SurveyNote];

/** Beyond this many, the details about nodes are left out, or the item could exceed 400 KB. */
const maxDetailed = 200;

const packProblems = (problems: readonly TrackedProblem[]): StoredProblems => {
  const stored: StoredProblems = {};
  for (const { code, node, isExpected, sinceMs, sent } of problems) {
    if (isObstacleCode(code)) continue;
    const { concern } = problemKinds[code];
    stored[concern in stored ? `${concern}#${node}` : concern] = {
      ...(node !== undefined && { node }),
      ...(isExpected && { isExpected }),
      sinceMs,
      ...(sent && { page: sent.page }),
      ...(sent?.isOutage && { outage: true }),
      ...(sent?.isShared && { shared: true }),
    };
  }
  return stored;
};

const packObstacles = (entries: readonly Entry[]): NonNullable<SurveyItem['obstacles']> => {
  const shared = new Map<string, NonNullable<SurveyItem['obstacles']>[number]>();
  for (const [validator, { problems }] of entries) {
    for (const problem of problems.filter(({ code }) => isObstacleCode(code))) {
      const isBrief = shared.size >= maxDetailed && problem.node !== undefined;
      const obstacle = storedObstacle.parse(isBrief ? { ...problem, detail: undefined } : problem);
      const key = JSON.stringify(obstacle);
      const entry = shared.get(key) ?? { obstacle, validators: [] };
      entry.validators.push(validator);
      shared.set(key, entry);
    }
  }
  return [...shared.values()];
};

export const packNotes = (entries: readonly Entry[]): SurveyItem => {
  const obstacles = packObstacles(entries);
  const notes = entries.map(([validator, note]) => ({
    validator,
    ...note,
    problems: packProblems(note.problems),
  }));
  return { notes, ...(obstacles.length > 0 && { obstacles }) };
};

const codesByConcern = new Map(
  problemCodes
    .filter((code) => problemKinds[code].alert && !isObstacleCode(code))
    .map((code) => [problemKinds[code].concern, code]),
);
// Releases up to 0.6.0 store this for Polkadot's distinct keys.
codesByConcern.set('left with its active keys on a standby', 'TwoSignersRisk');

/** A concern of a later release counts as distress, so that its page is still resolved. */
const unpackProblems = (stored: StoredProblems): TrackedProblem[] =>
  Object.entries(stored).map(([key, { page, outage, shared = false, ...rest }]) => ({
    code: codesByConcern.get(key.replace(/#.*/, '')) ?? 'Distress',
    ...rest,
    ...(page !== undefined && {
      sent: { page, atMs: rest.sinceMs, isShared: shared, ...(outage && { isOutage: true }) },
    }),
  }));

export const unpackNotes = ({ notes, obstacles = [] }: SurveyItem): Entry[] => {
  const entries = new Map(
    notes.map(({ validator, problems, ...note }) => [
      validator,
      { ...note, problems: unpackProblems(problems) },
    ]),
  );
  for (const { obstacle, validators } of obstacles) {
    for (const validator of validators) entries.get(validator)?.problems.push(obstacle);
  }
  return [...entries];
};
