import { chainLabel, type ValidatorConfig } from '../config/config.ts';
import { judge } from '../fleet/survey.ts';
import { commandsFor } from '../people/answer.ts';
import { personOf } from '../safety/approval.ts';
import type { Phase } from '../safety/lease.ts';
import { epochMs } from '../safety/time.ts';
import type { VerdictState } from '../watch/verdict.ts';
import { couldMove, type CouldMove } from './could-move.ts';
import { levels, type ShownHealth, type Level, type Remark } from './remarks.ts';
import { nameOf, silentOf, withNames, type ValidatorSnapshot } from './snapshot.ts';

/**
 * From what was read to what a page says. Pure; what is not known is called unknown, never well.
 */

const healthOf = (
  { verdict, trouble }: ValidatorSnapshot,
  watchAlive: boolean | null,
): { health: ShownHealth; why: string } => {
  const unknown = (why: string) => ({ health: 'unknown' as const, why });
  if (trouble.unseen) return unknown('The table or the workflow service gave no answer.');
  if (watchAlive === null) return unknown('The watch was not looked at long enough.');
  if (!watchAlive) return unknown('The watch takes no round: what it last said is old.');
  if (verdict === null) return unknown('What the watch last said cannot be read.');
  const told: Readonly<Record<VerdictState, string>> = {
    healthy: 'Its signatures land on the chain.',
    suspect: 'Some of the last probes saw no signature.',
    failing: 'Its signatures do not land on the chain.',
    halted: 'The whole chain stands still.',
    unobservable: 'Too few vantages can tell.',
  };
  return { health: verdict, why: told[verdict] };
};

/** Custody gate: which members their guards say sign. */
const membersOf = (seen: ValidatorSnapshot, { nodes }: ValidatorConfig): string => {
  const silent = silentOf(seen);
  const signing = nodes
    .filter(({ id }) => seen.looks[1][id]?.signing === true && !silent.includes(id))
    .map(({ name }) => name);
  return signing.length === 0
    ? 'no member, as far as is known'
    : `${signing.join(', ')}: each signature by the arbiter`;
};

const whyUnknown = (trouble: ValidatorSnapshot['trouble']): string => {
  if (trouble.unseen) return 'not read';
  return trouble.broken === null ? 'nobody: not enrolled' : 'cannot be read';
};

const signsOf = (
  seen: ValidatorSnapshot,
  health: ShownHealth,
): { holder: string | null; signs: string } => {
  const { lease, looks, trouble, config } = seen;
  if (config?.custody === 'gate') return { holder: null, signs: membersOf(seen, config) };
  if (!lease) return { holder: null, signs: whyUnknown(trouble) };
  const holder = nameOf(seen, lease.holder);
  if (lease.phase === 'FENCED') return { holder: null, signs: `nobody: ${holder} is fenced` };
  if (lease.phase === 'FENCING') {
    return { holder: null, signs: `nobody new: ${holder} is being fenced` };
  }
  if (silentOf(seen).includes(lease.holder)) {
    return { holder, signs: seen.watched ? 'may sign; guard silent' : 'may sign' };
  }
  if (looks[1][lease.holder]?.signing !== true) return { holder, signs: 'may sign, gate closed' };
  // An open gate is the guard's word; that it signs is the chain's.
  return { holder, signs: health === 'healthy' ? 'signs, gate open' : 'may sign, gate open' };
};

const waitsOf = (seen: ValidatorSnapshot, atMs: number): ValidatorStatus['waits'] => {
  const { open } = seen;
  if (open?.state !== 'pending' || atMs >= open.expiresAtMs) return null;
  return {
    purpose: open.purpose,
    sentence: withNames(seen, open.sentence),
    command: commandsFor(open).yes,
  };
};

const remarksOfGuards = (seen: ValidatorSnapshot, atMs: number): Remark[] => {
  const { validator, config, lease, looks, watched } = seen;
  if (!config || !lease || !watched) return [];
  const judged = judge({ ...seen, config, lease }, { paused: false, nowMs: epochMs(atMs) });
  const open = config.nodes
    .filter(({ id }) => looks[1][id]?.signing === true && !judged.guardsSilent.includes(id))
    .map(({ name }) => name);
  const restart = `sudo systemctl restart baton-guard@${validator}.service`;
  const ended = lease.phase !== 'HELD' && !seen.claimRunning;
  return [
    ...(judged.needsPerson === null
      ? []
      : [
          {
            level: 'act' as const,
            text: withNames(seen, `Needs a person: ${judged.needsPerson.replace(/\.$/, '')}.`),
            command: `baton ${ended ? 'failover' : 'status'} ${validator}`,
          },
        ]),
    ...(open.length > 1
      ? [
          {
            level: 'look' as const,
            text: `${open.join(' and ')} report an open gate: so it looks for a moment in a hand-over.`,
            command: `baton status ${validator}`,
          },
        ]
      : []),
    ...(judged.guardsSilent.length > 0
      ? [
          {
            level: 'look' as const,
            text: `Guard silent on ${judged.guardsSilent.map((id) => nameOf(seen, id)).join(', ')}.`,
            command: restart,
          },
        ]
      : []),
    ...(judged.guardUnarmed
      ? [
          {
            level: 'look' as const,
            text: `The guard of ${nameOf(seen, lease.holder)} is not armed for its term.`,
            command: restart,
          },
        ]
      : []),
  ];
};

const healthRemarks = (
  { validator }: ValidatorSnapshot,
  health: ShownHealth,
  why: string,
): Remark[] => {
  if (health === 'healthy') return [];
  return [
    {
      level: health === 'failing' ? 'act' : 'look',
      text: `${health}: ${why}`,
      command: health === 'failing' ? `baton explain policy ${validator}` : null,
    },
  ];
};

const untilOf = (untilMs: number | undefined, atMs: number): string =>
  untilMs === undefined
    ? 'until resume'
    : `for ${Math.max(1, Math.round((untilMs - atMs) / 60_000))} min more`;

const remarksOf = (
  seen: ValidatorSnapshot,
  of: {
    health: ShownHealth;
    why: string;
    waits: ValidatorStatus['waits'];
    could: ReturnType<typeof couldMove>;
    atMs: number;
  },
): Remark[] => {
  const { validator, lease, pause, trouble } = seen;
  const { waits, could } = of;
  const moving = lease && lease.phase !== 'HELD' && seen.claimRunning;
  return [
    ...(waits
      ? [
          {
            level: 'act' as const,
            text: `${waits.purpose === 'approval' ? 'Approval' : 'Attestation'} waits: ${waits.sentence}`,
            command: waits.command,
          },
        ]
      : []),
    ...(trouble.broken === null
      ? []
      : [
          {
            level: 'act' as const,
            text: `Cannot be read: ${trouble.broken}.`,
            command: `baton status ${validator}`,
          },
        ]),
    ...remarksOfGuards(seen, of.atMs),
    ...healthRemarks(seen, of.health, of.why),
    ...(moving
      ? [
          {
            level: 'look' as const,
            text: `A failover runs: term ${lease.term} is ${lease.phase}.`,
            command: `baton explain ${lease.claim}`,
          },
        ]
      : []),
    // A pause and a running failover are told as what they are.
    ...(could.answer === 'no' &&
    trouble.broken === null &&
    !pause &&
    !moving &&
    seen.config?.custody !== 'gate'
      ? [
          {
            level: 'look' as const,
            text: `Could not fail over: ${could.reason}`,
            command: could.next,
          },
        ]
      : []),
    ...(pause
      ? [
          {
            level: 'note' as const,
            text: `Paused by ${personOf(pause.by)} ${untilOf(pause.untilMs, of.atMs)}: ${pause.reason}`,
            command: `baton resume ${validator}`,
          },
        ]
      : []),
  ].sort((a, b) => levels.indexOf(a.level) - levels.indexOf(b.level));
};

export const statusOf = (
  seen: ValidatorSnapshot,
  of: { readonly watchAlive: boolean | null; readonly atMs: number },
): ValidatorStatus => {
  const { validator, config, lease, history } = seen;
  const { atMs } = of;
  const { health, why } = healthOf(seen, of.watchAlive);
  const waits = waitsOf(seen, atMs);
  const could = couldMove(seen, health, atMs);
  const remarks = remarksOf(seen, { health, why, waits, could, atMs });
  const [last = null] = history.toSorted((a, b) => b.atMs - a.atMs);
  const level: Level = remarks[0]?.level ?? 'calm';
  const asking = waits && seen.open ? seen.open.execution : null;
  return {
    validator,
    chain: config ? chainLabel(config.chain) : 'not known',
    ...signsOf(seen, health),
    term: lease?.term ?? null,
    phase: lease?.phase ?? null,
    moving: lease && lease.phase !== 'HELD' ? lease.claim : asking,
    health,
    healthWhy: why,
    paused: seen.pause !== undefined,
    couldMove: { answer: could.answer, reason: could.reason },
    waits,
    last: last && { execution: last.execution, atMs: last.atMs },
    remarks,
    level,
  };
};

export interface ValidatorStatus {
  readonly validator: string;
  readonly chain: string;
  /** Name of the node that may sign, or null when nobody may. */
  readonly holder: string | null;
  /** Who signs, in a few words. */
  readonly signs: string;
  readonly term: number | null;
  readonly phase: Phase | null;
  /** The execution that drives the term now, or waits for people before it takes one; or null. */
  readonly moving: string | null;
  readonly health: ShownHealth;
  readonly healthWhy: string;
  readonly paused: boolean;
  readonly couldMove: CouldMove;
  /** What waits for people, or null. */
  readonly waits: {
    readonly purpose: 'approval' | 'attestation';
    readonly sentence: string;
    readonly command: string;
  } | null;
  readonly last: { readonly execution: string; readonly atMs: number } | null;
  /** The worst first. */
  readonly remarks: readonly Remark[];
  readonly level: Level;
}
