import type { SurveyNote } from '../../core/fleet/survey-notes.ts';
import { noteReports } from '../../core/guard/report-age.ts';
import { listCoveredConcerns } from '../../core/view/incident.ts';
import { findDuePages, updateProblems } from '../../core/view/pages.ts';
import { buildValidatorStatus } from '../../core/view/status.ts';
import { formatList } from '../../core/format.ts';
import { readOpenIncidents } from '../queries/incident.ts';
import type { Reading } from '../queries/reading.ts';
import { type FleetFacts, buildSnapshot, type SnapshotSources } from '../queries/snapshot.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import type { Deps } from '../middleware/deps.ts';
import { maxConcurrentValidators } from './survey-read.ts';

/**
 * Records which reports the survey saw, pages about each new problem, and resolves the pages of
 * problems that have ended.
 */

type Notes = ReadonlyMap<string, SurveyNote>;

const listPages = (notes: Notes) =>
  [...notes].flatMap(([validator, { problems }]) =>
    Object.entries(problems).flatMap(([concern, { page, sinceMs }]) =>
      page === undefined ? [] : [{ validator, concern, page, sinceMs }],
    ),
  );

/**
 * A page about several validators is resolved when the last of them recovers. A page that cannot be
 * resolved stays recorded.
 */
const closePages = async (
  { notify }: Pick<Deps, 'notify'>,
  before: Notes,
  after: Notes,
  signal: AbortSignal,
): Promise<void> => {
  const open = new Set(listPages(after).map(({ page }) => page));
  const resolved = Map.groupBy(
    listPages(before).filter(({ page }) => !open.has(page)),
    ({ page }) => page,
  );
  await mapConcurrently([...resolved], maxConcurrentValidators, async ([page, members]) => {
    const message = `No longer ${members[0]?.concern}: ${formatList(members.map(({ validator }) => validator))}`;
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

/** Pages before it records, because a duplicate page is better than a lost one. */
export const recordAndPage = async (
  deps: SnapshotSources & Pick<Deps, 'notify'>,
  { readings, facts }: { readonly readings: readonly Reading[]; readonly facts: FleetFacts },
  signal: AbortSignal,
): Promise<void> => {
  const before = facts.notes;
  if (before === null) return;
  const nowMs = deps.clock.epochMs();
  const after = new Map(before);
  // Clear the problems of retired validators.
  const fleet = new Set<string>(readings.map(({ validator }) => validator));
  for (const [validator, note] of before) {
    if (!fleet.has(validator)) after.set(validator, { ...note, problems: {} });
  }
  const incidents = await readOpenIncidents(deps, signal).catch(
    logAndReturn('Reading which machines are lost', []),
  );
  const reachable = readings.filter(({ readErrors }) => !readErrors.unreachable);
  const results = await mapConcurrently(reachable, maxConcurrentValidators, async (reading) => {
    const snapshot = await buildSnapshot(deps, { reading, facts, withHistory: false }, signal);
    const { validator, reports, lease, atMs } = snapshot;
    const status = buildValidatorStatus(snapshot);
    const note = before.get(validator);
    const problems = updateProblems(status, note?.problems ?? {}, nowMs);
    // If no failover can start, Watch has already paged on its verdict.
    const isAlreadyPaged = reading.paged && (!lease || snapshot.config?.policy.mode === 'watch');
    if (isAlreadyPaged && problems['down']?.page === undefined) delete problems['down'];
    for (const concern of listCoveredConcerns(incidents, snapshot, status)) {
      if (problems[concern]?.page === undefined) delete problems[concern];
    }
    const head = (lease && reports[lease.holder]?.height) ?? null;
    after.set(validator, {
      reports: noteReports(note?.reports, reports, atMs),
      heads: [head, note?.heads[0] ?? null],
      problems,
    });
    return { status, problems };
  });

  await mapConcurrently(
    findDuePages(results, nowMs),
    maxConcurrentValidators,
    async ({ concern, members, notice }) => {
      if (!(await deps.notify.send(notice, signal))) return;
      for (const { problems } of members) {
        problems[concern] = { sinceMs: nowMs, ...problems[concern], page: notice.page };
      }
    },
  );
  await closePages(deps, before, after, signal);
  await deps.records.journal.writeSurvey(after, signal);
};
