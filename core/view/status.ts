import { chainLabel } from '../config/config.ts';
import { isPending } from '../approvals/answer.ts';
import type { Phase } from '../safety/lease.ts';
import { ongoing } from '../watch/outage.ts';
import type { Observation, VerdictState } from '../watch/verdict.ts';
import { couldMove } from './could-move.ts';
import { nodeViews } from './nodes.ts';
import { questionOf } from './question.ts';
import { type Judged, type Level, type Remark, remarksOf } from './remarks.ts';
import type { ValidatorSnapshot } from './snapshot.ts';
import { healthSentence, outageSentence, signerOf, whoMaySign } from './standing.ts';

/** The one view of a validator. Pure; what is not known is called unknown, never well. */
export interface ValidatorStatus extends Judged {
  readonly validator: string;
  readonly chain: string;
  /** Whether it signs, and who may. */
  readonly headline: string;
  readonly signer: string;
  /** Since when no signature has landed, and how much was missed. */
  readonly outage: string | null;
  /** What the watch saw in this outage, oldest first. */
  readonly checks: readonly Observation[];
  readonly term: number | null;
  readonly phase: Phase | null;
  /** The execution that runs; else the last one that is known. */
  readonly execution: string | null;
  readonly paused: boolean;
  /** The last failover that was settled. */
  readonly last: { readonly execution: string; readonly atMs: number } | null;
  /** The worst first. */
  readonly remarks: readonly Remark[];
  readonly level: Level;
}

const told: Readonly<Record<VerdictState, string>> = {
  healthy: 'Its signatures land on the chain.',
  suspect: 'Some of the last checks saw no signature.',
  failing: 'Its signatures do not land on the chain.',
  halted: 'The chain has halted.',
  unobservable: 'Too few vantages can tell.',
};

const healthOf = ({
  verdict,
  trouble,
  watchAlive,
  outage,
}: ValidatorSnapshot): Pick<Judged, 'health' | 'healthWhy'> => {
  const unknown = (healthWhy: string) => ({ health: 'unknown' as const, healthWhy });
  if (trouble.unseen) return unknown('DynamoDB or Step Functions did not answer.');
  if (watchAlive === null) return unknown('There is no record of the last watch round.');
  if (!watchAlive) return unknown('The watch is not running.');
  if (verdict === null || trouble.broken !== null) {
    return unknown('One of its items cannot be read.');
  }
  // The outage is steadier than one round's verdict.
  const isUnsure = verdict === 'unobservable' || verdict === 'suspect';
  const health = isUnsure && outage?.state === 'failing' ? 'failing' : verdict;
  return { health, healthWhy: told[health] };
};

export const statusOf = (seen: ValidatorSnapshot): ValidatorStatus => {
  const { validator, config, lease, open, running, atMs } = seen;
  const { health, healthWhy } = healthOf(seen);
  const nodes = nodeViews(seen);
  const isAsked = open && isPending(open, atMs) && running.includes(open.execution);
  const waits = isAsked ? questionOf(seen, open, atMs) : null;
  const judged = { health, healthWhy, nodes, waits, couldMove: couldMove(seen, health, nodes) };
  const remarks = remarksOf(seen, judged);
  const [last = null] = seen.history.toSorted((a, b) => b.atMs - a.atMs);
  const isUnwell = health !== 'healthy' && health !== 'unknown';
  return {
    ...judged,
    validator,
    chain: config ? chainLabel(config.chain) : 'not known',
    headline: `${healthSentence(seen, health)} ${whoMaySign(seen)}`,
    signer: signerOf(seen),
    outage: isUnwell ? outageSentence(seen, atMs) : null,
    checks: isUnwell ? (ongoing(seen.outage)?.checks ?? []) : [],
    term: lease?.term ?? null,
    phase: lease?.phase ?? null,
    execution: running[0] ?? seen.attempts[0]?.execution ?? last?.execution ?? null,
    paused: seen.pause !== undefined,
    last,
    remarks,
    level: remarks[0]?.level ?? 'calm',
  };
};
