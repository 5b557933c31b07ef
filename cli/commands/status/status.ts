import { setMaxListeners } from 'node:events';
import type { MemberIndex } from '../../../adapters/aws/stores/members.ts';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { hasNodes, type ValidatorConfig } from '../../../core/config/config.ts';
import { getUpcomingMove } from '../../../core/failover/requests/planned-move.ts';
import { describeFences, needsNoFence } from '../../../core/fleet/fence-test.ts';
import type { Sightings } from '../../../core/problems/obstacles/obstacle.ts';
import { sightUnlisted } from '../../../core/problems/unlisted-members.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { buildMonitoredStatus } from '../../../core/view/monitored-status.ts';
import type { ValidatorSnapshot } from '../../../core/problems/snapshot.ts';
import { downSince, countMissed } from '../../../core/view/signing-status.ts';
import { buildValidatorStatus, type ValidatorStatus } from '../../../core/view/status.ts';
import { readDrainViews } from '../../../functions/queries/drain-views.ts';
import { listMonitored, readMonitoredSnapshots } from '../../../functions/queries/monitored.ts';
import { readUnlistedMembers } from '../../../functions/queries/signers.ts';
import { maxWatchShards, readSnapshots } from '../../../functions/queries/snapshot.ts';
import { readConfirmedSwitches } from '../../../functions/queries/switches.ts';
import { requireAnyConfig, requireConfig } from '../../../functions/queries/validator.ts';
import { withBatchedReads } from '../../operations/batched-reads.ts';
import { type Context, parseValidator } from '../../operations/context.ts';
import { toExitCode } from '../../io/exit-codes.ts';
import type { CommandResult, JsonOutput } from '../../io/output.ts';
import { singleOperatorNotice } from '../../operations/single-operator.ts';
import { formatFrozen } from '../../../core/failover/limits/breaker.ts';
import { formatNext } from '../../../core/format.ts';
import { describeHeldBack } from '../../operations/hourly-limit.ts';
import { formatDrains, toDrainJson } from './drains.ts';
import { type StatusEntry, formatFleetAway, formatStatus } from './format.ts';
import type { errorJson } from '../../io/json-fields.ts';
import type { statusJson } from './json.ts';

type ValidatorJson = Extract<
  JsonOutput<typeof statusJson>,
  { validators: unknown }
>['validators'][number];

type UnlistedCheck = (config: ValidatorConfig | undefined) => Promise<Sightings>;

const readMs = durationMs(60_000);
const maxConcurrency = 500;

const readFences = async (
  { fenceTests, records, clock }: Context,
  config: ValidatorConfig | undefined,
): Promise<StatusEntry['fences']> => {
  if (config?.custody === 'gate') return { ok: true, sentence: needsNoFence };
  return config
    ? Promise.all([fenceTests.read(config.id), readConfirmedSwitches({ records }, config)]).then(
        ([record, confirmedSwitches]) =>
          describeFences({ config, record, confirmedSwitches }, clock.epochMs()),
        logAndReturn(`Reading the fence test of ${config.id}`, null),
      )
    : null;
};

/** Only a custodian may scan for them. The survey's notes stand in for a check that fails. */
const createUnlistedCheck = ({ records }: Context, signal: AbortSignal): UnlistedCheck => {
  let index: Promise<MemberIndex> | undefined;
  return async (config) => {
    if (config?.custody !== 'gate') return {};
    index ??= records.members.readIndex(signal);
    return readUnlistedMembers({ records }, { config, index, signal }).then(
      sightUnlisted,
      logAndReturn(`Listing the members of ${config.id}`, {}),
    );
  };
};

const readEntry = async (
  context: Context,
  snapshot: ValidatorSnapshot,
  checkUnlisted: UnlistedCheck,
): Promise<StatusEntry> => {
  const { records, clock } = context;
  const { validator, config } = snapshot;
  const [planned, fences, unlisted] = await Promise.all([
    records.readPlanned(validator),
    readFences(context, config),
    checkUnlisted(config),
  ]);
  return {
    snapshot,
    view: buildValidatorStatus(snapshot, unlisted),
    planned: getUpcomingMove(planned, clock.epochMs()),
    fences,
  };
};

const toRemarksJson = ({ remarks }: ValidatorStatus): ValidatorJson['remarks'] =>
  remarks.map(({ level, text, command, runbook }) => ({ level, text, command, runbook }));

const toJson = (
  { snapshot, view, planned, fences }: StatusEntry,
  config: ValidatorConfig,
): ValidatorJson => {
  const { validator, lease, open } = snapshot;
  const { health, level, signer, execution } = view;
  return {
    validator,
    health,
    duty: view.duty,
    level,
    signer,
    execution,
    downSinceMs: view.outage === null ? null : downSince(snapshot.outage),
    missed: view.outage === null ? null : countMissed(snapshot.outage),
    remarks: toRemarksJson(view),
    ...(view.obstacles.length > 0 && { obstacles: view.obstacles }),
    lease: lease
      ? {
          term: lease.term,
          phase: lease.phase,
          holder: lease.holder,
          candidate: lease.candidate,
          claim: lease.claim,
          evidence: lease.evidence?.kind ?? null,
        }
      : null,
    paused: snapshot.pause ?? null,
    planned: planned ?? null,
    ...(view.away && { awayFrom: view.away.preferred }),
    mode: config.policy.mode,
    fences,
    nodes: view.nodes.map(({ name, id, quarantined, drain, guard }) => ({
      name,
      id,
      quarantined,
      ...(drain !== null && { drain }),
      guard,
      report: snapshot.reports[id] ?? null,
    })),
    waiting:
      view.waits && open
        ? {
            purpose: open.purpose,
            plan: open.planHash,
            sentence: open.sentence,
            expiresAtMs: open.expiresAtMs,
          }
        : null,
  };
};

const selectValidators = async (
  context: Context,
  name: string | undefined,
): Promise<{ validators: ValidatorId[]; withoutNodes: ValidatorId[] }> => {
  if (name === undefined) {
    const validators = await context.records.readFleet();
    return { validators, withoutNodes: await listMonitored(context, validators) };
  }
  const config = await requireAnyConfig(context, parseValidator(name));
  const ids = [config.id];
  return hasNodes(config)
    ? { validators: ids, withoutNodes: [] }
    : { validators: [], withoutNodes: ids };
};

/** `baton status`: what is broken, who may sign, and what to do next. */
export const status = async (
  baseContext: Context,
  name: string | undefined,
  all = false,
): Promise<CommandResult<typeof statusJson | typeof errorJson>> => {
  const { validators, withoutNodes } = await selectValidators(baseContext, name);
  const context = name === undefined ? withBatchedReads(baseContext) : baseContext;
  const signal = context.clock.timeout(readMs);
  setMaxListeners(0, signal);
  const fleet = await readSnapshots(
    { ...context, watchShards: maxWatchShards },
    { validators, concurrency: maxConcurrency },
    signal,
  );
  const { frozen, table, watchAlive, all: snapshots } = fleet;
  // The fleet lists this validator, but its configuration is missing.
  const unconfigured = snapshots.find(({ config, readErrors }) => !config && !readErrors.error);
  if (unconfigured) await requireConfig(context, unconfigured.validator);
  const checkUnlisted = createUnlistedCheck(baseContext, signal);
  const [entries, held, monitoredSnapshots] = await Promise.all([
    Promise.all(snapshots.map((snapshot) => readEntry(context, snapshot, checkUnlisted))),
    name === undefined
      ? describeHeldBack(
          context,
          snapshots.flatMap(({ config }) => config ?? []),
        )
      : [],
    readMonitoredSnapshots(
      context,
      { validators: withoutNodes, concurrency: maxConcurrency },
      signal,
    ),
  ]);
  const monitored = await Promise.all(
    monitoredSnapshots.map(async (snapshot) => ({
      snapshot,
      view: buildMonitoredStatus(snapshot, watchAlive),
      fences: await readFences(context, snapshot.prepared),
    })),
  );
  // One validator does not show whether a machine is safe to reboot.
  const drains =
    name === undefined
      ? await readDrainViews(context, { ...fleet, monitored: monitoredSnapshots }, signal)
      : [];
  const restored = table.next === undefined ? [] : [table.sentence, formatNext(table.next)];
  const lines = [
    ...restored,
    ...formatFrozen(frozen),
    ...held,
    ...formatStatus([...entries, ...monitored], all),
    ...formatDrains(drains),
    ...formatFleetAway(entries),
    ...(context.showsSingleOperator ? [singleOperatorNotice] : []),
  ];

  // The text shows everything that could be read. JSON gets only the error, never a partial result.
  const [error] = [...snapshots, ...monitoredSnapshots].flatMap(
    ({ readErrors }) => readErrors.error ?? [],
  );
  if (!error) {
    const configured = entries.flatMap((entry) =>
      entry.snapshot.config ? [toJson(entry, entry.snapshot.config)] : [],
    );
    const monitoredJson = monitored.map(
      ({ snapshot: { validator, pause, prepared }, view, fences }) => {
        const { health, level, duty } = view;
        return {
          validator,
          paused: pause ?? null,
          health,
          level,
          remarks: toRemarksJson(view),
          duty,
          ...(prepared && {
            prepared: { nodes: prepared.nodes.map(({ name, id }) => ({ name, id })), fences },
          }),
        };
      },
    );
    const json = {
      frozen: frozen?.sentence ?? null,
      ...(context.showsSingleOperator && { singleOperator: true as const }),
      validators: configured,
      ...(drains?.length !== 0 && { drains: drains && drains.map(toDrainJson) }),
    };
    return { lines, json: { ...json, ...(monitored.length > 0 && { monitored: monitoredJson }) } };
  }
  return {
    lines: [...lines, `${error.code}: ${error.message}`],
    next: error.fix,
    json: { error: error.toJSON() },
    exitCode: toExitCode(error.code),
  };
};
