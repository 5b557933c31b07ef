import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import {
  isClientCheckDue,
  isInspectionDue,
  mayReadIam,
} from '../../core/problems/obstacles/obstacle.ts';
import { checkDryRun } from '../../core/problems/obstacles/surveyed.ts';
import type { ValidatorSnapshot } from '../../core/problems/snapshot.ts';
import type { SurveyNote } from '../../core/problems/survey-notes.ts';
import { durationMs } from '../../core/safety/time.ts';
import { buildValidatorStatus, type ValidatorStatus } from '../../core/view/status.ts';
import type { Deps } from '../middleware/deps.ts';
import type { Reading } from '../queries/reading.ts';
import { buildSnapshot, type FleetFacts, type SnapshotSources } from '../queries/snapshot.ts';
import { Inspector, type InspectDeps, type Inspection } from './survey-inspect.ts';
import { validatorsPerBatch } from './survey-read.ts';

/** Lists the problems of each validator, with the inspections that are due. */

export interface Surveyed {
  readonly snapshot: ValidatorSnapshot;
  readonly status: ValidatorStatus;
  readonly hadQuorum: boolean;
}

/** Leaves the survey time to send its messages and store its notes. */
const inspectionMs = durationMs(20_000);

const inspectIfDue = async (
  inspector: Inspector,
  snapshot: ValidatorSnapshot,
  note: SurveyNote | undefined,
): Promise<Inspection> => {
  const { tracked = [], atMs } = snapshot;
  const hadQuorum = note?.hadQuorum ?? false;
  const times = { surveyedMs: note?.reports.atMs ?? atMs, nowMs: atMs };
  if (isInspectionDue(tracked, times)) {
    return inspector.inspect(snapshot, { hadQuorum, readsIam: mayReadIam(tracked, times) });
  }
  if (!isClientCheckDue(times)) return { sightings: {}, hadQuorum };
  // The next inspection reports a failure that lasts.
  const sightings = await inspector
    .inspectClients(snapshot)
    .catch(logAndReturn('Inspecting the clients', {}));
  return { sightings, hadQuorum };
};

/** Leaves out the validators that could not be read. */
export const surveyProblems = async (
  deps: SnapshotSources & Pick<Deps, InspectDeps>,
  { readings, facts }: { readonly readings: readonly Reading[]; readonly facts: FleetFacts },
  signal: AbortSignal,
): Promise<Surveyed[]> => {
  const reachable = readings.filter(({ readErrors }) => !readErrors.unreachable);
  const snapshots = await mapConcurrently(reachable, validatorsPerBatch, (reading) =>
    buildSnapshot(deps, { reading, facts, withHistory: false }, signal),
  );
  const limited = AbortSignal.any([signal, deps.clock.timeout(inspectionMs)]);
  const inspector = new Inspector(deps, limited);
  return mapConcurrently(snapshots, validatorsPerBatch, async (snapshot) => {
    const note = facts.notes?.get(snapshot.validator);
    const { sightings, hadQuorum } = await inspectIfDue(inspector, snapshot, note);
    const inspected = { ...sightings, ...checkDryRun(snapshot, deps.settings) };
    return { snapshot, status: buildValidatorStatus(snapshot, inspected), hadQuorum };
  });
};
