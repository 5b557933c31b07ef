import type { ChainTable } from '../../../core/config/chain-rules.ts';
import { reportsCannotSign } from '../../../core/compat/legacy-text.ts';
import type { NodeConfig, ValidatorConfig } from '../../../core/config/config.ts';
import {
  estimateHead,
  explainNotReady,
  getReadiness,
  moveKinds,
} from '../../../core/failover/readiness/standby.ts';
import {
  listFailedFences,
  describeFences,
  listRequiredFences,
  needsNoFence,
  type FenceTestRecord,
} from '../../../core/fleet/fence-test.ts';
import { withoutUnconfirmed } from './check-switches.ts';
import { daysSince, findSilentNodes, type ReportSnapshot } from '../../../core/fleet/survey.ts';
import { pluralize, endWithPeriod } from '../../../core/format.ts';
import { areBuildsCompatible, formatBuild } from '../../../core/guard/builds.ts';
import { awaitsHandOver } from '../../../core/failover/readiness/own-key.ts';
import type { NodeId, ValidatorId } from '../../../core/safety/ids.ts';
import { endClaim, type Lease } from '../../../core/safety/lease.ts';
import { isArmed } from '../../../core/safety/proofs.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import type { EpochMs } from '../../../core/safety/time.ts';
import { toParagraph } from '../../../core/advice.ts';
import { adviseOnUnlisted } from '../../../core/problems/unlisted-members.ts';
import type { Signer } from '../../../functions/queries/signers.ts';
import { formatWhoMaySign } from '../../../core/view/signing-status.ts';
import {
  fail,
  diagnose,
  ok,
  checkObserved,
  diagnoseUnobserved,
  type Finding,
  type Diagnosis,
  observeFact,
} from './finding.ts';
import { observedValue, type Observed } from '../../../core/observed.ts';
import {
  checkApprovers,
  checkConfig,
  checkPrincipals,
  checkTiming,
  checkVantages,
} from './check-config.ts';
import type { StoredState } from '../../../functions/queries/validator-state.ts';
import type { ValidatorState } from '../../../core/failover/readiness/validator-state.ts';
import type { PredictionState } from '../../../core/failover/assess/predict.ts';
import { getLogCommand, getRestartCommand } from '../../../core/guard/installed-facts.ts';
import { toPredictionState } from '../validator-state.ts';
import type { VerdictState } from '../../../core/watch/verdict.ts';
import { overdueDays } from './check-fleet.ts';

/** Checks whether a failover could succeed now. Pure: read-validator.ts does the I/O. */

export interface ValidatorReading {
  readonly validator: ValidatorId;
  /** It is not enrolled, so it needs no lease, key or drill yet. */
  readonly isPrepared?: boolean;
  readonly isRetired?: boolean;
  /** The stack has SingleOperator=true. */
  readonly singleOperator?: boolean;
  readonly caller: Observed<string>;
  readonly config: Observed<ValidatorConfig | undefined>;
  readonly lease: Observed<Lease | undefined>;
  /** The members that are missing from its nodes. */
  readonly unlisted?: Observed<readonly Signer[]> | undefined;
  /** Undefined without a configuration. */
  readonly state: StoredState | undefined;
  /** Watch's last verdict. */
  readonly verdict: VerdictState;
  /** The result of the last fence test. */
  readonly fenceTest: Observed<FenceTestRecord | undefined>;
  /** Whether the vault holds a sealed key. Null without `--vault`. */
  readonly vault: Observed<boolean> | null;
  /** The chain's head from before the last reports, or null if this machine cannot read it. */
  readonly head: number | null;
  /** The nodes' reports, read twice, some seconds apart. */
  readonly reports: Observed<{ readonly before: ReportSnapshot; readonly after: ReportSnapshot }>;
}

const checkMembers = (
  { validator, unlisted = { value: [] } }: ValidatorReading,
  signer: string,
): Diagnosis =>
  checkObserved(unlisted, `baton gate show ${validator}`, ([member]) => {
    if (!member) return ok(signer);
    const advice = adviseOnUnlisted(validator, { node: member.name, detail: member.id });
    return fail(toParagraph(advice), advice.command);
  });

const checkLease = (reading: ValidatorReading, state: StoredState): Diagnosis =>
  checkObserved(reading.lease, `baton status ${reading.validator}`, (found) => {
    const { validator } = reading;
    const { config } = state;
    const signer = formatWhoMaySign({ config, lease: found });
    if (config.custody === 'gate') return checkMembers(reading, signer);
    if (!found) return fail(signer, 'baton apply validators.yaml');
    const holder = config.nodes.find(({ id }) => id === found.holder);
    if (!holder) {
      return fail(
        `The holder ${found.holder} is not among the nodes.`,
        'Add that node to validators.yaml again, then: baton apply validators.yaml',
      );
    }
    if (found.phase === 'HELD') return ok(signer);
    const termPhase = `Term ${found.term} is ${found.phase}`;
    if (found.claim === endClaim) {
      return fail(
        `${termPhase}, because an operator ended the lease.`,
        `baton failover ${validator}`,
      );
    }
    return checkObserved(
      observeFact(state, 'claimRunning'),
      `baton explain ${found.claim}`,
      (running) =>
        running
          ? diagnose(
              'warn',
              `${termPhase}; ${found.claim} is running.`,
              `baton explain ${found.claim}`,
            )
          : fail(
              `${termPhase} and ${found.claim} has ended. Watch starts an execution that finishes the move, unless the validator is paused or the breaker is open.`,
              `baton status ${validator}`,
            ),
    );
  });

const checkDrill = (state: StoredState, nowMs: EpochMs): Diagnosis => {
  const { id: validator, nodes, custody } = state.config;
  if (custody === 'gate')
    return ok('An active-active validator needs no drill: its key never moves.');
  const next = `baton switchover ${validator} --reason drill`;
  if (nodes.length < 2) {
    return diagnose(
      'warn',
      'It has only one node, so there is no standby to move to.',
      'Add a node to validators.yaml, then: baton apply validators.yaml',
    );
  }
  return checkObserved(observeFact(state, 'history'), next, (failovers) => {
    if (failovers.length === 0)
      return diagnose(
        'warn',
        'It has never been moved, so no drill shows that a failover works.',
        next,
      );
    const days = daysSince(Math.max(...failovers.map(({ atMs }) => atMs)), nowMs);
    return days >= overdueDays.drill
      ? diagnose('warn', `It was last moved ${pluralize(days, 'day')} ago.`, next)
      : ok(`It was last moved ${pluralize(days, 'day')} ago.`);
  });
};

const checkFences = (
  { validator, fenceTest }: ValidatorReading,
  config: ValidatorConfig,
  nowMs: EpochMs,
): Diagnosis => {
  if (config.custody === 'gate') return ok(needsNoFence);
  const next = `baton fence-test ${validator}`;
  return checkObserved(fenceTest, next, (record) => {
    const tested = withoutUnconfirmed(config, record);
    const { ok: passed, sentence } = describeFences({ config: tested, record }, nowMs);
    return passed
      ? ok(sentence)
      : diagnose(
          listFailedFences(listRequiredFences(tested), record).length > 0 ? 'fail' : 'warn',
          sentence,
          next,
        );
  });
};

const checkSealedKey = (
  { validator, vault }: ValidatorReading,
  { kmsKey }: ValidatorConfig,
): Diagnosis => {
  if (kmsKey !== undefined) {
    if (vault !== null && observedValue(vault) === true) {
      return diagnose(
        'warn',
        'The key is in KMS, but the vault also holds a sealed key. Baton cannot tell whether they are the same.',
        `baton gate show ${validator}`,
      );
    }
    return ok('The key is in KMS, so none is sealed.');
  }
  const next = `baton doctor ${validator} --vault   (as custodian)`;
  if (vault === null) {
    return diagnose('unchecked', 'Only a custodian may check whether the key is sealed.', next);
  }
  return checkObserved(vault, next, (sealed) =>
    sealed
      ? ok('The key is sealed.')
      : fail(
          'No key is sealed, so Baton has no key to release.',
          `baton seal ${validator} --key-file FILE`,
        ),
  );
};

/** A restart costs nothing before the enrolment. After it, check-status.ts has the advice. */
const adviseOnSilence = ({ validator, isPrepared }: ValidatorReading, node: string): string =>
  isPrepared ? `On ${node}: ${getRestartCommand(validator)}` : `baton status ${validator}`;

type NamedDiagnosis = [check: string, node: string | null, diagnosis: Diagnosis];

/** The reports that were rewritten while doctor watched. The others are stale, and are ignored. */
type FreshReports = ReportSnapshot;

const checkArmed = (config: ValidatorConfig, lease: Lease, fresh: FreshReports): Diagnosis => {
  const report = fresh[lease.holder];
  if (config.policy.onControlPlaneLoss === 'hold') {
    return report?.armed === true
      ? diagnose(
          'warn',
          'The policy is hold, but its guard still stops when it cannot read the lease.',
          `The change needs a new term. Carry it to the guards: baton node add --all --validator ${config.id}`,
        )
      : ok('With the policy hold, it keeps signing when it cannot read the lease.');
  }
  if (lease.phase !== 'HELD') {
    return diagnose('unknown', `Nobody holds term ${lease.term} yet.`, `baton status ${config.id}`);
  }
  if (!report)
    return diagnose('unknown', 'Its guard is not reporting.', `baton status ${config.id}`);
  return isArmed(lease, report)
    ? ok(
        `It stops by itself ${report.leaseMs} ms after it last read the lease${report.asks ? ', unless every other guard promises' : ''}.`,
      )
    : fail(
        `Its guard is not armed (committed to stop when the lease expires) for term ${lease.releasedTerm}, so a lapsed lease will not count as proof.`,
        `Only a new term arms a guard. Carry the policy to the guards: baton node add --all --validator ${config.id}`,
      );
};

const checkBuilds = (config: ValidatorConfig, fresh: FreshReports): Diagnosis => {
  const builds = [
    ...new Set(config.nodes.flatMap(({ id }) => fresh[id]?.build ?? []).map(formatBuild)),
  ];
  if (builds.length === 0) {
    return diagnose('unknown', 'No guard reports its build.', `baton status ${config.id}`);
  }
  if (builds.length === 1) return ok(`Every guard is build ${builds.join()}.`);
  const mixed = `The guards run builds ${builds.join(', ')}`;
  return areBuildsCompatible(builds)
    ? ok(`${mixed}, which are compatible.`)
    : fail(`${mixed}, which share no protocol.`, `baton upgrade ${config.id}`);
};

/** A full machine is a fault only if no other node could take over. Drains have their own check. */
const checkRoom = (state: ValidatorState, node: NodeId): Diagnosis | null => {
  const { unavailable } = getReadiness(state, node, moveKinds.outage);
  if (unavailable?.code !== 'MachineFull') return null;
  const hasOther = state.config.nodes.some(
    ({ id }) =>
      id !== state.lease?.holder && getReadiness(state, id, moveKinds.outage).reason === null,
  );
  return diagnose(
    hasOther ? 'warn' : 'fail',
    `Not ready: ${endWithPeriod(unavailable.reason)}`,
    unavailable.next,
  );
};

const checkReady = (
  state: ValidatorState,
  { id, name }: NodeConfig,
  report: NodeReport,
  { isPrepared = false }: ValidatorReading,
): Diagnosis => {
  const { config } = state;
  const status = `baton status ${config.id}`;
  if (state.quarantined.includes(id)) {
    return fail('Not ready: it was fenced and has not rejoined yet.', status);
  }
  // Until the hand-over the holder has its own key, and its client may be stopped.
  const isHandingOver =
    isPrepared && name === config.holder && awaitsHandOver(report) && !reportsCannotSign(report);
  const isDown = isHandingOver && !report.synced;
  const judged = {
    ...report,
    ...(isHandingOver && { distress: null }),
    ...(isDown && { synced: true, height: state.head ?? 0 }),
  };
  // The guard's facts have checks of their own.
  const reason = explainNotReady({ ...state, reports: { [id]: judged }, guardFacts: {} }, id, {
    ...moveKinds.planned,
    ignoresKeys: true,
  });
  if (reason !== null) return fail(`Not ready: ${endWithPeriod(reason)}`, status);
  if (isDown) {
    return diagnose(
      'warn',
      `Its client is down or not synced. Its guard reports: ${String(report.distress)}`,
      `If the client works, correct its address in the guard's file, then: baton node add ${name}`,
    );
  }
  return checkObserved(
    observeFact(state, state.unknown.drains ? 'drains' : 'loads'),
    status,
    () => checkRoom(state, id) ?? ok(`Synced, at height ${String(report.height)}.`),
  );
};

const diagnoseSilentNode = (
  reading: ValidatorReading,
  name: string,
  report: NodeReport | undefined,
): NamedDiagnosis[] => {
  const next = adviseOnSilence(reading, name);
  const reason = report ? 'Its guard has stopped reporting.' : 'Its guard has never reported.';
  const unheard = 'Its guard has sent no recent report.';
  // The status learns of the silence later, and shows that fault until then.
  const fault = report?.distress ?? (report?.synced === false ? 'its node is not synced' : null);
  const ready = fault
    ? diagnose(
        'unknown',
        `${unheard} The last one said: ${endWithPeriod(fault)}`,
        `On ${name}: ${getLogCommand(reading.validator)}`,
      )
    : diagnose('unknown', unheard, next);
  return [
    ['guard', name, fail(reason, next)],
    ['ready', name, ready],
  ];
};

const checkNode = (
  state: ValidatorState,
  node: NodeConfig,
  reading: ValidatorReading,
): NamedDiagnosis[] => {
  const { id, name } = node;
  const report = state.reports[id];
  if (!report || state.silent.includes(id)) return diagnoseSilentNode(reading, name, report);
  const ready = checkObserved(
    observeFact(state, state.unknown.pendingOrders ? 'pendingOrders' : 'quarantined'),
    `baton status ${reading.validator}`,
    () => checkReady(state, node, report, reading),
  );
  return [
    ['guard', name, ok('Its guard is alive.')],
    ['ready', name, ready],
  ];
};

/** The state after doctor has watched the reports. */
export const toWatchedState = (
  stored: StoredState,
  reading: ValidatorReading,
  nowMs: EpochMs,
): PredictionState => {
  const { before = {}, after = {} } = observedValue(reading.reports) ?? {};
  const silent = findSilentNodes(
    stored.config.nodes.map(({ id }) => id),
    [before, after],
  );
  const head = reading.head ?? estimateHead({ ...stored, reports: before, silent }, stored.outage);
  return toPredictionState(stored, {
    reports: after,
    silent,
    head,
    verdict: reading.verdict,
    nowMs,
  });
};

const checkGuards = (state: ValidatorState, reading: ValidatorReading): NamedDiagnosis[] => {
  const { config, lease, reports, silent } = state;
  const fresh: FreshReports = Object.fromEntries(
    Object.entries(reports).filter(([id]) => !silent.includes(id)),
  );
  const holders = config.nodes.filter(({ id }) => id === lease?.holder);
  return [
    ...config.nodes.flatMap((node) => checkNode(state, node, reading)),
    ...holders.map(({ name }): NamedDiagnosis => [
      'armed',
      name,
      checkArmed(config, lease as Lease, fresh),
    ]),
    ['builds', null, checkBuilds(config, fresh)],
  ];
};

const checkPause = ({ validator }: ValidatorReading, state: StoredState): Diagnosis =>
  checkObserved(observeFact(state, 'paused'), `baton status ${validator}`, (found) =>
    found
      ? diagnose(
          'warn',
          `Paused by ${found.by}: ${endWithPeriod(found.reason)} No failover starts.`,
          `baton resume ${validator}`,
        )
      : ok('Not paused.'),
  );

interface DoctorContext {
  readonly nowMs: EpochMs;
  readonly chains: ChainTable;
}

const runValidatorChecks = (
  reading: ValidatorReading,
  state: StoredState,
  { nowMs, chains }: DoctorContext,
): NamedDiagnosis[] => {
  const { reports } = reading;
  const { config } = state;
  return [
    ['configuration', null, checkConfig(config, chains)],
    ['lease', null, checkLease(reading, state)],
    ['pause', null, checkPause(reading, state)],
    ['principals', null, checkPrincipals(config)],
    ['vantages', null, checkVantages(config)],
    ['approvers', null, checkApprovers(config, reading.caller, reading.singleOperator)],
    ['timing', null, checkTiming(config)],
    ['key', null, checkSealedKey(reading, config)],
    ['drill', null, checkDrill(state, nowMs)],
    ['fences', null, checkFences(reading, config, nowMs)],
    ...('value' in reports
      ? checkGuards(toWatchedState(state, reading, nowMs), reading)
      : [
          [
            'guards',
            null,
            diagnoseUnobserved(reports, `baton status ${config.id}`),
          ] as NamedDiagnosis,
        ]),
  ];
};

const enrolledChecks = ['lease', 'key', 'drill', 'armed'];

/** If the validator's configuration cannot be read, that is the only finding. */
export const checkValidatorReading = (
  reading: ValidatorReading,
  context: DoctorContext,
): Finding[] => {
  const { validator, state } = reading;
  const missing = (): Diagnosis =>
    reading.isRetired
      ? fail('It is retired.', `To bring it back: baton undo ${validator}`)
      : fail('It is not configured.', 'baton apply validators.yaml');
  const diagnoses = state
    ? runValidatorChecks(reading, state, context)
    : [
        [
          'configuration',
          null,
          checkObserved(reading.config, `baton status ${validator}`, missing),
        ] as const,
      ];
  return diagnoses
    .filter(([check]) => !reading.isPrepared || !enrolledChecks.includes(check))
    .map(([check, node, diagnosis]) => ({ check, validator, node, ...diagnosis }));
};
