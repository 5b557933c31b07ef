import type { Admission } from '../admission/admit.ts';
import type { Context } from '../context.ts';
import type { Changes } from '../plan/changes.ts';
import { readFleetAfter } from '../plan/fleet-after.ts';
import { writeMonitored } from './write-monitored.ts';
import {
  readStartingWatermark,
  writeChange,
  writeEnrolment,
  type StartingWatermark,
} from './write.ts';

/** Writes a plan that the operator has confirmed. */

export const readStartingWatermarks = async (
  context: Context,
  admissions: readonly Admission[],
): Promise<Map<string, StartingWatermark>> => {
  const watermarks = new Map<string, StartingWatermark>();
  for (const admission of admissions)
    watermarks.set(admission.config.id, await readStartingWatermark(context, admission));
  return watermarks;
};

interface PlanJob {
  /** Of the new keys, after the chain was checked for their silence. */
  readonly watermarks: ReadonlyMap<string, StartingWatermark>;
  readonly isSilent: boolean;
  readonly statement: string;
  readonly testsFences?: boolean;
}

/** @returns the lines for the operator. */
export const writePlan = async (
  context: Context,
  plan: Changes,
  admissions: readonly Admission[],
  job: PlanJob,
): Promise<string[]> => {
  const { watermarks, isSilent, statement } = job;
  const admitted = new Map(admissions.map((admission) => [admission.config.id, admission]));
  // Before the configurations, so that Fence never meets a neighbour that it does not know.
  await context.records.machines.addNeighbours(await readFleetAfter(context, plan));
  const written: string[] = [];
  for (const change of plan.changes.filter(({ kind }) => kind !== 'unchanged')) {
    const admission = admitted.get(change.config.id);
    const floor = watermarks.get(change.config.id)?.floor;
    written.push(
      change.kind === 'enrol' && admission && floor
        ? await writeEnrolment(context, change, admission, { floor, statement, written })
        : await writeChange(context, change, admission, { floor, isSilent, written }),
    );
  }
  await context.records.writeFleet(plan.changes.map(({ config }) => config.id));
  return [...written, ...(await writeMonitored(context, plan.monitored, job))];
};
