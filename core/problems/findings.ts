import { getEndReason, hasYielded, type Attempt } from '../failover/attempts.ts';
import { isDrainMove } from '../failover/execution-names.ts';
import type { Pause } from '../failover/limits/pause.ts';
import { describeActiveStandby, reportsActiveKeys } from '../failover/readiness/distinct-keys.ts';
import { lacksOnlyActiveKeys } from '../failover/readiness/standby.ts';
import { formatHandOver, getKeyState } from '../failover/readiness/own-key.ts';
import {
  describeDifferentSettings,
  isNamedByTerm,
  listDifferentSettings,
} from '../guard/settings-digest.ts';
import { getTakeoverWait } from '../guard/takeover-wait.ts';
import type { NodeReport } from '../safety/report.ts';
import { parseCommand, parseEndCode, reportsDistress } from '../compat/legacy-text.ts';
import { getPrincipalName } from '../safety/approval.ts';
import { isMidMove } from '../safety/resumption.ts';
import { formatUtc } from '../safety/time.ts';
import { getRecordedExcuse } from '../watch/excuse.ts';
import { isBlockedByWatermark } from '../watch/halted-chain.ts';
import { getOngoingOutage } from '../watch/outage.ts';
import type { CouldMove } from './could-move.ts';
import type { HealthSummary } from '../health/summary.ts';
import type { DisplayHealth } from './health.ts';
import { findLockout, findUnproven } from './lockout.ts';
import { toValidatorState, type NodeView } from './nodes.ts';
import { getOutlook, type Outlook } from './outlook.ts';
import type { PendingRequest } from './pending-request.ts';
import { describeQuarantine } from './rejoin.ts';
import type { ValidatorSnapshot } from './snapshot.ts';
import { adviseUnfenceable } from './way-out.ts';
import { endWithPeriod, formatDuration } from '../format.ts';

/** What is wrong with a validator, worst first, and what to do about each finding. */

/**
 * `act`: an operator must act. `look`: something is wrong. `note`: an intentional state. `calm`: no
 * findings.
 */
export const levels = ['act', 'look', 'note', 'calm'] as const;
export type Level = (typeof levels)[number];

/** The concerns by which validators are grouped, and the runbook for each. */
export const runbookByConcern = {
  'waiting for an answer': 'ApprovalWaiting',
  down: 'ValidatorFailing',
  'kept down': 'NeedsPerson',
  stuck: 'NeedsPerson',
  unreadable: 'NeedsPerson',
  'in distress': 'NeedsPerson',
  'in a restored table': 'TableUnsafe',
  'failing over': 'ValidatorFailing',
  'missing signatures': 'ValidatorFailing',
  'on a halted chain': 'ChainUnobservable',
  'out of sight': 'ChainUnobservable',
  'in an unknown state': 'WatcherSilent',
  'reporting two open gates': 'TwoSignersSuspected',
  'missing a guard': 'GuardSilent',
  'barred from failing over': 'NeedsPerson',
  'using its old keys': 'DutyHealthCritical',
  unarmed: 'GuardUnarmed',
  'short of a standby': 'StandbyNotReady',
  'not ready to fail over': 'StandbyNotReady',
  inactive: 'DutyHealthCritical',
  'in poor duty health': 'DutyHealthCritical',
  'missing a companion service': 'DutyHealthCritical',
  'affected by a faulty companion service': 'DutyHealthCritical',
  'without duty health': 'DutyHealthSilent',
  paused: 'FleetPaused',
  recovered: 'ApprovalWaiting',
} as const;
export type Concern = keyof typeof runbookByConcern;

export interface StatusFinding {
  readonly level: Exclude<Level, 'calm'>;
  readonly concern: Concern;
  readonly text: string;
  /** The command to run, or null if there is none. */
  readonly command: string | null;
  /** For an incident, `text` split into what happened and what Baton will do. */
  readonly parts?: { readonly happened: string; readonly next: string };
}

export interface Evaluation {
  readonly health: DisplayHealth;
  readonly healthWhy: string;
  /** Null if Watch has stored none. */
  readonly duty: HealthSummary | null;
  readonly nodes: readonly NodeView[];
  readonly waits: PendingRequest | null;
  readonly couldMove: CouldMove;
}

const findingAt =
  (level: StatusFinding['level']) =>
  (concern: Concern, text: string, command: string | null): StatusFinding => ({
    level,
    concern,
    text,
    command,
  });
const act = findingAt('act');
const warn = findingAt('look');
const note = findingAt('note');

const isWatermarkAdvice = (next: string): boolean => {
  const [, subcommand, , option] = parseCommand(next);
  return subcommand === 'lower-floor' || (subcommand === 'failover' && option === '--to');
};

/** If the starting watermark keeps the holder from signing: lower it, or fail back. */
const adviseOnWatermark = (
  { validator, lease }: ValidatorSnapshot,
  holder: NodeView | undefined,
  tried: readonly Attempt[],
): string | undefined => {
  const newest = tried.find(({ end }) => isWatermarkAdvice(end?.next ?? ''))?.end?.next;
  if (lease?.phase === 'RELEASED') return newest;
  // An enrolment's term has had no Verify to give that advice.
  const isBlocked = lease?.phase === 'HELD' && isBlockedByWatermark(holder?.current ?? undefined);
  return isBlocked ? (newest ?? `baton lower-floor ${validator}`) : undefined;
};

/** After these, `baton failover` gets further than Watch's retry, or gets there much sooner. */
const endsForOperator: readonly string[] = [
  'AttestationDeclined',
  'AttestationExpired',
  'CircuitBreaker',
  'CoolDown',
  'Denied',
  'Expired',
  'NeedsOperator',
];

/** Advises no failover that would only repeat Watch's next try. */
const chooseCommand = (
  validator: string,
  last: Attempt | undefined,
  outlook: Outlook | null,
): string => {
  const code = last?.end && parseEndCode(last.end);
  if (last?.end && (code === 'DryRun' || code === 'TableReplaced')) return last.end.next;
  const isRetried = last && outlook?.isAutomatic && !endsForOperator.includes(getEndReason(last));
  return isRetried ? `baton explain ${last.execution}` : `baton failover ${validator}`;
};

/**
 * For a validator that is down or has an unfinished term, with no running execution: what was
 * tried, and how to proceed.
 */
const describeStall = (
  snapshot: ValidatorSnapshot,
  { health, couldMove, nodes }: Evaluation,
  outlook: Outlook | null,
): StatusFinding => {
  const { validator, lease } = snapshot;
  const beganMs = getOngoingOutage(snapshot.outage)?.beganMs ?? Infinity;
  const unfinished = lease && lease.phase !== 'HELD' ? lease : undefined;
  const tried = snapshot.attempts.filter(
    (attempt) =>
      !hasYielded(attempt) &&
      ((attempt.end?.atMs ?? attempt.startedMs) >= beganMs ||
        attempt.execution === unfinished?.claim),
  );
  const [last] = tried;
  const holder = nodes.find((node) => node.holder);
  const watermarkAdvice = adviseOnWatermark(snapshot, holder, tried);
  const distress = holder?.current?.distress;
  const happened = [
    distress && `The guard of ${holder.name} reports: ${endWithPeriod(distress)}`,
    last && `Tried ${last.execution}: ${last.end?.what ?? 'It stopped before its end.'}`,
    unfinished && `Term ${unfinished.term} is unfinished (${unfinished.claim}).`,
  ].filter(Boolean);
  const wayOut = adviseUnfenceable(snapshot);
  const next = [
    outlook?.message ?? 'No failover is running.',
    couldMove.answer === 'no' && watermarkAdvice === undefined && couldMove.reason,
    wayOut?.text,
  ].filter(Boolean);
  const command =
    watermarkAdvice ?? wayOut?.command ?? couldMove.next ?? chooseCommand(validator, last, outlook);
  const isOnlyUnsettled =
    outlook?.isAutomatic && health === 'healthy' && lease?.phase === 'RELEASED';
  const level = snapshot.pause || isOnlyUnsettled ? warn : act;
  return {
    ...level(health === 'failing' ? 'down' : 'stuck', [...happened, ...next].join(' '), command),
    parts: { happened: happened.join(' '), next: next.join(' ') },
  };
};

const healthConcerns = {
  suspect: 'missing signatures',
  halted: 'on a halted chain',
  unobservable: 'out of sight',
  unknown: 'in an unknown state',
} as const;

/**
 * The finding that describes the overall state, or null if the validator signs and no failover is
 * running.
 */
const getMainFinding = (
  snapshot: ValidatorSnapshot,
  evaluation: Evaluation,
): StatusFinding | null => {
  const {
    validator,
    readErrors,
    lease,
    running: [running],
  } = snapshot;
  const { waits, health } = evaluation;
  if (waits) {
    return act('waiting for an answer', `${waits.sentence} ${waits.deadline}`, waits.command);
  }
  const lockout = findLockout(snapshot, evaluation);
  if (lockout) return act('kept down', lockout.text, lockout.command);
  if (readErrors.malformed !== null) {
    return act(
      'unreadable',
      `Cannot be read: ${readErrors.malformed}.`,
      `baton doctor ${validator}`,
    );
  }
  if (snapshot.restored) {
    return act(
      'in a restored table',
      'No key is released until an operator adopts the restored table.',
      'baton adopt-table validators.yaml',
    );
  }
  if (running && isDrainMove(running) && health !== 'failing') {
    const text = 'A drain or a return to its preferred node is moving it.';
    return note('failing over', text, `baton explain ${running}`);
  }
  if (running) {
    const wayOut = adviseUnfenceable(snapshot);
    const text = ['A failover is running.', wayOut?.text].filter(Boolean).join(' ');
    return warn('failing over', text, wayOut?.command ?? `baton explain ${running}`);
  }
  const excuse = health === 'failing' && getRecordedExcuse(snapshot.outage, snapshot.atMs)?.text;
  if (excuse) return warn('missing signatures', excuse, null);
  // Its first signature after it has returned to the set settles the term.
  if (health === 'inactive' && lease?.phase === 'RELEASED') return null;
  const isUnfinished = lease && lease.phase !== 'HELD';
  const outlook = getOutlook(snapshot, evaluation);
  if (health === 'failing' || isUnfinished || outlook !== null) {
    return describeStall(snapshot, evaluation, outlook);
  }
  return health === 'healthy' || health === 'inactive'
    ? null
    : warn(healthConcerns[health], evaluation.healthWhy, `baton doctor ${validator}`);
};

/** If no standby at all is ready, `couldMove` gives the reason instead. */
const listStandbyFindings = (
  { validator, config }: ValidatorSnapshot,
  { couldMove }: Evaluation,
  { name, current }: NodeView & { readonly current: NodeReport },
): StatusFinding[] => {
  if (!config || couldMove.answer === 'no') return [];
  const differences = listDifferentSettings(config, current.build);
  const doctor = `baton doctor ${validator}`;
  if (differences.length > 0) {
    const reason = describeDifferentSettings(validator, differences, current.build);
    return [
      warn('short of a standby', `${name} is not ready for a switchover: ${reason}.`, doctor),
    ];
  }
  if (current.distress === null || reportsActiveKeys(current)) return [];
  const text = `${name} is not ready: its guard reports: ${endWithPeriod(current.distress)}`;
  return [warn('short of a standby', text, doctor)];
};

/** Also during a pause, a drain or a quarantine: that is when an operator would stop the node. */
const listActiveStandbys = (
  { config, lease, reports }: ValidatorSnapshot,
  { nodes }: Evaluation,
): StatusFinding[] => {
  if (!config || !lease || isMidMove(lease)) return [];
  const holder = nodes.find((node) => node.holder)?.current ?? undefined;
  return nodes
    .filter((node) => !node.holder)
    .flatMap(
      ({ id, name }) => describeActiveStandby(config, { name, report: reports[id] }, holder) ?? [],
    )
    .map(({ text, command }) => act('in distress', text, command));
};

/** Never advises restarting a node that is being fenced, or that a failover is about to fence. */
const listNodeFindings = (
  snapshot: ValidatorSnapshot,
  evaluation: Evaluation,
  node: NodeView,
): StatusFinding[] => {
  const { validator, lease, config } = snapshot;
  const { name, current } = node;
  const isMoving = snapshot.running.length > 0;
  // Also if it is drained, quarantined or silent: it signs when its validator starts.
  if (lease && !node.holder && getKeyState(snapshot.reports[node.id]) === 'own') {
    const text = `The standby ${name} has its own key, so it can sign beside the holder, and no failover is possible. If it is gone, run baton node remove ${name} --validator ${validator} --gone. Otherwise, on ${name}:`;
    return [act('in distress', text, formatHandOver(validator, undefined))];
  }
  // A drained machine is expected to be down.
  if (node.drain !== null && !node.holder) return [];
  if (node.quarantined && !node.holder) {
    const { text, command } = describeQuarantine(snapshot, node.id);
    return isMoving ? [] : [warn('short of a standby', text, command)];
  }
  const unit = `baton-guard@${validator}.service`;
  if (node.holder && (isMoving || !lease)) return [];
  if (node.holder && (evaluation.health === 'failing' || lease?.phase !== 'HELD')) {
    if (node.guard !== 'silent' || evaluation.couldMove.answer !== 'no') return [];
    const text = `The guard of ${name} is silent, and no other node can take over. Start the machine if it is down. A fence may have masked the guard. On ${name}:`;
    const command = `sudo systemctl unmask ${unit} && sudo systemctl restart ${unit}`;
    return [warn('missing a guard', text, command)];
  }
  if (node.guard === 'silent' || node.guard === 'never reported') {
    const unproven = findUnproven(snapshot, node);
    if (unproven?.lastResort) {
      const { text, command } = unproven.lastResort;
      return [warn('missing a guard', `${unproven.text} ${text}`, command)];
    }
    const waitMs = getTakeoverWait(snapshot.reports[node.id])?.remainingMs;
    const text = waitMs
      ? `The guard of ${name} has restarted, and waits ${formatDuration(waitMs)} more for the previous one. Another restart begins that wait again. Only if it stays silent, on ${name}:`
      : `The guard of ${name} is silent. Start the machine if it is down, and otherwise run on ${name}:`;
    return [warn('missing a guard', text, `sudo systemctl restart ${unit}`)];
  }
  if (!current) return [];
  if (lease && !node.holder) return listStandbyFindings(snapshot, evaluation, { ...node, current });
  if (node.holder && getKeyState(current) === 'own') {
    const text = `The holder ${name} has its own key again, so no failover is possible. Correct whatever put it there. Then repeat the hand-over, which restarts the validator. On ${name}:`;
    return [act('in distress', text, formatHandOver(validator, undefined))];
  }
  if (current.distress !== null && !reportsDistress(current, 'PlannedRestart')) {
    return [
      act(
        'in distress',
        `The guard of ${name} reports: ${endWithPeriod(current.distress)} On ${name}:`,
        `sudo journalctl -u ${unit} -n 50`,
      ),
    ];
  }
  // The other members hide this one's failure from the chain.
  if (config?.custody === 'gate' && current.signing && !current.synced) {
    const text = `The node of the member ${name} does not respond or is behind the chain, so it misses duties. On ${name}:`;
    return [act('in distress', text, `sudo journalctl -u ${unit} -n 50`)];
  }
  const differences = config && lease ? listDifferentSettings(config, current.build) : [];
  if (differences.some((setting) => isNamedByTerm(current.build, setting))) {
    const text = `${name} still has the keys from before the last change, and gets the new ones with its next term. To cancel that change, run baton undo ${current.validator}. To finish it:`;
    return [warn('using its old keys', text, 'baton apply validators.yaml')];
  }
  const isArmed = current.armed && current.armedTerm === lease?.releasedTerm;
  if (!lease || isArmed || config?.policy.onControlPlaneLoss === 'hold') return [];
  return [
    warn(
      'unarmed',
      `The guard of ${name} is not armed, and only a new term arms a guard. Carry the policy to the guards:`,
      `baton node add --all --validator ${validator}`,
    ),
  ];
};

const showWithdrawalMs = 3_600_000;

/** Tells an approver who arrives late why nothing waits for them. */
const listWithdrawal = ({ attempts: [last], atMs }: ValidatorSnapshot): StatusFinding[] =>
  last?.end?.name === 'Withdrawn' && atMs - last.end.atMs < showWithdrawalMs
    ? [note('recovered', `At ${formatUtc(last.end.atMs)}: ${last.end.what}`, null)]
    : [];

export const describePause = (validator: string, pause: Pause): StatusFinding => {
  const until = pause.untilMs === undefined ? 'resume' : formatUtc(pause.untilMs);
  return note(
    'paused',
    `Paused until ${until} by ${getPrincipalName(pause.by)}: ${pause.reason}`,
    `baton resume ${validator}`,
  );
};

export const sortFindings = (findings: readonly StatusFinding[]): StatusFinding[] =>
  findings.toSorted((a, b) => levels.indexOf(a.level) - levels.indexOf(b.level));

export const listFindings = (
  snapshot: ValidatorSnapshot,
  evaluation: Evaluation,
): StatusFinding[] => {
  const { validator, config, pause, lease, frozen } = snapshot;
  const { nodes, couldMove } = evaluation;
  const main = getMainFinding(snapshot, evaluation);
  const all = [...(main ? [main] : []), ...listActiveStandbys(snapshot, evaluation)];

  const open = nodes.filter(({ current }) => current?.signing).map(({ name }) => name);
  if (lease && open.length > 1) {
    all.push(
      warn(
        'reporting two open gates',
        `${open.join(' and ')} both report an open gate.`,
        `baton doctor ${validator}`,
      ),
    );
  }
  if (pause) {
    all.push(describePause(validator, pause));
  } else if (!snapshot.readErrors.unreachable && !snapshot.restored) {
    const others = nodes.filter(({ holder }) => !holder || main?.concern !== 'kept down');
    all.push(...others.flatMap((node) => listNodeFindings(snapshot, evaluation, node)));
  }
  // Only Assess checks which table each guard uses.
  const lastEnd = snapshot.attempts[0]?.end;
  const isDown = main?.concern === 'kept down' || main?.concern === 'down';
  if (isDown && lastEnd?.code === 'TableReplaced' && main.command !== lastEnd.next) {
    all.push(warn('in a restored table', lastEnd.what, lastEnd.next));
  }
  if (frozen && !all.some(({ command }) => command === 'baton breaker')) {
    all.push(warn('barred from failing over', frozen.sentence, 'baton breaker'));
  }
  const isInactive = evaluation.health === 'inactive';
  if (all.length === 0 && !isInactive && couldMove.answer === 'no' && lease && nodes.length > 1) {
    const isIntended =
      nodes.every(({ holder, drain }) => holder || drain !== null) ||
      (config && lacksOnlyActiveKeys(toValidatorState(snapshot, config)));
    all.push((isIntended ? note : warn)('short of a standby', couldMove.reason, couldMove.next));
  }
  if (!main) all.push(...listWithdrawal(snapshot));
  return sortFindings(all);
};
