import type { MonitoredSnapshot } from '../../../core/view/monitored-status.ts';
import type { ValidatorReading } from './check-validator.ts';
import type { Finding } from './finding.ts';
import { observedValue } from '../../../core/observed.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { readFreeze } from '../../../functions/queries/breaker.ts';
import { listMonitored } from '../../../functions/queries/monitored.ts';
import type { Context } from '../context.ts';
import { checkFleet, type FleetReading } from './check-fleet.ts';
import { checkDryRun } from './check-dry-run.ts';
import { checkValidators } from './check-nodes.ts';
import type { Subject } from './read-validator.ts';
import { checkDeployment } from './check-stack.ts';
import { readDeployed, observe } from './read.ts';
import { checkEndpoints } from './check-endpoints.ts';
import { checkMonitored } from './check-monitored.ts';
import { checkSharedKeys } from './check-shared-keys.ts';
import { checkPlacement } from './check-placement.ts';
import { checkSharedMachines } from './check-shared-machines.ts';
import { withStatuses } from './check-status.ts';
import { checkWatchers } from './check-watchers.ts';

/** What the checks have read and found. */
export interface Examination {
  readonly findings: Finding[];
  readonly readings: readonly ValidatorReading[];
  readonly monitored: readonly MonitoredSnapshot[];
  /** The lists of validators could be read. */
  readonly isFleetKnown: boolean;
}

export interface DoctorOptions {
  /**
   * Also check for the sealed keys. Only a custodian may: from any other role, the denied read
   * would look like an attack.
   */
  readonly vault?: boolean;
  /** Also list the checks that passed. */
  readonly all?: boolean;
  /** The local validators.yaml, which shows the nodes that are not stored yet. */
  readonly file?: string;
}

export const readMs = durationMs(10_000);

const readIds = async (
  context: Context,
  signal: AbortSignal,
): Promise<{ all: ValidatorId[]; monitored: ValidatorId[] }> => {
  const fleet = await context.records.readFleet(signal);
  const monitored = await listMonitored(context, fleet, signal);
  return { all: [...fleet, ...monitored], monitored };
};

const readStack = async (
  context: Context,
): Promise<FleetReading & { readonly monitored: ReadonlySet<ValidatorId> }> => {
  const signal = context.clock.timeout(readMs);
  const [table, frozen, caller, ids, acknowledgedMs] = await Promise.all([
    context.tableCheck.safety(signal),
    observe(readFreeze(context, signal)),
    observe(context.whoAmI()),
    observe(readIds(context, signal)),
    observe(context.alertTests.read(signal).then((found) => found?.acknowledged?.atMs ?? null)),
  ]);
  const fleet = 'value' in ids ? { value: ids.value.all } : ids;
  const monitored = new Set(observedValue(ids)?.monitored);
  return { table, frozen, caller, fleet, monitored, acknowledgedMs };
};

export const examine = async (
  context: Context,
  only: ValidatorId | undefined,
  options: DoctorOptions,
): Promise<Examination> => {
  const [stack, deployed] = await Promise.all([readStack(context), readDeployed(context)]);
  const ids = only === undefined ? (observedValue(stack.fleet) ?? []) : [only];
  const monitored = await checkMonitored(
    context,
    ids.filter((id) => stack.monitored.has(id)),
  );
  const subjects: Subject[] = [
    ...ids.filter((id) => !stack.monitored.has(id)).map((validator) => ({ validator })),
    ...monitored.snapshots.flatMap(({ validator, prepared }) =>
      prepared ? [{ validator, prepared }] : [],
    ),
  ];
  const validators = await checkValidators(context, subjects, { ...options, caller: stack.caller });
  const { readings } = validators;
  const nowMs = context.clock.epochMs();
  // The fleet-wide checks need every validator's configuration.
  const configs = readings.flatMap(({ config }) => observedValue(config) ?? []);
  const enrolled = readings.flatMap(({ config, isPrepared }) =>
    isPrepared ? [] : (observedValue(config) ?? []),
  );
  const allConfigs = [...enrolled, ...monitored.snapshots.flatMap(({ config }) => config ?? [])];
  const dryRun = await checkDryRun(context, enrolled);
  const fleetFindings =
    only === undefined
      ? [
          await checkWatchers(context, allConfigs),
          checkSharedKeys(configs),
          ...checkSharedMachines(configs),
          ...checkPlacement(readings),
        ]
      : [];
  const checked = [
    ...checkFleet(stack, nowMs),
    ...checkDeployment(deployed, nowMs),
    ...fleetFindings,
    ...dryRun,
    ...validators.findings,
    ...monitored.findings,
    ...(await checkEndpoints(context, allConfigs)),
  ];
  const findings = await withStatuses(context, checked, {
    readings,
    monitored: monitored.snapshots,
    isDryRun: dryRun.some(({ state }) => state === 'warn'),
    keyState: observedValue(deployed.keyState),
  });
  const isFleetKnown = 'value' in stack.fleet;
  return { findings, readings, monitored: monitored.snapshots, isFleetKnown };
};

/**
 * Checks every precondition of a failover that is visible from here, for one validator or for all.
 * Changes nothing.
 */
export const runChecks = async (
  context: Context,
  only: ValidatorId | undefined,
  options: DoctorOptions,
): Promise<Finding[]> => (await examine(context, only, options)).findings;
