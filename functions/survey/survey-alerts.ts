import { getOpenStage } from '../../adapters/aws/stores/sent-alerts.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import { listEndingNews } from '../../core/alerts/ending-notice.ts';
import { buildAlertNotice, buildResolution } from '../../core/alerts/messages.ts';
import { buildOutageResolution } from '../../core/alerts/outage-end.ts';
import {
  downCodes,
  findDueAlerts,
  findEndedAlerts,
  listCovers,
  type AlertMember,
  type Group,
  type OpenProblem,
  type Told,
} from '../../core/alerts/plan.ts';
import { trackProblems } from '../../core/alerts/track.ts';
import type { Notice } from '../../core/approvals/notice.ts';
import { hasFailedDuring } from '../../core/failover/endings.ts';
import { listVacantNoteShards, type SurveyShard } from '../../core/fleet/survey-shards.ts';
import { noteReports } from '../../core/guard/report-age.ts';
import type { SurveyNote, TrackedProblem } from '../../core/problems/survey-notes.ts';
import { getOngoingOutage, getOutagePage } from '../../core/watch/outage.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import { noteNews, readSent, sendAlert, type SenderDeps } from '../alerts/send-alert.ts';
import { readOpenIncidents } from '../queries/incident.ts';
import type { Reading } from '../queries/reading.ts';
import type { Surveyed } from './survey-problems.ts';
import { maxConcurrentValidators } from './survey-read.ts';

/** Sends and resolves the alerts about the problems that the survey has found, and stores its notes. */

type Notes = ReadonlyMap<string, SurveyNote>;

interface Round {
  readonly deps: SenderDeps;
  readonly readings: ReadonlyMap<string, Reading>;
  /** The notes that this survey will store. */
  readonly after: Map<string, SurveyNote>;
  readonly signal: AbortSignal;
}

const changeProblems = (
  { after }: Round,
  validator: string,
  change: (problems: readonly TrackedProblem[]) => TrackedProblem[],
): void => {
  const note = after.get(validator);
  if (note) after.set(validator, { ...note, problems: change(note.problems) });
};

/** The page quotes how the last failover ended, so a retry that ends alike has no news. */
const noteEnding = async (
  { deps, signal }: Round,
  { snapshot, problem }: AlertMember,
): Promise<void> => {
  const outage = getOngoingOutage(snapshot.outage);
  if (!outage || !downCodes.includes(problem.code)) return;
  const failed = snapshot.attempts.find((attempt) => hasFailedDuring(attempt, outage));
  if (!failed) return;
  const news = listEndingNews(snapshot.attempts, failed);
  await noteNews(deps, { key: getOutagePage(snapshot.validator, outage), news }, signal);
};

const open = async (round: Round, members: Group<AlertMember>): Promise<void> => {
  const { deps, signal } = round;
  const { notice, isOutage } = buildAlertNotice(members);
  const news = isOutage ? members.map(({ problem }) => `${problem.code} ${problem.node}`) : [];
  if (!(await sendAlert(deps, { key: notice.page, notice, news }, signal))) return;
  const atMs = deps.clock.epochMs();
  for (const { snapshot, tracked } of members) {
    const isShared = tracked.sent?.isShared ?? notice.validator === undefined;
    const sent = { page: notice.page, atMs, isShared, isOutage };
    changeProblems(round, snapshot.validator, (problems) =>
      problems.map((problem) => (problem === tracked ? { ...tracked, sent } : problem)),
    );
  }
  await mapConcurrently(members, maxConcurrentValidators, (member) => noteEnding(round, member));
};

/** Whatever cannot be read counts as untold. */
const readTold = async (
  { deps, signal }: Round,
  members: readonly AlertMember[],
): Promise<Told> => {
  const lostMachines = await readOpenIncidents(deps, signal).catch(
    logAndReturn('Reading which machines are lost', []),
  );
  const pages = members
    .filter(({ tracked }) => !tracked.sent)
    .flatMap((member) => listCovers(member, lostMachines).map(({ page }) => page));
  const stages = await mapConcurrently(
    [...new Set(pages)],
    maxConcurrentValidators,
    async (key) => {
      const sent = await readSent(deps, { key }, signal);
      return [key, getOpenStage(sent ?? undefined)] as const;
    },
  );
  return { lostMachines, openStages: new Map(stages) };
};

/** Null if the record of that outage is gone. */
const readOutageResolution = async (
  { deps: { records }, signal }: Round,
  reading: Reading,
  page: string,
): Promise<Notice | null> => {
  const { validator, config } = reading;
  const [outage, attempts] = await Promise.all([
    records.journal.readOutage(validator, homeVantage, signal),
    records.journal.readAttempts(validator, signal),
  ]);
  if (!config || !outage || getOutagePage(validator, outage) !== page) return null;
  const verdict = outage.inactive || reading.verdict === 'inactive' ? 'inactive' : 'healthy';
  return buildOutageResolution({ ...reading, config, outage, attempts, verdict }, page);
};

/** An alert that cannot be resolved stays recorded. */
const resolve = async (round: Round, members: Group<OpenProblem>): Promise<void> => {
  const { deps, readings, signal } = round;
  const configs = members.map(({ validator }) => readings.get(validator)?.config);
  const plain = buildResolution(members, { configs, nowMs: deps.clock.epochMs() });
  const [first] = members;
  const reading = first.tracked.sent?.isOutage ? readings.get(first.validator) : undefined;
  const outcome =
    reading &&
    (await readOutageResolution(round, reading, plain.page).catch(
      logAndReturn(`Reading how the outage of ${first.validator} ended`, null),
    ));
  if (await sendAlert(deps, { key: plain.page, notice: outcome ?? plain }, signal)) return;
  for (const { validator, tracked } of members) {
    changeProblems(round, validator, (problems) => [...problems, tracked]);
  }
};

const vacantReadMinutes = 10;

/** A retired validator may have been the last of its item, which no survey reads otherwise. */
const readVacantNotes = (
  { deps: { records, clock }, readings, signal }: Round,
  position: SurveyShard,
): Promise<Notes> => {
  const isDue = Math.ceil(clock.epochMs() / 60_000) % vacantReadMinutes === 0;
  return records.journal
    .readNoteShards(isDue ? listVacantNoteShards([...readings.keys()], position) : [], signal)
    .catch(logAndReturn('Reading the notes of retired validators', new Map()));
};

/** Updates the validator's note. @returns the problems that may need a message. */
const track = (
  { after }: Round,
  { snapshot, status, hadQuorum }: Surveyed,
  nowMs: number,
): AlertMember[] => {
  const { validator, reports, lease, atMs } = snapshot;
  const note = after.get(validator);
  const outage = getOngoingOutage(snapshot.outage);
  const { current, all } = trackProblems(note?.problems ?? [], status.problems, {
    isSigning: status.health === 'healthy' || status.health === 'inactive',
    outagePage: outage && getOutagePage(validator, outage),
    nowMs,
  });
  const head = (lease && reports[lease.holder]?.height) ?? null;
  after.set(validator, {
    reports: noteReports(note?.reports, reports, atMs),
    heads: [head, note?.heads[0] ?? null],
    problems: all,
    ...(hadQuorum && { hadQuorum }),
  });
  return current.map((entry) => ({ snapshot, status, ...entry }));
};

const listProblemsOf = (notes: Notes): OpenProblem[] =>
  [...notes].flatMap(([validator, { problems }]) =>
    problems.map((tracked) => ({ validator, tracked })),
  );

interface Input {
  readonly readings: readonly Reading[];
  readonly surveyed: readonly Surveyed[];
  readonly notes: Notes;
  readonly position: SurveyShard;
}

/**
 * Sends before it stores, because a duplicate message is better than a lost one.
 * @param signals sending ends first, so that the notes record what was sent.
 * @returns the stored notes.
 */
export const sendAndRecord = async (
  deps: SenderDeps,
  { readings, surveyed, notes, position }: Input,
  signals: { readonly send: AbortSignal; readonly store: AbortSignal },
): Promise<Notes> => {
  const after = new Map<string, SurveyNote>();
  const byValidator = new Map(readings.map((reading) => [reading.validator as string, reading]));
  const round = { deps, readings: byValidator, after, signal: signals.send };
  const before = new Map([...notes, ...(await readVacantNotes(round, position))]);
  for (const [validator, note] of before) {
    // A retired validator's note is emptied, which resolves its alerts, and dropped by the next survey.
    if (byValidator.has(validator)) after.set(validator, note);
    else if (note.problems.length > 0) after.set(validator, { ...note, problems: [] });
  }
  const nowMs = deps.clock.epochMs();
  const members = surveyed.flatMap((entry) => track(round, entry, nowMs));
  const due = findDueAlerts(members, { ...(await readTold(round, members)), nowMs });
  await mapConcurrently(due, maxConcurrentValidators, (group) => open(round, group));
  const ended = findEndedAlerts(listProblemsOf(before), listProblemsOf(after));
  await mapConcurrently(ended, maxConcurrentValidators, (group) => resolve(round, group));
  await deps.records.journal.writeSurvey(after, signals.store);
  return after;
};
