import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import { networkLabel } from '../../core/config/networks.ts';
import type { SurveyNote } from '../../core/problems/survey-notes.ts';
import { findDueNotices, findResolutions, type Affected } from '../../core/alerts/notices.ts';
import {
  isClientCheckDue,
  isInspectionDue,
  trackObstacles,
} from '../../core/problems/obstacles/obstacle.ts';
import { checkSnapshot } from '../../core/problems/obstacles/surveyed.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { ValidatorSnapshot } from '../../core/problems/snapshot.ts';
import type { Deps } from '../middleware/deps.ts';
import { Inspector, type InspectDeps } from './survey-inspect.ts';
import { maxConcurrentValidators, validatorsPerBatch } from './survey-read.ts';

export type ObstacleDeps = InspectDeps | 'notify';

type Notes = ReadonlyMap<string, SurveyNote>;

interface Round {
  readonly snapshots: readonly ValidatorSnapshot[];
  readonly before: Notes;
  /** The notes that this survey will store. */
  readonly after: Notes;
}

/** Leaves the survey time to store its notes. */
const inspectionMs = durationMs(20_000);

/** Notifies operators of what would keep a validator from failing over, and updates `after`. */
export const reportObstacles = async (
  deps: Pick<Deps, ObstacleDeps>,
  { snapshots, before, after }: Round,
  signal: AbortSignal,
): Promise<void> => {
  const { clock, notify, settings } = deps;
  const nowMs = clock.epochMs();
  const inspector = new Inspector(deps, AbortSignal.any([signal, clock.timeout(inspectionMs)]));
  const networks = new Map<string, string | undefined>(
    snapshots.map(({ validator, config }) => [validator, config && networkLabel(config.chain)]),
  );
  const listAffected = ([validator, { obstacles = [] }]: [string, SurveyNote]): Affected[] =>
    obstacles.map((obstacle) => ({ validator, network: networks.get(validator), obstacle }));

  const seen = await mapConcurrently(snapshots, validatorsPerBatch, async (snapshot) => {
    const { validator, atMs, obstacles: known = [] } = snapshot;
    const note = after.get(validator) as SurveyNote;
    const sightings = checkSnapshot(snapshot, settings);
    const times = { surveyedMs: before.get(validator)?.reports.atMs ?? atMs, nowMs: atMs };
    if (isInspectionDue(known, times)) {
      const inspection = await inspector.inspect(snapshot, note.hadQuorum ?? false);
      Object.assign(sightings, inspection.sightings);
      note.hadQuorum = inspection.hadQuorum;
    } else if (isClientCheckDue(times)) {
      // The next inspection reports a failure that lasts.
      const clients = await inspector
        .inspectClients(snapshot)
        .catch(logAndReturn('Inspecting the clients', {}));
      Object.assign(sightings, clients);
    }
    note.obstacles = trackObstacles(known, sightings, nowMs);
    return listAffected([validator, note]).filter(({ obstacle }) => obstacle.code in sightings);
  });

  const due = findDueNotices(seen.flat(), nowMs);
  await mapConcurrently(due, maxConcurrentValidators, async ({ members, notice }) => {
    if (!(await notify.send(notice, signal))) return;
    for (const { obstacle } of members) {
      const isShared = obstacle.sent?.isShared ?? notice.validator === undefined;
      obstacle.sent = { page: notice.page, atMs: nowMs, isShared };
    }
  });

  const resolutions = findResolutions(
    { before: [...before].flatMap(listAffected), after: [...after].flatMap(listAffected) },
    nowMs,
  );
  await mapConcurrently(resolutions, maxConcurrentValidators, async ({ members, notice }) => {
    if (await notify.send(notice, signal)) return;
    for (const { validator, obstacle } of members) after.get(validator)?.obstacles?.push(obstacle);
  });
};

/** The validators with an obstacle that operators have been notified of. */
export const countUnready = (notes: Notes): number =>
  [...notes.values()].filter(({ obstacles }) => obstacles?.some(({ sent }) => sent)).length;
