import { askingOf, gaveWay } from '../failover/asking.ts';
import { personOf } from '../safety/approval.ts';
import { utcOf } from '../safety/time.ts';
import { ongoing } from '../watch/outage.ts';
import type { CouldMove } from './could-move.ts';
import type { NodeView } from './nodes.ts';
import type { OpenQuestion } from './question.ts';
import type { ValidatorSnapshot } from './snapshot.ts';
import type { ShownHealth } from './standing.ts';
import { asSentence } from './words.ts';

/** What is wrong with a validator, the worst first, each with what to do about it. */

/** `act`: a person must do something. `look`: something is wrong. `note`: it is so by intention. */
export const levels = ['act', 'look', 'note', 'calm'] as const;
export type Level = (typeof levels)[number];

/** What validators can have in common, with the runbook for it. */
export const runbookOf = {
  'waiting for an answer': 'ApprovalWaiting',
  down: 'ValidatorFailing',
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
  unarmed: 'GuardUnarmed',
  'short of a standby': 'StandbyNotReady',
  paused: 'FleetPaused',
} as const;
export type Concern = keyof typeof runbookOf;

export interface Remark {
  readonly level: Exclude<Level, 'calm'>;
  readonly concern: Concern;
  readonly text: string;
  /** What to type, or null when there is nothing to type. */
  readonly command: string | null;
}

export interface Judged {
  readonly health: ShownHealth;
  readonly healthWhy: string;
  readonly nodes: readonly NodeView[];
  readonly waits: OpenQuestion | null;
  readonly couldMove: CouldMove;
}

const remark =
  (level: Remark['level']) =>
  (concern: Concern, text: string, command: string | null): Remark => ({
    level,
    concern,
    text,
    command,
  });
const act = remark('act');
const look = remark('look');
const note = remark('note');

/** When the watch repeats a question that nobody answered; null when it will not. */
export const asksAgainMs = (seen: ValidatorSnapshot): number | null => {
  const outage = ongoing(seen.outage);
  const isDown = outage?.state === 'failing' || outage?.state === 'halted';
  const isHeld =
    seen.pause || seen.frozen || seen.config?.policy.mode === 'watch' || !seen.watchAlive;
  if (!isDown || isHeld) return null;
  const asking = askingOf(seen.attempts, { beganMs: outage.beganMs, nowMs: seen.atMs });
  return asking.state === 'again' ? asking.atMs : null;
};

/** What Baton does about a validator for which no execution runs. */
export const outlookOf = (seen: ValidatorSnapshot): string => {
  const atMs = asksAgainMs(seen);
  return atMs === null ? 'No failover is running.' : `Baton asks again from ${utcOf(atMs)}.`;
};

/** It is down, or its term is unfinished, and no execution runs: what was tried, and the way on. */
const stalled = (seen: ValidatorSnapshot, { health, couldMove }: Judged): Remark => {
  const { validator, lease } = seen;
  const beganMs = ongoing(seen.outage)?.beganMs ?? Infinity;
  const unfinished = lease && lease.phase !== 'HELD' ? lease : undefined;
  const tried = seen.attempts.filter(
    (one) =>
      !gaveWay(one) &&
      ((one.end?.atMs ?? one.startedMs) >= beganMs || one.execution === unfinished?.claim),
  );
  const [last] = tried;
  // Where the floor keeps the holder silent, the newest advice counts: lower it, or fail back.
  const floorAdvice =
    unfinished?.phase === 'RELEASED'
      ? tried.find(({ end }) => /^baton (lower-floor|failover \S+ --to) /.test(end?.next ?? ''))
          ?.end?.next
      : undefined;
  const parts = [
    last && `Tried ${last.execution}: ${last.end?.what ?? 'It stopped before its end.'}`,
    unfinished && `Term ${unfinished.term} is unfinished (${unfinished.claim}).`,
    outlookOf(seen),
    couldMove.answer === 'no' && floorAdvice === undefined && couldMove.reason,
  ];
  const move = last?.end?.what.startsWith('DryRun:')
    ? last.end.next
    : `baton failover ${validator}`;
  const command = floorAdvice ?? couldMove.next ?? move;
  const level = seen.pause ? look : act;
  return level(health === 'failing' ? 'down' : 'stuck', parts.filter(Boolean).join(' '), command);
};

const healthConcerns = {
  suspect: 'missing signatures',
  halted: 'on a halted chain',
  unobservable: 'out of sight',
  unknown: 'in an unknown state',
} as const;

/** The one remark that says how things stand; null when it signs and nothing moves. */
const mainRemark = (seen: ValidatorSnapshot, judged: Judged): Remark | null => {
  const {
    validator,
    trouble,
    lease,
    running: [running],
  } = seen;
  const { waits, health } = judged;
  if (waits) {
    return act('waiting for an answer', `${waits.sentence} ${waits.deadline}`, waits.command);
  }
  if (trouble.broken !== null) {
    return act('unreadable', `Cannot be read: ${trouble.broken}.`, `baton doctor ${validator}`);
  }
  if (seen.restored) {
    return act(
      'in a restored table',
      'No key is released until people adopt the restored table.',
      'baton adopt-table validators.yaml',
    );
  }
  if (running) return look('failing over', 'A failover is running.', `baton explain ${running}`);
  const isUnfinished = lease && lease.phase !== 'HELD';
  if (health === 'failing' || isUnfinished || asksAgainMs(seen) !== null) {
    return stalled(seen, judged);
  }
  return health === 'healthy'
    ? null
    : look(healthConcerns[health], judged.healthWhy, `baton doctor ${validator}`);
};

/** Nobody is told to wake a node that is being fenced, or that a failover is about to fence. */
const nodeRemarks = (seen: ValidatorSnapshot, judged: Judged, node: NodeView): Remark[] => {
  const { validator, lease, config } = seen;
  const { name, current } = node;
  const isMoving = seen.running.length > 0;
  if (node.quarantined && !node.holder) {
    const text = `${name} is in quarantine: it was fenced, and nobody has brought it back. When it is healthy:`;
    return isMoving ? [] : [look('short of a standby', text, `baton readmit ${validator} ${name}`)];
  }
  if (node.holder && (isMoving || lease?.phase !== 'HELD' || judged.health === 'failing')) {
    return [];
  }

  const unit = `baton-guard@${validator}.service`;
  if (node.guard === 'silent' || node.guard === 'never reported') {
    return [
      look(
        'missing a guard',
        `The guard of ${name} is silent. On ${name}:`,
        `sudo systemctl restart ${unit}`,
      ),
    ];
  }
  if (!current || (lease && !node.holder)) return [];
  if (current.distress !== null) {
    return [
      act(
        'in distress',
        `${name} asks for help: ${asSentence(current.distress)} On ${name}:`,
        `sudo journalctl -u ${unit} -n 50`,
      ),
    ];
  }
  const isArmed = current.armed && current.armedTerm === lease?.releasedTerm;
  if (!lease || isArmed || config?.policy.onControlPlaneLoss === 'hold') return [];
  return [
    look(
      'unarmed',
      `The guard of ${name} is not armed, and only a new term arms a guard. Check onControlPlaneLoss in the standbys' files, then:`,
      `baton switchover ${validator}`,
    ),
  ];
};

export const remarksOf = (seen: ValidatorSnapshot, judged: Judged): Remark[] => {
  const { validator, pause, lease, frozen } = seen;
  const { nodes, couldMove } = judged;
  const main = mainRemark(seen, judged);
  const all = main ? [main] : [];

  const open = nodes.filter(({ current }) => current?.signing).map(({ name }) => name);
  if (lease && open.length > 1) {
    all.push(
      look(
        'reporting two open gates',
        `${open.join(' and ')} both report an open gate.`,
        `baton doctor ${validator}`,
      ),
    );
  }
  if (pause) {
    const until = pause.untilMs === undefined ? 'resume' : utcOf(pause.untilMs);
    all.push(
      note(
        'paused',
        `Paused until ${until} by ${personOf(pause.by)}: ${pause.reason}`,
        `baton resume ${validator}`,
      ),
    );
  } else if (!seen.trouble.unseen && !seen.restored) {
    all.push(...nodes.flatMap((node) => nodeRemarks(seen, judged, node)));
  }
  if (frozen && !all.some(({ command }) => command === 'baton breaker')) {
    all.push(look('barred from failing over', frozen.sentence, 'baton breaker'));
  }
  if (all.length === 0 && couldMove.answer === 'no' && lease && nodes.length > 1) {
    all.push(look('short of a standby', couldMove.reason, couldMove.next));
  }
  return all.sort((a, b) => levels.indexOf(a.level) - levels.indexOf(b.level));
};
