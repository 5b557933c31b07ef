import { registry } from '../../chains/registry.ts';
import { getActivePause } from '../../core/failover/pause.ts';
import { findSilentNodes, type ReportSnapshot } from '../../core/fleet/survey.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { durationMs } from '../../core/safety/time.ts';
import { readFreeze } from '../../functions/queries/breaker.ts';
import { listMonitored } from '../../functions/queries/monitored.ts';
import { findQuarantined } from '../../functions/queries/quarantine.ts';
import { readReports, idleReportTimeoutMs } from '../../functions/queries/reports.ts';
import { isClaimActive } from '../../functions/queries/validator.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import { parseValidator, type Context } from '../shared/context.ts';
import {
  countByState,
  observedValue,
  findWorstState,
  type Finding,
  type Observed,
} from './finding.ts';
import { checkClients } from './check-client.ts';
import { checkDeployment, checkMachines } from './check-stack.ts';
import {
  checkFleet,
  checkValidatorReading,
  type FleetReading,
  type ValidatorReading,
} from './check-validator.ts';
import { readClients, readDeployed, readMachines, observe } from './read.ts';
import { checkEndpoints } from './check-endpoints.ts';
import { checkMonitored } from './check-monitored.ts';
import { checkOutage } from './check-outage.ts';
import { checkSharedKeys } from './check-shared-keys.ts';
import { checkSharedMachines } from './check-shared-machines.ts';
import { checkWatchers } from './check-watchers.ts';
import { exitCodes } from '../shared/exit-codes.ts';
import type { CommandResult } from '../shared/output.ts';

export interface DoctorOptions {
  /**
   * Also check for the sealed keys. Only a custodian may: from any other role, the denied read
   * would look like an attack.
   */
  readonly vault?: boolean;
  /** Also list the checks that passed. */
  readonly all?: boolean;
}

/** Validators read concurrently. */
const maxConcurrency = 20;
const pollMs = durationMs(1_000);
const maxPolls = idleReportTimeoutMs / pollMs;
const readMs = durationMs(10_000);

type FirstReading = Omit<ValidatorReading, 'reports'> & {
  readonly first: Observed<ReportSnapshot>;
};

const readValidator = async (
  context: Context,
  validator: ValidatorId,
  caller: Observed<string>,
  options: DoctorOptions,
): Promise<FirstReading> => {
  const { records, clock } = context;
  const signal = clock.timeout(readMs);
  const [config, lease, pause, history, fenceTest, vault] = await Promise.all([
    observe(records.readConfig(validator, signal).then((found) => found?.config)),
    observe(context.lease.read(validator, signal)),
    observe(
      records.readPause(validator, signal).then((found) => getActivePause(found, clock.epochMs())),
    ),
    observe(records.readHistory(validator, signal)),
    observe(context.fenceTests.read(validator, signal)),
    options.vault
      ? observe(records.readVault(validator, signal).then((found) => found !== undefined))
      : null,
  ]);
  const currentLease = observedValue(lease);
  const claimRunning: Observed<boolean> = currentLease
    ? await observe(isClaimActive(context, currentLease, signal))
    : { value: true };
  const nodes = observedValue(config)?.nodes.map(({ id }) => id) ?? [];
  const [quarantined, first] = await Promise.all([
    observe(findQuarantined(context, validator, nodes, signal)),
    observe(readReports(context, validator, nodes, signal)),
  ]);
  return {
    validator,
    caller,
    config,
    lease,
    pause,
    history,
    fenceTest,
    vault,
    claimRunning,
    quarantined,
    first,
  };
};

/**
 * Polls the reports until each guard has written a new one, for at most half a minute. A single
 * read cannot show that a guard is alive.
 */
const watchReports = async (context: Context, reading: FirstReading): Promise<ValidatorReading> => {
  const before = reading.first;
  if (!('value' in before)) return { ...reading, reports: before };
  const nodes = observedValue(reading.config)?.nodes.map(({ id }) => id) ?? [];
  for (let poll = 1; ; poll += 1) {
    await context.clock.sleep(pollMs);
    const after = await observe(
      readReports(context, reading.validator, nodes, context.clock.timeout(readMs)),
    );
    if (!('value' in after)) return { ...reading, reports: after };
    if (poll >= maxPolls || findSilentNodes(nodes, [before.value, after.value]).length === 0) {
      return { ...reading, reports: { value: { before: before.value, after: after.value } } };
    }
  }
};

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

const formatFinding = ({ check, validator, node, state, sentence, next }: Finding): string[] => {
  const subject = [validator, check, node].filter((part) => part !== null).join(' ');
  const label = state === 'unchecked' ? 'not checked' : state;
  return [
    `${label.padEnd(11)}  ${subject.padEnd(28)}  ${sentence}`,
    ...(next === null ? [] : [`             next: ${next}`]),
  ];
};

const exitCodeByState = {
  ok: exitCodes.done,
  fail: exitCodes.notFit,
  unknown: exitCodes.unreachable,
} as const;

/**
 * Checks every precondition of a failover that is visible from here, for one validator or for all.
 * Changes nothing.
 */
export const runChecks = async (
  context: Context,
  only: ValidatorId | undefined,
  options: DoctorOptions,
): Promise<Finding[]> => {
  const [stack, deployed] = await Promise.all([readStack(context), readDeployed(context)]);
  const ids = only === undefined ? (observedValue(stack.fleet) ?? []) : [only];
  const validators = ids.filter((id) => !stack.monitored.has(id));
  const monitored = await checkMonitored(
    context,
    ids.filter((id) => stack.monitored.has(id)),
  );
  const readings = await mapConcurrently(validators, maxConcurrency, (validator) =>
    readValidator(context, validator, stack.caller, options),
  );
  const watched = await Promise.all(readings.map((reading) => watchReports(context, reading)));
  const isHomeRegion = (region: string): boolean =>
    context.stackReader.at({ region }) === undefined;
  const machines = await mapConcurrently(readings, maxConcurrency, async ({ config }) => {
    const loaded = observedValue(config);
    if (!loaded) return [];
    const [facts, clients] = await Promise.all([
      readMachines(context, loaded),
      readClients(context, loaded),
    ]);
    return [
      ...checkOutage(loaded, isHomeRegion),
      ...checkMachines(facts, loaded),
      ...checkClients(loaded, clients),
    ];
  });
  const nowMs = context.clock.epochMs();
  const validatorFindings = watched.flatMap((snapshot, index) => [
    ...checkValidatorReading(snapshot, { nowMs, chains: registry }),
    ...(machines[index] ?? []),
  ]);
  // The fleet-wide checks need every validator's configuration.
  const configs = readings.flatMap(({ config }) => observedValue(config) ?? []);
  const allConfigs = [...configs, ...monitored.snapshots.flatMap(({ config }) => config ?? [])];
  const fleetFindings =
    only === undefined
      ? [
          checkWatchers(deployed, allConfigs),
          checkSharedKeys(configs),
          ...checkSharedMachines(configs),
        ]
      : [];
  return [
    ...checkFleet(stack, nowMs),
    ...checkDeployment(deployed, nowMs),
    ...fleetFindings,
    ...validatorFindings,
    ...monitored.findings,
    ...(await checkEndpoints(context, allConfigs)),
  ];
};

export const doctor = async (
  context: Context,
  name: string | undefined,
  options: DoctorOptions,
): Promise<CommandResult<'doctor'>> => {
  const findings = await runChecks(
    context,
    name === undefined ? undefined : parseValidator(name),
    options,
  );
  const counts = countByState(findings);
  const summary = `${counts.ok} ok, ${counts.warn} warnings, ${counts.fail} failed, ${counts.unknown} unknown, ${counts.unchecked} not checked.`;
  const order = ['fail', 'unknown', 'warn', 'unchecked', ...(options.all ? ['ok'] : [])];
  const shown = order.flatMap((state) => findings.filter((finding) => finding.state === state));
  return {
    lines: [
      ...shown.flatMap(formatFinding),
      options.all ? summary : `${summary} Add --all to list what is ok.`,
    ],
    json: { counts, findings },
    exitCode: exitCodeByState[findWorstState(findings)],
  };
};
