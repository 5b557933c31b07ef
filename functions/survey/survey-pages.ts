import type { Notice } from '../../core/approvals/notice.ts';
import { networkLabel } from '../../core/config/networks.ts';
import { isDenied } from '../../core/failover/attempts.ts';
import { isStartedFor } from '../../core/failover/endings.ts';
import type { SurveyNote } from '../../core/problems/survey-notes.ts';
import { listVacantNoteShards, type SurveyShard } from '../../core/fleet/survey-shards.ts';
import { noteReports } from '../../core/guard/report-age.ts';
import { listCoveredConcerns } from '../../core/alerts/incident.ts';
import { buildOutageResolution } from '../../core/alerts/outage-end.ts';
import {
  findDuePages,
  leaveEndedOutage,
  updateProblems,
  type Pageable,
} from '../../core/alerts/pages.ts';
import { getScope } from '../../core/alerts/scope.ts';
import type { ValidatorSnapshot } from '../../core/problems/snapshot.ts';
import { buildValidatorStatus } from '../../core/view/status.ts';
import { formatDuration, formatList } from '../../core/format.ts';
import { getOngoingOutage, getOutagePage, outageStages } from '../../core/watch/outage.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import { readOpenIncidents } from '../queries/incident.ts';
import type { Reading } from '../queries/reading.ts';
import { type FleetFacts, buildSnapshot, type SnapshotSources } from '../queries/snapshot.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import type { Deps } from '../middleware/deps.ts';
import { reportObstacles, type ObstacleDeps } from './survey-obstacles.ts';
import { maxConcurrentValidators, validatorsPerBatch } from './survey-read.ts';

/**
 * Records which reports the survey saw, pages about each new problem, and resolves the pages of
 * problems that have ended.
 */

type Notes = ReadonlyMap<string, SurveyNote>;

type PageDeps = SnapshotSources & Pick<Deps, ObstacleDeps>;

interface OpenPage {
  readonly validator: string;
  readonly concern: string;
  readonly page: string;
  readonly problem: SurveyNote['problems'][string];
}

const listPages = (notes: Notes): OpenPage[] =>
  [...notes].flatMap(([validator, { problems }]) =>
    Object.entries(problems).flatMap(([concern, problem]) =>
      problem.page === undefined ? [] : [{ validator, concern, page: problem.page, problem }],
    ),
  );

/** Null if the record of that outage is gone. */
const readOutageResolution = async (
  { records: { journal } }: PageDeps,
  { reading, page }: { readonly reading: Reading; readonly page: string },
  signal: AbortSignal,
): Promise<Notice | null> => {
  const { validator, config } = reading;
  const [outage, attempts] = await Promise.all([
    journal.readOutage(validator, homeVantage, signal),
    journal.readAttempts(validator, signal),
  ]);
  if (!config || !outage || getOutagePage(validator, outage) !== page) return null;
  const verdict = outage.inactive || reading.verdict === 'inactive' ? 'inactive' : 'healthy';
  return buildOutageResolution({ ...reading, config, outage, attempts, verdict }, page);
};

const buildResolution = async (
  deps: PageDeps,
  { members, readings }: { members: readonly OpenPage[]; readings: readonly Reading[] },
  signal: AbortSignal,
): Promise<Notice> => {
  const [{ validator, concern, page, problem }] = members as readonly [OpenPage];
  const reading = readings.find((entry) => entry.validator === validator);
  const outcome =
    problem.outage &&
    reading &&
    (await readOutageResolution(deps, { reading, page }, signal).catch(
      logAndReturn(`Reading how the outage of ${validator} ended`, null),
    ));
  if (outcome) return outcome;
  const scope = reading?.config && getScope(reading.config);
  const title = `No longer ${concern}: ${formatList([...new Set(members.map((member) => member.validator))])}`;
  return {
    kind: 'trouble',
    page,
    over: true,
    ...(problem.outage && { stage: outageStages.failing }),
    // Other validators of a shared page may have recovered earlier.
    ...(scope && { scope: problem.shared ? { chain: scope.chain } : scope }),
    subject: `Baton: ${title}`,
    message: `${title}, after ${formatDuration(deps.clock.epochMs() - problem.sinceMs)}.`,
  };
};

/**
 * A page about several validators is resolved when the last of them recovers. A page that cannot be
 * resolved stays recorded.
 */
const closePages = async (
  deps: PageDeps,
  { before, after, readings }: { before: Notes; after: Notes; readings: readonly Reading[] },
  signal: AbortSignal,
): Promise<void> => {
  const open = new Set(listPages(after).map(({ page }) => page));
  const resolved = Map.groupBy(
    listPages(before).filter(({ page }) => !open.has(page)),
    ({ page }) => page,
  );
  await mapConcurrently([...resolved.values()], maxConcurrentValidators, async (members) => {
    const notice = await buildResolution(deps, { members, readings }, signal);
    if (await deps.notify.send(notice, signal)) return;
    for (const { validator, concern, problem } of members) {
      const note = after.get(validator);
      if (note) note.problems[concern] = problem;
    }
  });
};

const findOutage = ({ validator, outage, attempts }: ValidatorSnapshot): Pageable['outage'] => {
  const ongoing = getOngoingOutage(outage);
  if (!ongoing) return undefined;
  const [last] = attempts;
  const wasDenied = last !== undefined && isStartedFor(last, ongoing) && isDenied(last);
  return { page: getOutagePage(validator, ongoing), isDenied: wasDenied };
};

const vacantReadMinutes = 10;

/** A retired validator may have been the last of its item, which no survey reads otherwise. */
const readVacantNotes = (
  { records, clock }: PageDeps,
  { fleet, position }: { readonly fleet: ReadonlySet<string>; readonly position: SurveyShard },
  signal: AbortSignal,
): Promise<Notes> => {
  const isDue = Math.ceil(clock.epochMs() / 60_000) % vacantReadMinutes === 0;
  return records.journal
    .readNoteShards(isDue ? listVacantNoteShards([...fleet], position) : [], signal)
    .catch(logAndReturn('Reading the notes of retired validators', new Map()));
};

/** A retired validator's note is emptied, which resolves its pages, and dropped by the next survey. */
const clearRetired = (before: Notes, fleet: ReadonlySet<string>): Map<string, SurveyNote> => {
  const after = new Map(before);
  for (const [validator, note] of before) {
    if (fleet.has(validator)) continue;
    const isEmpty = Object.keys(note.problems).length === 0 && !note.obstacles?.length;
    if (isEmpty) after.delete(validator);
    else after.set(validator, { ...note, problems: {}, obstacles: [] });
  }
  return after;
};

/**
 * Pages before it records, because a duplicate page is better than a lost one.
 * @returns the stored notes, or null if the previous ones could not be read.
 */
export const recordAndPage = async (
  deps: PageDeps,
  {
    readings,
    facts,
    position,
  }: { readings: readonly Reading[]; facts: FleetFacts; position: SurveyShard },
  signal: AbortSignal,
): Promise<Notes | null> => {
  if (facts.notes === null) return null;
  const fleet = new Set<string>(readings.map(({ validator }) => validator));
  const vacant = await readVacantNotes(deps, { fleet, position }, signal);
  const before = new Map([...facts.notes, ...vacant]);
  const after = clearRetired(before, fleet);
  const nowMs = deps.clock.epochMs();
  const incidents = await readOpenIncidents(deps, signal).catch(
    logAndReturn('Reading which machines are lost', []),
  );
  const reachable = readings.filter(({ readErrors }) => !readErrors.unreachable);
  const results = await mapConcurrently(reachable, validatorsPerBatch, async (reading) => {
    const snapshot = await buildSnapshot(deps, { reading, facts, withHistory: false }, signal);
    const { validator, reports, lease, atMs } = snapshot;
    const status = buildValidatorStatus(snapshot);
    const note = before.get(validator);
    const outage = findOutage(snapshot);
    const known = leaveEndedOutage(note?.problems ?? {}, status, outage?.page);
    const problems = updateProblems(status, known, nowMs);
    // If no failover can start, Watch has already paged on its verdict.
    const isAlreadyPaged =
      reading.paged &&
      (snapshot.outage?.pagedAs ?? 'failing') === 'failing' &&
      (!lease || snapshot.config?.policy.mode === 'watch');
    if (isAlreadyPaged && problems['down']?.page === undefined) delete problems['down'];
    for (const concern of listCoveredConcerns(incidents, snapshot, status)) {
      if (problems[concern]?.page === undefined) delete problems[concern];
    }
    const head = (lease && reports[lease.holder]?.height) ?? null;
    after.set(validator, {
      ...note,
      reports: noteReports(note?.reports, reports, atMs),
      heads: [head, note?.heads[0] ?? null],
      problems,
    });
    const network = snapshot.config && networkLabel(snapshot.config.chain);
    return { status, problems, outage, network, snapshot };
  });

  await mapConcurrently(
    findDuePages(results, nowMs),
    maxConcurrentValidators,
    async ({ concern, members, notice }) => {
      if (!(await deps.notify.send(notice, signal))) return;
      for (const { problems, outage } of members) {
        problems[concern] = {
          sinceMs: nowMs,
          ...problems[concern],
          page: notice.page,
          ...(notice.page === outage?.page && { outage: true }),
          ...(members.length > 1 && { shared: true }),
        };
      }
    },
  );
  await closePages(deps, { before, after, readings }, signal);
  const snapshots = results.map(({ snapshot }) => snapshot);
  await reportObstacles(deps, { snapshots, before, after }, signal);
  await deps.records.journal.writeSurvey(after, signal);
  return after;
};
