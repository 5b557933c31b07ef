import { nodeName } from '../config/config.ts';
import type { NodeId } from '../safety/ids.ts';
import type { Lease } from '../safety/lease.ts';
import { dutyOf } from '../safety/watermark.ts';
import type { AssessInput } from './assess-input.ts';
import {
  adviseFailBack,
  loweringOf,
  type FailBackAdvice,
  type LoweredFloor,
} from './lower-floor.ts';
import { bounded, judge, refuse, type JudgedPrecondition, type Refusal } from './precondition.ts';
import { firstWhy, judgeStandby } from './standby.ts';

/** Who signs in the next term: the best standby, or the holder from a lower floor. */

export interface Choice {
  readonly judged: readonly JudgedPrecondition[];
  /** Who would take over; null when nobody can. */
  readonly candidate: NodeId | null;
  /** The floor that falls, where nothing moves. */
  readonly lower?: LoweredFloor;
}

const nobody = (name: string, seen: string, required: string, refusal: Refusal): Choice => ({
  judged: [judge(name, seen, required, refusal)],
  candidate: null,
});

/** Who takes over, and the preconditions of each who could. */
export const chooseCandidate = (of: AssessInput, lease: Lease): Choice => {
  const { config, request } = of;
  const { to, onward } = request;
  const status = `baton status ${config.id}`;
  // An upgrade across several releases goes through a switchover, which a person asks for.
  const isUpgrade = request.kind === 'switchover' && request.cause.kind === 'operator';
  const build = isUpgrade || onward ? undefined : of.reports[lease.holder]?.build;
  // It signs nothing in this term any more: only a new one brings it back, and nobody else gets the
  // key by that.
  const anew = (of.reports[lease.holder]?.relinquished?.term ?? 0) >= lease.term;
  if (to === lease.holder && !anew) {
    return nobody(
      'candidate',
      to,
      'not the recorded active',
      refuse(
        'CandidateIsHolder',
        `${nodeName(config, to)} is the recorded active already.`,
        status,
      ),
    );
  }
  const standbyIds = config.nodes.map(({ id }) => id).filter((id) => id !== lease.holder);
  const alone = standbyIds.length === 0 && anew ? [lease.holder] : standbyIds;
  const untried = alone.filter((id) => !onward?.tried.includes(id));
  if (onward && untried.length === 0) {
    return nobody(
      'candidate',
      'all were tried',
      'one that was not tried',
      refuse('NoCandidate', 'Every node has had the key once.', status),
    );
  }
  const wanted =
    to === undefined ? untried : config.nodes.map(({ id }) => id).filter((id) => id === to);
  if (wanted.length === 0 && to !== undefined) {
    return nobody(
      'candidate',
      to,
      'a node of the validator',
      refuse('NoCandidate', `${to} is not a node of ${config.id}.`, status),
    );
  }
  if (wanted.length === 0) {
    const none = refuse(
      'NoCandidate',
      `${config.id} has no standby.`,
      'Add a node to validators.yaml and apply it.',
    );
    return nobody('candidate', 'no standby', 'a standby', none);
  }
  const standbys = wanted.map((node) => {
    const preconditions = judgeStandby({
      config,
      node,
      report: of.reports[node],
      head: of.head,
      build,
      silent: of.silent.includes(node),
      quarantined: of.quarantined.includes(node),
      anew: node === lease.holder,
    });
    return {
      node,
      preconditions,
      reason: firstWhy(preconditions),
      rank: node === onward?.first ? -Infinity : (of.reports[node]?.height ?? 0),
    };
  });
  const [best] = standbys.filter(({ reason }) => reason === null).sort((a, b) => b.rank - a.rank);
  const reasons = standbys
    .map(({ node, reason }) => `${nodeName(config, node)}: ${reason}`)
    .join('; ');
  const unready =
    to === undefined
      ? `No standby is ready: ${reasons}.`
      : `${nodeName(config, to)} is not ready: ${standbys.map(({ reason }) => reason).join()}.`;
  const shown = standbys.flatMap(({ node, preconditions }) =>
    preconditions.map(({ gate, seen, required, why }): JudgedPrecondition => {
      const verdict = why === null ? 'open' : 'closed';
      return {
        precondition: { gate, node, seen: bounded(seen), required, verdict },
        refusal: null,
      };
    }),
  );
  const chosen = judge(
    'candidate',
    best?.node ?? 'none is ready',
    'one that is ready',
    best ? null : refuse('CandidateNotReady', unready, status),
  );
  return { judged: [...shown, chosen], candidate: best?.node ?? null };
};

/**
 * The holder itself goes on, from a lower floor: asked for by a person, and only where that floor
 * is what keeps it silent.
 */
export const judgeLowering = (of: AssessInput, lease: Lease): Choice => {
  const { config, awaited = null, head, waitsFor = null, request } = of;
  const status = `baton status ${config.id}`;
  const required = 'below the duty that the chain waits for';
  const input = { lease, awaited, head, reports: of.reports, earlierVotes: of.earlierVotes };
  const found = loweringOf(input);
  const stays = (why: string, advice: FailBackAdvice | null = null): Choice => {
    const message = `The floor of ${config.id} stays: ${why}.${advice ? ` ${advice.message}` : ''}`;
    return nobody('floor', why, required, refuse('FloorStays', message, advice?.command ?? status));
  };
  if (request.cause.kind !== 'operator') return stays('only a person may ask for this');
  // What is known of the vote before is told by the release alone.
  if (lease.phase !== 'HELD' && lease.phase !== 'RELEASED') {
    return stays(`term ${lease.term} is ${lease.phase}; fail over first`);
  }
  if (waitsFor !== 'validator') {
    return stays('the vantages do not show a halted chain that waits for this validator');
  }
  if ('why' in found) return stays(found.why, adviseFailBack(config, input));
  return {
    judged: [judge('floor', dutyOf(found.lower.from), required, null)],
    candidate: lease.holder,
    lower: found.lower,
  };
};
