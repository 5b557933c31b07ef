import type { ValidatorId } from '../../../core/safety/ids.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { readFreeze } from '../../../functions/queries/breaker.ts';
import { listMonitored } from '../../../functions/queries/monitored.ts';
import { parseValidator, type Context } from '../../operations/context.ts';
import {
  countByState,
  exitCodeByState,
  formatCounts,
  observedValue,
  findWorstState,
  type Finding,
} from '../../operations/checks/finding.ts';
import { withDrainFindings } from '../../operations/checks/check-drains.ts';
import { checkDryRun } from '../../operations/checks/check-dry-run.ts';
import { checkValidators } from '../../operations/checks/check-nodes.ts';
import { checkPeople } from '../../operations/checks/check-people.ts';
import { formatStages } from './format-stages.ts';
import { readStages, type Examination } from './read-stages.ts';
import type { Subject } from '../../operations/checks/read-validator.ts';
import { checkDeployment } from '../../operations/checks/check-stack.ts';
import { checkFleet, type FleetReading } from '../../operations/checks/check-validator.ts';
import { readDeployed, observe } from '../../operations/checks/read.ts';
import { checkEndpoints } from '../../operations/checks/check-endpoints.ts';
import { checkMonitored } from '../../operations/checks/check-monitored.ts';
import { checkSharedKeys } from '../../operations/checks/check-shared-keys.ts';
import { checkPlacement } from '../../operations/checks/check-placement.ts';
import { checkSharedMachines } from '../../operations/checks/check-shared-machines.ts';
import { checkWatchers } from '../../operations/checks/check-watchers.ts';
import type { CommandResult } from '../../io/output.ts';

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

const readMs = durationMs(10_000);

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

const examine = async (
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
          checkWatchers(deployed, allConfigs),
          checkSharedKeys(configs),
          ...checkSharedMachines(configs),
          ...checkPlacement(readings),
        ]
      : [];
  const findings = [
    ...checkFleet(stack, nowMs),
    ...checkDeployment(deployed, nowMs),
    ...fleetFindings,
    ...dryRun,
    ...validators.findings,
    ...monitored.findings,
    ...(await checkEndpoints(context, allConfigs)),
  ];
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

export const doctor = async (
  context: Context,
  name: string | undefined,
  options: DoctorOptions,
): Promise<CommandResult<'doctor'>> => {
  const only = name === undefined ? undefined : parseValidator(name);
  // First, because it may prompt.
  const people = await checkPeople(context, options);
  const [examined, drains] = await Promise.all([
    examine(context, only, options),
    observe(context.records.drains.read(context.clock.timeout(readMs))),
  ]);
  const examination = {
    ...examined,
    findings: withDrainFindings(examined.findings, examined.readings, drains),
  };
  const findings = [...people.findings, ...examination.findings];
  const stages = await readStages(context, examination, { only, file: options.file });
  const counts = countByState(findings);
  const summary = formatCounts(counts);
  const order = ['fail', 'unknown', 'warn', 'unchecked', ...(options.all ? ['ok'] : [])];
  const shown = order.flatMap((state) => findings.filter((finding) => finding.state === state));
  return {
    lines: [
      ...(options.all ? [] : people.lines),
      ...shown.flatMap(formatFinding),
      options.all ? summary : `${summary} Add --all to list the checks that passed.`,
      ...(examination.isFleetKnown ? ['', ...formatStages(stages)] : []),
    ],
    json: { counts, findings, stages },
    exitCode: exitCodeByState[findWorstState(findings)],
  };
};
