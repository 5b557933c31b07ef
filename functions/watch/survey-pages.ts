import type { SurveyNote } from '../../core/fleet/survey-notes.ts';
import { noteReports } from '../../core/guard/report-age.ts';
import { duePages, problemsOf } from '../../core/view/pages.ts';
import { statusOf } from '../../core/view/status.ts';
import { listOf } from '../../core/view/words.ts';
import type { Reading } from '../queries/reading.ts';
import { type FleetFacts, snapshotOf, type SnapshotSources } from '../queries/snapshot.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import type { Deps } from '../middleware/deps.ts';
import { mostAtOnce } from './survey-read.ts';

/** The survey notes which reports it saw, pages about each new problem, and closes what is over. */

type Notes = ReadonlyMap<string, SurveyNote>;

const pagesIn = (notes: Notes) =>
  [...notes].flatMap(([validator, { problems }]) =>
    Object.entries(problems).flatMap(([concern, { page, sinceMs }]) =>
      page === undefined ? [] : [{ validator, concern, page, sinceMs }],
    ),
  );

/** A page of many closes with the last of them. One that cannot be closed stays noted. */
const closePages = async (
  { notify }: Pick<Deps, 'notify'>,
  before: Notes,
  after: Notes,
  signal: AbortSignal,
): Promise<void> => {
  const open = new Set(pagesIn(after).map(({ page }) => page));
  const over = Map.groupBy(
    pagesIn(before).filter(({ page }) => !open.has(page)),
    ({ page }) => page,
  );
  await mapConcurrently([...over], mostAtOnce, async ([page, members]) => {
    const message = `No longer ${members[0]?.concern}: ${listOf(members.map(({ validator }) => validator))}`;
    if (
      await notify.send(
        { kind: 'trouble', page, over: true, subject: `Baton: ${message}`, message },
        signal,
      )
    ) {
      return;
    }
    for (const { validator, concern, sinceMs } of members) {
      const note = after.get(validator);
      if (note) note.problems[concern] = { sinceMs, page };
    }
  });
};

/** It sends before it notes: a page that comes twice is better than none. */
export const noteAndPage = async (
  deps: SnapshotSources & Pick<Deps, 'notify'>,
  { readings, facts }: { readonly readings: readonly Reading[]; readonly facts: FleetFacts },
  signal: AbortSignal,
): Promise<void> => {
  const before = facts.notes;
  if (before === null) return;
  const nowMs = deps.clock.epochMs();
  const after = new Map(before);
  // A retired validator has no problems any more.
  const fleet = new Set<string>(readings.map(({ validator }) => validator));
  for (const [validator, note] of before) {
    if (!fleet.has(validator)) after.set(validator, { ...note, problems: {} });
  }
  const seen = readings.filter(({ trouble }) => !trouble.unseen);
  const all = await mapConcurrently(seen, mostAtOnce, async (reading) => {
    const snapshot = await snapshotOf(deps, { reading, facts, whole: false }, signal);
    const { validator, reports, lease, atMs } = snapshot;
    const status = statusOf(snapshot);
    const note = before.get(validator);
    const problems = problemsOf(status, note?.problems ?? {}, nowMs);
    // Where no failover can start, the watch has paged at its verdict.
    const isTold = reading.paged && (!lease || snapshot.config?.policy.mode === 'watch');
    if (isTold && problems['down']?.page === undefined) delete problems['down'];
    const head = (lease && reports[lease.holder]?.height) ?? null;
    after.set(validator, {
      reports: noteReports(note?.reports, reports, atMs),
      heads: [head, note?.heads[0] ?? null],
      problems,
    });
    return { status, problems };
  });

  await mapConcurrently(duePages(all, nowMs), mostAtOnce, async ({ concern, members, notice }) => {
    if (!(await deps.notify.send(notice, signal))) return;
    for (const { problems } of members) {
      problems[concern] = { sinceMs: nowMs, ...problems[concern], page: notice.page };
    }
  });
  await closePages(deps, before, after, signal);
  await deps.records.journal.writeSurvey(after, signal);
};
