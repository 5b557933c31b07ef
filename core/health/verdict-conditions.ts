import { maxHandOverMs } from '../watch/excuse.ts';
import { followProbation, relapseMs, steadyMs, type ProbationRound } from '../watch/probation.ts';
import type { Condition, Conditions } from './reading.ts';
import {
  applyConditions,
  type HealthRecord,
  type ProbeState,
  type ShadowFailover,
} from './record.ts';
import { clearConditions, listConditionTypes } from './stored.ts';

/** Turns the failover verdict into alerts, for a validator that no failover acts on. */

/** Public endpoints fail for a few minutes now and then, and the validator is unaffected. */
const unobservableWarningMs = 5 * 60_000;
const unobservableCriticalMs = 20 * 60_000;
const maxShadowFailovers = 10;

const describeFailing = ({ details, vantages }: ProbeState): Condition => {
  const isConfirmed = Object.values(vantages).filter(Boolean).length >= 2;
  const caveat = isConfirmed ? '' : ', once a second vantage had agreed';
  return {
    severity: 'critical',
    message: `The validator has stopped signing. ${details}\nThis alert starts no failover. A stack that protects the validator would start one${caveat}; baton status shows whether yours does.`,
    action:
      'Check the node and its signer now. Do not start a second node while this one may still sign.',
  };
};

/** A validator with nodes that is not enrolled yet. `handed-over`: its holder has given up its key. */
export type Preparation = 'prepared' | 'handed-over';

/** A hand-over stops the client before its guard can report anything, and then waits for the enrolment. */
const handOverMs: Readonly<Record<Preparation, number>> = {
  prepared: 2 * 60_000,
  'handed-over': maxHandOverMs,
};

const describeHandOver = (
  { conditions }: HealthRecord,
  { details, atMs }: ProbeState,
  preparation: Preparation,
): Condition => {
  const sinceMs = conditions.find(({ type }) => type === 'NotSigning')?.sinceMs ?? atMs;
  return {
    severity: atMs - sinceMs < handOverMs[preparation] ? 'warning' : 'critical',
    message: `The validator has stopped signing. ${details}\nIt is prepared but not enrolled, so Baton cannot move its key yet.`,
    action:
      'During its hand-over this is expected, and ends with its first signature through Baton. At any other time, check the node and its signer now.',
  };
};

const describeHalt = ({ details }: ProbeState): Condition => ({
  severity: 'critical',
  message: details,
  action: "Check the chain's announcements, and whether your node needs an upgrade.",
});

const describeUnobservable = (record: HealthRecord, { details, atMs }: ProbeState): Condition => {
  const sinceMs = record.conditions.find(({ type }) => type === 'Unobservable')?.sinceMs ?? atMs;
  return {
    severity: atMs - sinceMs >= unobservableCriticalMs ? 'critical' : 'warning',
    message: details,
    action: 'Check the endpoints under vantages, or add another.',
    forMs: unobservableWarningMs,
  };
};

/** One signature ends a relapse that has not alerted yet. */
const isRelapseOver = ({ conditions }: HealthRecord, { samples }: ProbeState): boolean =>
  Object.values(samples.at(-1)?.observations ?? {}).includes('signing') &&
  conditions.some(
    ({ type, sinceMs, dueMs, notified }) => type === 'NotSigning' && dueMs > sinceMs && !notified,
  );

/** A validator that misses half of its duties fails every few minutes, and operators already know. */
const getRelapseDelay = (record: HealthRecord, { atMs }: ProbeState): number => {
  const endedMs = record.shadowFailovers?.findLast((entry) => entry.endedMs)?.endedMs ?? -Infinity;
  const missing = record.conditions.find(({ type }) => type === 'MissingDuties');
  return endedMs > (missing?.sinceMs ?? atMs) - relapseMs ? steadyMs : 0;
};

/** Not if operators already know of its misses. */
export const mayWarnEarly = (record: HealthRecord): boolean => {
  const { probe, reading, conditions } = record;
  return (
    reading !== undefined &&
    (probe?.state === 'healthy' || probe?.state === 'suspect') &&
    getRelapseDelay(record, probe) === 0 &&
    !conditions.some(({ type }) => type === 'NotSigning' || type === 'MissingDuties')
  );
};

/** A restart looks the same, so only the verdict makes it critical. */
export const applyEarlyWarning = (
  record: HealthRecord,
  missed: number,
  nowMs: number,
): HealthRecord => {
  const NotSigning: Condition = {
    severity: 'warning',
    message: `The validator has missed ${missed} blocks in a row.\nIf it stays down, this alert becomes critical.`,
    action: 'Check the node and its signer, unless you are restarting them.',
  };
  return mayWarnEarly(record) ? applyConditions(record, { NotSigning }, nowMs) : record;
};

/** Only signatures end `NotSigning`, and only new blocks end `ChainHalted`. */
const toConditions = (
  record: HealthRecord,
  probe: ProbeState,
  preparation: Preparation | undefined,
): Conditions => {
  const describe = (): Condition =>
    preparation ? describeHandOver(record, probe, preparation) : describeFailing(probe);
  const advancing = { ChainHalted: null, Unobservable: null };
  switch (probe.state) {
    case 'healthy':
    case 'inactive':
      return { ...advancing, NotSigning: null };
    case 'suspect':
      return isRelapseOver(record, probe) ? { ...advancing, NotSigning: null } : advancing;
    case 'failing':
      return {
        ...advancing,
        NotSigning: { ...describe(), forMs: getRelapseDelay(record, probe) },
      };
    case 'halted':
      return { ChainHalted: describeHalt(probe), Unobservable: null };
    case 'unobservable':
      return { Unobservable: describeUnobservable(record, probe), HealthUnknown: null };
  }
};

const updateShadowFailovers = (
  failovers: readonly ShadowFailover[],
  { state, atMs, head }: Pick<ProbeState, 'state' | 'atMs' | 'head'>,
): ShadowFailover[] | null => {
  const last = failovers.at(-1);
  if (last === undefined || last.endedMs !== undefined) {
    return state === 'failing' ? [...failovers, { atMs, head }].slice(-maxShadowFailovers) : null;
  }
  if (state === 'inactive') return failovers.with(-1, { ...last, endedMs: atMs, leftSet: true });
  return state === 'healthy' ? failovers.with(-1, { ...last, endedMs: atMs }) : null;
};

const getProbationState = ({ state, samples }: ProbeState): ProbationRound['state'] => {
  if (state === 'failing') return 'down';
  if (state === 'healthy' || state === 'inactive') return 'healthy';
  const observations = Object.values(samples.at(-1)?.observations ?? {});
  const isMissed = state === 'suspect' && !observations.includes('signing');
  return isMissed ? 'missed' : 'unsure';
};

export const applyVerdict = (
  record: HealthRecord,
  probe: ProbeState,
  preparation?: Preparation,
): HealthRecord => {
  const shadowFailovers = updateShadowFailovers(record.shadowFailovers ?? [], probe);
  // Without a guard, nothing shows the cause.
  const round = { state: getProbationState(probe), isExplained: false, nowMs: probe.atMs };
  const probation = followProbation(record.probation, round);
  return {
    ...applyConditions(record, toConditions(record, probe, preparation), probe.atMs),
    ...(shadowFailovers && { shadowFailovers }),
    ...(probation && { probation }),
    probe,
  };
};

/** Ends the outage that was open when a validator gained nodes, which is usually its hand-over. */
export const clearVerdict = (
  record: HealthRecord,
  state: 'healthy' | 'inactive',
  nowMs: number,
): HealthRecord => {
  const cleared = clearConditions(record, ['NotSigning', 'ChainHalted', 'Unobservable'], nowMs);
  const ended = updateShadowFailovers(record.shadowFailovers ?? [], {
    state,
    atMs: nowMs,
    head: null,
  });
  if (ended === null) return cleared;
  // Earlier releases closed only the alert, so the end of such an outage is unknown.
  const endsNow = listConditionTypes(record).includes('NotSigning');
  return { ...cleared, shadowFailovers: endsNow ? ended : ended.slice(0, -1) };
};
