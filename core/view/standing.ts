import type { ValidatorConfig } from '../config/config.ts';
import type { Lease } from '../safety/lease.ts';
import { utcOf } from '../safety/time.ts';
import { ongoing, type Outage } from '../watch/outage.ts';
import type { VerdictState } from '../watch/verdict.ts';
import { nameOf, spanOf } from './words.ts';

/**
 * Whether a validator signs, and who may. Every place that tells people either takes its sentence
 * from here; test/repo/conventions holds that.
 */

export interface SignerFacts {
  readonly config: ValidatorConfig | undefined;
  readonly lease: Pick<Lease, 'holder' | 'phase' | 'term'> | undefined;
  /** False when the execution that took the term has ended. */
  readonly claimRunning?: boolean;
  /** The table is a restored copy that people have not adopted. */
  readonly restored?: boolean;
  readonly trouble?: { readonly broken: string | null; readonly unseen: boolean };
}

/** The workflow says this too, when Conclude gives no answer. */
export const signerUnknown = 'not known, because Baton could not read the lease';
export const signerLabel = 'Who may sign now';

/** The answer to `signerLabel`, from the lease as it is. */
export const signerOf = (facts: SignerFacts): string => {
  const { config, lease, trouble, claimRunning = true } = facts;
  if (config?.custody === 'gate') return 'every member; the arbiter decides each signature';
  if (!lease) {
    return trouble?.unseen || trouble?.broken ? signerUnknown : 'nobody; it is not enrolled';
  }
  const holder = nameOf(facts, lease.holder);
  if (facts.restored) return `not known; the table is a restored copy, which names ${holder}`;
  switch (lease.phase) {
    case 'HELD':
    case 'RELEASED':
      return `${holder}, in term ${lease.term}`;
    case 'FENCING':
      return claimRunning
        ? `nobody yet; Baton is making sure that ${holder} has stopped`
        : `nobody; fencing ${holder} ended without proof`;
    case 'FENCED':
      return `nobody; ${holder} is fenced, and no other node has the key`;
  }
};

export const whoMaySign = (facts: SignerFacts): string => `${signerLabel}: ${signerOf(facts)}.`;

/** `unknown` is a word of its own: nobody looked, or nobody could tell. */
export type ShownHealth = VerdictState | 'unknown';

const healthWords: Readonly<Record<ShownHealth, string>> = {
  healthy: 'signs',
  suspect: 'has missed signatures',
  failing: 'is down',
  halted: 'is on a halted chain',
  unobservable: 'cannot be seen from enough vantages',
  unknown: 'is in an unknown state',
};

/** How far the chain has gone on since the last signature; null where nobody can tell. */
export const missedIn = (noted: Outage | undefined): number | null => {
  const { from = null, head = null, backMs = null } = ongoing(noted) ?? {};
  return from === null || head === null || backMs !== null ? null : Math.max(0, head - from);
};

/** Since when no signature has landed; null while they do. */
export const downSince = (noted: Outage | undefined): number | null => {
  const outage = ongoing(noted);
  return outage?.backMs === null ? outage.sinceMs : null;
};

export interface HealthFacts extends SignerFacts {
  readonly validator: string;
  readonly outage: Outage | undefined;
}

/** Such as `hub-1 is down.` */
export const healthSentence = (
  { validator, lease, outage }: HealthFacts,
  health: ShownHealth,
): string => {
  const isFenced = lease?.phase === 'FENCING' || lease?.phase === 'FENCED';
  if (health === 'healthy' && isFenced) return `${validator} is moving to another node.`;
  if (health === 'suspect' && ongoing(outage)?.backMs) return `${validator} signs again.`;
  return `${validator} ${healthWords[health]}.`;
};

/** Since when, and how much was missed; null while signatures land. */
export const outageSentence = ({ config, outage }: HealthFacts, nowMs: number): string | null => {
  const sinceMs = downSince(outage);
  if (sinceMs === null) return null;
  const since = `No signature since ${utcOf(sinceMs)}, for ${spanOf(nowMs - sinceMs)}.`;
  const missed = missedIn(outage);
  if (!missed) return since;
  // Only there is each block one duty.
  return config?.chain.kind === 'cometbft'
    ? `${since} Blocks missed after height ${outage?.from}: ${missed}.`
    : `${since} The chain has advanced by ${missed}, from ${outage?.from} to ${outage?.head}.`;
};

/** What stands above a question. It says nothing of health while the watch has noted no outage. */
export const standingOf = (facts: HealthFacts, nowMs: number): string => {
  const outage = ongoing(facts.outage);
  const health = outage ? [healthSentence(facts, outage.state), outageSentence(facts, nowMs)] : [];
  return [...health, whoMaySign(facts)].filter((one) => one !== null).join(' ');
};

export const deadlineOf = (expiresAtMs: number, nowMs: number): string =>
  `Answer by ${utcOf(expiresAtMs)}, ${spanOf(expiresAtMs - nowMs)} from now.`;

export interface Ending {
  readonly what: string;
  readonly who: string | null;
  readonly next: string | null;
}

/**
 * The three parts of the sentence with which an execution ended, also one of an earlier release.
 */
export const endingIn = (text: string): Ending => {
  const [, what = text, who = null, next = null] =
    /^(.*) Who may sign now: (.*)\. Next: (.*) \(execution [\w.-]+\)$/s.exec(text) ?? [];
  return { what, who, next };
};

export const endingLines = ({ what, who, next }: Ending): string[] => [
  what,
  ...(who === null ? [] : [`${signerLabel}: ${who}.`, `  next: ${next}`]),
];
