import * as z from 'zod';
import { nodeName, type ValidatorConfig } from '../config/config.ts';
import { workTogether } from '../guard/builds.ts';
import { personOf } from '../safety/approval.ts';
import { nodeId, type NodeId } from '../safety/ids.ts';
import type { Lease } from '../safety/lease.ts';
import type { NodeReport } from '../safety/report.ts';
import { recordLost } from '../safety/sole-writer.ts';
import { oneLine } from '../safety/text.ts';
import { dayMs, utcOf, type EpochMs } from '../safety/time.ts';
import { dutyOf } from '../safety/watermark.ts';
import { isRepeat } from './asking.ts';
import type { AssessInput, RefusalCode } from './assess-input.ts';
import { fenceOnly } from './breaker.ts';
import { isDrill } from './execution-names.ts';
import { loweringOf, type LoweredFloor } from './lower-floor.ts';

/**
 * What Assess holds a request to, one precondition at a time: what was seen, what was required, and
 * whether it let the request through.
 */

export const preconditionVerdicts = ['open', 'closed', 'waived', 'asks'] as const;

const longest = 300;
const words = z.string().overwrite(oneLine).max(longest);
export const precondition = z.strictObject({
  /** Its name. Outputs that programs read call a precondition a gate. */
  gate: z.string().max(40),
  /** Which standby it is about; null when it is about the request. */
  node: nodeId.nullable(),
  seen: words,
  required: words,
  /** `waived`: not asked of this request. `asks`: open, and people are asked. */
  verdict: z.enum(preconditionVerdicts),
});
export type Precondition = z.infer<typeof precondition>;
/** Of 19 standbys with nine preconditions each, and the request itself. */
export const mostPreconditions = 200;

export interface Refusal {
  readonly code: RefusalCode;
  readonly sentence: string;
  readonly next: string;
}
export interface JudgedPrecondition {
  readonly precondition: Precondition;
  readonly refusal: Refusal | null;
}

const bounded = (text: string): string => text.slice(0, longest);
const refuse = (code: RefusalCode, sentence: string, next: string): Refusal => ({
  code,
  sentence,
  next,
});
const judge = (
  name: string,
  seen: string,
  required: string,
  refusal: Refusal | null,
): JudgedPrecondition => ({
  precondition: {
    gate: name,
    node: null,
    seen: bounded(seen),
    required: bounded(required),
    verdict: refusal ? 'closed' : 'open',
  },
  refusal,
});
const waivedFor = (
  reason: string | null,
  { precondition, refusal }: JudgedPrecondition,
): JudgedPrecondition =>
  reason === null
    ? { precondition, refusal }
    : {
        precondition: {
          ...precondition,
          required: `${precondition.required} (waived: ${reason})`,
          verdict: 'waived',
        },
        refusal: null,
      };

/** What was moved within a day. */
const recently = <T extends { readonly atMs: number }>(
  history: readonly T[],
  nowMs: EpochMs,
): readonly T[] => history.filter(({ atMs }) => nowMs - atMs < dayMs);

/**
 * Failovers that the circuit breaker counts. A drill shows that the validator can be moved, not
 * that it flaps: it must not keep a real one away.
 */
export const withinADay = <T extends { readonly execution: string; readonly atMs: number }>(
  history: readonly T[],
  nowMs: EpochMs,
): readonly T[] => recently(history, nowMs).filter(({ execution }) => !isDrill(execution));

interface Candidate {
  readonly config: ValidatorConfig;
  readonly node: NodeId;
  readonly report: NodeReport | undefined;
  readonly head: number | null;
  readonly build: string | undefined;
  /** It was fenced, and nobody has brought it back. */
  readonly quarantined?: boolean;
  /** Its report stood still while it was watched. */
  readonly silent?: boolean;
  /** It is the recorded active, which gets a new term. */
  readonly anew?: boolean;
}

interface StandbyPrecondition {
  readonly gate: string;
  readonly seen: string;
  readonly required: string;
  /** Why it keeps this node from taking over, or null. */
  readonly why: string | null;
}

const judgeStandby = ({
  config,
  report,
  head,
  build,
  silent,
  quarantined = false,
  anew = false,
}: Candidate): StandbyPrecondition[] => {
  if (!report) {
    return [
      {
        gate: 'reported',
        seen: 'no report',
        required: 'a report',
        why: 'its guard has never reported',
      },
    ];
  }
  const { maxLag, minDiskFreeBytes } = config.policy;
  const { synced, height, diskFreeBytes } = report;
  // A new term is what it asks for.
  const distress =
    anew && report.distress?.startsWith(`${recordLost}:`) === true ? null : report.distress;
  // Nobody is behind a head that is not known.
  const behind = height === null ? null : (head ?? height) - height;
  const full = diskFreeBytes !== null && diskFreeBytes < minDiskFreeBytes;
  return [
    { gate: 'reported', seen: `report ${report.sequence}`, required: 'a report', why: null },
    {
      gate: 'quarantine',
      seen: quarantined ? 'fenced, and not brought back' : 'none',
      required: 'none',
      why: quarantined ? 'it was fenced and has not been readmitted (baton readmit)' : null,
    },
    {
      gate: 'distress',
      seen: distress ?? 'none',
      required: 'none',
      why: distress === null ? null : `its guard reports: ${distress}`,
    },
    {
      gate: 'synced',
      seen: String(synced),
      required: 'true',
      why: synced ? null : 'it is not synced',
    },
    {
      gate: 'height',
      seen: String(height),
      required: 'a height',
      why: height === null ? 'it reports no height' : null,
    },
    {
      gate: 'lag',
      seen: `${behind ?? '?'} behind head ${head ?? '?'}`,
      required: `at most ${maxLag}`,
      why:
        (behind ?? 0) > maxLag
          ? `it is ${behind} behind the head, at most ${maxLag} allowed`
          : null,
    },
    {
      gate: 'disk',
      seen: `${diskFreeBytes ?? '?'} bytes free`,
      required: `${minDiskFreeBytes} bytes`,
      why: full ? `${diskFreeBytes} bytes of disk are free, ${minDiskFreeBytes} needed` : null,
    },
    {
      gate: 'build',
      seen: report.build,
      required: build === undefined ? 'any' : `works with ${build}`,
      why:
        build !== undefined && !workTogether([report.build, build])
          ? `its guard is build ${report.build}, the active's is ${build}`
          : null,
    },
    {
      gate: 'alive',
      seen: silent ? 'no new reports' : 'new reports',
      required: 'new reports',
      why: silent ? 'its guard is silent' : null,
    },
  ];
};

/** A silent guard's last report says nothing of its node's present state. */
const firstWhy = (preconditions: readonly StandbyPrecondition[]): string | null => {
  const closed = preconditions.filter(({ why }) => why !== null);
  const first = closed.find(({ gate }) => gate === 'quarantine' || gate === 'alive') ?? closed[0];
  return first?.why ?? null;
};

/** Why this node is not ready to take over, or null. */
export const notReady = (of: Candidate): string | null => firstWhy(judgeStandby(of));

const tellClaim = ({ term, phase, claim }: Lease, running: boolean): string =>
  phase === 'HELD'
    ? `term ${term} is HELD`
    : `term ${term} is ${phase}; ${claim} ${running ? 'runs' : 'has ended'}`;

const judgeWindow = ({ window, nowMs, config }: AssessInput): JudgedPrecondition => {
  if (!window) {
    return waivedFor('no window was asked for', judge('window', utcOf(nowMs), 'any time', null));
  }
  const { cancelled, notAfterMs } = window;
  const seen = cancelled ? 'cancelled' : utcOf(nowMs);
  const end = utcOf(notAfterMs);
  const late =
    nowMs >= notAfterMs
      ? refuse('WindowOver', `Its window ended at ${end}.`, `baton switchover ${config.id}`)
      : null;
  const refusal = cancelled
    ? refuse(
        'Cancelled',
        'The planned move was cancelled or replaced by another.',
        `baton status ${config.id}`,
      )
    : late;
  return judge('window', seen, `before ${end}`, refusal);
};

const judgeQuiet = (
  { config, request, verdict }: AssessInput,
  { term, phase }: Lease,
): JudgedPrecondition => {
  const seen = `${verdict}, term ${term} is ${phase}`;
  const busy = refuse(
    'NotQuiet',
    `${config.id} is ${seen}, so no drill starts.`,
    `baton status ${config.id}`,
  );
  const quiet = judge(
    'quiet',
    seen,
    'healthy and HELD',
    verdict !== 'healthy' || phase !== 'HELD' ? busy : null,
  );
  return waivedFor(request.cause.kind === 'drill' && !request.onward ? null : 'no drill', quiet);
};

/**
 * Twice as long after each failover of the same day: what keeps failing is not mended by moving it
 * faster.
 */
export const coolDownAfter = (coolDownMs: number, failovers: number): number =>
  Math.min(dayMs, coolDownMs * 2 ** Math.max(0, failovers - 1));

const judgeWatchVerdict = (
  of: AssessInput,
  { term, phase, holder }: Lease,
): JudgedPrecondition[] => {
  const { config, verdict, nowMs } = of;
  const recent = withinADay(of.history, nowMs);
  // The time to cool down counts drills too: a verdict right after any move may still be of the
  // hand-over.
  const moved = recently(of.history, nowMs);
  const agoMs = nowMs - Math.max(-Infinity, ...moved.map(({ atMs }) => atMs));
  const coolDownMs = coolDownAfter(config.timing.coolDownMs, recent.length);
  const { maxPerDay } = config.policy;
  const ago = `${Math.round(agoMs / 1_000)} s ago`;
  const blind = refuse(
    'Unobservable',
    'Too few vantages can tell whether it signs, so Baton treats it as alive.',
    `baton status ${config.id}`,
  );
  const alive = refuse(
    'Recovered',
    'A fresh probe saw it sign: nothing to do.',
    `baton status ${config.id}`,
  );
  const soon = refuse(
    'CoolDown',
    `The last failover was ${ago}; the cool-down lasts ${coolDownMs / 1_000} s.`,
    `baton failover ${config.id}`,
  );
  const unsettled =
    phase === 'RELEASED' && !isRepeat(of.request.execution)
      ? `${nodeName(config, holder)} has never been seen signing in term ${term}`
      : null;
  const seen = [`${recent.length} within a day`, ...(unsettled === null ? [] : [unsettled])].join(
    '; ',
  );
  const told = unsettled ?? `${recent.length} failovers within a day`;
  const often = refuse(
    'CircuitBreaker',
    `${told}: a person must look first.`,
    `baton failover ${config.id}`,
  );
  const recovered = verdict === 'healthy' || verdict === 'suspect' ? alive : null;
  return [
    judge('verdict', verdict, 'failing', verdict === 'unobservable' ? blind : recovered),
    judge(
      'circuit-breaker',
      seen,
      `fewer than ${maxPerDay}, each settled`,
      unsettled !== null || recent.length >= maxPerDay ? often : null,
    ),
    judge(
      'cool-down',
      moved.length === 0 ? 'none within a day' : ago,
      `${coolDownMs / 1_000} s between two`,
      agoMs < coolDownMs ? soon : null,
    ),
  ];
};

const waiver = ({ request }: AssessInput, { phase }: Lease): string | null => {
  if (request.kind === 'switchover') return 'a planned move';
  // A holder that was released and never seen signing is moved away from by people alone: no such
  // move is in the history, so none would be counted.
  if (phase === 'FENCING' || phase === 'FENCED') return 'a failover has already begun';
  return request.cause.kind === 'operator' ? 'a person asks' : null;
};

const waitsInWords = {
  validator: 'waits for this validator',
  others: 'waits for others',
  null: 'cause unknown',
} as const;

/**
 * A chain that stands still is a reason to refuse only where moving cannot help. What nobody can
 * tell, a person who asks may know.
 */
const judgeChain = ({
  config,
  verdict,
  waitsFor = null,
  request,
}: AssessInput): JudgedPrecondition => {
  if (verdict !== 'halted') {
    return judge('chain', verdict, 'not halted, or it waits for this validator', null);
  }
  const others = refuse(
    'ChainHalted',
    'The chain has halted and waits for other validators. It already has the vote of this one, so a failover would not help.',
    'Wait until the chain moves, then ask again.',
  );
  const unknown = refuse(
    'ChainHalted',
    'The chain has halted, and nothing shows that it waits for this validator.',
    `If it does: baton failover ${config.id}`,
  );
  const asked = waitsFor === null && request.cause.kind === 'operator' && !request.onward;
  const refusal = waitsFor === 'others' ? others : unknown;
  const seen = `halted; ${waitsInWords[`${waitsFor}`]}`;
  const judged = judge(
    'chain',
    seen,
    'not halted, or it waits for this validator',
    waitsFor === 'validator' ? null : refusal,
  );
  return waivedFor(asked ? 'a person asks' : null, judged);
};

/** The preconditions of the request itself, in the order in which they refuse it. */
export const judgeRequest = (of: AssessInput, lease: Lease): JudgedPrecondition[] => {
  const { config, paused } = of;
  const { mode } = config.policy;
  const byHand = of.request.cause.kind === 'operator';
  const pause = paused
    ? refuse(
        'Paused',
        `${config.id} is paused by ${personOf(paused.by)}: ${paused.reason}.`,
        `baton resume ${config.id}`,
      )
    : null;
  const { frozen } = of;
  const fenced = frozen !== null && fenceOnly(frozen, { validator: config.id, byHand });
  const still = frozen ? refuse('FleetFrozen', frozen.sentence, 'baton breaker') : null;
  const watching = refuse(
    'Watching',
    `The policy of ${config.id} is watch, so Baton only sends alerts.`,
    `baton failover ${config.id}`,
  );
  const driven = refuse(
    'ClaimRunning',
    `A failover is already running in term ${lease.term}: ${lease.claim}.`,
    `baton explain ${lease.claim}`,
  );
  const notHere = of.here?.why;
  const replaced = notHere ? refuse('TableReplaced', notHere.sentence, notHere.next) : null;
  // Whoever asked at first, a new holder is fenced only when the chain shows it failing.
  const waived = ({ gate }: Precondition): string | null => {
    if (!of.request.onward) return waiver(of, lease);
    return gate === 'verdict' ? null : 'the same failover goes on';
  };
  return [
    judgeWindow(of),
    judge(
      'pause',
      paused ? `paused by ${personOf(paused.by)}: ${paused.reason}` : 'not paused',
      'not paused',
      pause,
    ),
    waivedFor(
      fenced ? 'Baton only fences and releases no key' : null,
      judge('breaker', frozen ? frozen.sentence : 'closed', 'closed', still),
    ),
    judge(
      'table',
      notHere?.sentence ?? 'every node uses this table',
      'every node uses this table',
      replaced,
    ),
    judge(
      'mode',
      mode,
      'approve or auto, or a person who asks',
      mode === 'watch' && !byHand ? watching : null,
    ),
    judge(
      'claim',
      tellClaim(lease, of.claimRunning),
      'no other failover running',
      lease.phase !== 'HELD' && of.claimRunning ? driven : null,
    ),
    judgeChain(of),
    judgeQuiet(of, lease),
    ...judgeWatchVerdict(of, lease).map((one) => waivedFor(waived(one.precondition), one)),
  ];
};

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
  const found = loweringOf({ lease, awaited, head, reports: of.reports });
  const stays = (why: string): Choice =>
    nobody(
      'floor',
      why,
      required,
      refuse('FloorStays', `The floor of ${config.id} stays: ${why}.`, status),
    );
  if (request.cause.kind !== 'operator') return stays('only a person may ask for this');
  // What is known of the vote before is told by the release alone.
  if (lease.phase !== 'HELD' && lease.phase !== 'RELEASED') {
    return stays(`term ${lease.term} is ${lease.phase}; fail over first`);
  }
  if (waitsFor !== 'validator') {
    return stays('the vantages do not show a halted chain that waits for this validator');
  }
  if ('why' in found) return stays(found.why);
  return {
    judged: [judge('floor', dutyOf(found.lower.from), required, null)],
    candidate: lease.holder,
    lower: found.lower,
  };
};

/** Whether anything may be moved at all, and whether people are asked first. */
export const judgeDryRunAndApproval = (
  of: AssessInput,
  dryRun: Refusal | null,
  asks: boolean,
): JudgedPrecondition[] => {
  const { mode, quorum, approvers } = of.config.policy;
  const asked = judge(
    'approval',
    of.approvalAlways ? `mode ${mode}, and the stack has ApprovalRequired=true` : `mode ${mode}`,
    asks ? `${quorum} of ${approvers.join(', ')}` : 'nobody',
    null,
  );
  return [
    judge('dry-run', of.dryRun ? 'on' : 'off', 'off', dryRun),
    asks ? { precondition: { ...asked.precondition, verdict: 'asks' }, refusal: null } : asked,
  ];
};

/** With custody gate every member signs: nobody is to be fenced, and no key is to be moved. */
export const nothingToMove = ({ config: { id } }: AssessInput): JudgedPrecondition =>
  judge(
    'custody',
    'gate',
    'release',
    refuse(
      'NothingToMove',
      `${id} has custody gate: every member signs, so there is nothing to move.`,
      `baton gate show ${id}`,
    ),
  );

/** Of a validator that is not enrolled nothing else can be judged. */
export const notEnrolled = ({ config }: AssessInput): JudgedPrecondition =>
  judge(
    'enrolled',
    'no lease',
    'a lease',
    refuse('LeaseMissing', `${config.id} is not enrolled.`, 'baton apply validators.yaml'),
  );
