import type { Evidence } from '../../../../core/safety/evidence.ts';
import type { Term } from '../../../../core/safety/ids.ts';
import type { Lease } from '../../../../core/safety/lease.ts';
import {
  assumePromisesAtStart,
  type PromiseResponse,
  type Promises,
  type PromiseRound,
} from '../../../../core/safety/peer-promises.ts';
import type { NodeReport } from '../../../../core/safety/report.ts';
import { maySign, createHoldState, type HoldState } from '../../../../core/safety/right-to-sign.ts';
import { durationMs, monotonicMs, type MonotonicMs } from '../../../../core/safety/time.ts';
import { lapseMs } from '../../../../core/safety/timing.ts';
import { attempt, makeLease, makeReport, run, t } from '../../../support/core.ts';
import { getNodeId, timing } from '../fence/world.ts';

/**
 * Policy `ask`: a holder keeps signing on its peers' promises, and a lapse is proven by the
 * candidate's report.
 *
 * This model leaves out what other scopes cover:
 * - A failover's writes take effect immediately. The fence scopes explore their delays.
 * - Failed reads are not modelled, because the holder may request promises at any time. A
 * partitioned machine is one whose messages arrive late or never.
 * - Reads take no time, because a delayed response grants no more than an immediate one (scope
 * `lapse`).
 */

export const askBreaks = [
  'testimony',
  'forgets',
  'late-word',
  'instants',
  'not-asked',
  'clock',
] as const;
export type AskBreak = (typeof askBreaks)[number];

export interface AskScope {
  readonly nodes: 2 | 3;
  readonly terms: number;
  /** The last node was added during this term, so the first holder requests no promise from it. */
  readonly added: boolean;
  /** The total number of guard crashes. */
  readonly deaths: number;
  /**
   * The total number of ticks that some clock counts wrongly. With 0, no drift is allowed for, and
   * all durations are shorter.
   */
  readonly odd: number;
  readonly broken: AskBreak | null;
}

/** A round whose responses arrive one at a time. */
export interface PendingRound {
  readonly round: PromiseRound;
  readonly slack: number;
  readonly given: readonly (PromiseResponse | null)[];
}

export interface Node {
  readonly up: boolean;
  readonly hold: HoldState;
  /** Ticks that its clock may still lose before the deadline. */
  readonly slack: number;
  readonly gate: Term | null;
  readonly owed: Term | null;
  readonly asking: PendingRound | null;
  readonly promises: Promises | null;
  /** Ticks that its clock may still count twice before its promises end. */
  readonly haste: number;
  readonly report: NodeReport;
  /** True once this guard process has stored a report, and so taken over from its predecessor. */
  readonly wrote: boolean;
  /**
   * A report in flight. `late` is one from a previous process, which can land until this process's
   * first report has.
   */
  readonly posted: NodeReport | null;
  readonly late: NodeReport | null;
  /** With `instants` broken: the promise flag, as read before the highest term. */
  readonly glimpse: boolean | null;
}

export interface AskWorld {
  readonly lease: Lease;
  readonly nodes: readonly Node[];
  /** A proof that the failover has found but not yet recorded. */
  readonly proof: Evidence | null;
  readonly waitedMs: number;
  readonly haste: number;
  readonly deaths: number;
  readonly odd: number;
}

/**
 * The lease and the usable part of a promise each last two ticks. With drift, each takes four ticks
 * on the other clock.
 */
export const getTiming = ({ odd }: AskScope) => {
  const drift = odd === 0 ? 0 : timing.drift;
  const times = { ...timing, drift };
  return {
    ...times,
    promiseMs: durationMs(odd === 0 ? 2 : 4),
    lapsedMs: lapseMs(times.leaseMs, times),
  };
};

export const now = monotonicMs(0);
export const nonce = '0'.repeat(64);
export const claim = run('one');

export const canSign = ({ up, hold, gate }: Node): boolean =>
  up && gate !== null && gate === hold.term && maySign(hold, now);

export const listPeers = (index: number, scope: AskScope): number[] => {
  const omitsLastNode = scope.added && index === 0;
  return Array.from(
    { length: omitsLastNode ? scope.nodes - 1 : scope.nodes },
    (_, position) => position,
  ).filter((position) => position !== index);
};

export const getInitialPromiseMs = (scope: AskScope): MonotonicMs =>
  scope.broken === 'forgets'
    ? now
    : assumePromisesAtStart(
        { before: undefined, ended: true, timing, promiseMs: getTiming(scope).promiseMs },
        now,
      ).untilMs;

/** The first node holds term 1 and has just read the lease. The others are standbys. */
const newNode = (index: number, scope: AskScope): Node => {
  const persisted = { relinquished: 0, highestTermSeen: 1 };
  const held = index === 0 ? { term: t(1), deadlineMs: monotonicMs(timing.leaseMs) } : {};
  const declaration =
    index === 0
      ? { armedTerm: t(1), asks: listPeers(index, scope).map(getNodeId) }
      : { armedTerm: 0 as Term };
  return {
    up: true,
    hold: { ...createHoldState(getNodeId(index), persisted), ...held },
    slack: index === 0 ? 1 : 0,
    gate: index === 0 ? t(1) : null,
    owed: null,
    asking: null,
    promises: { untilMs: now },
    haste: 0,
    report: makeReport({
      node: getNodeId(index),
      sequence: 0,
      armed: true,
      leaseMs: timing.leaseMs,
      floor: 1,
      promised: false,
      ...declaration,
    }),
    wrote: true,
    posted: null,
    late: null,
    glimpse: null,
  };
};

export const newWorld = (scope: AskScope): AskWorld => ({
  lease: makeLease({ version: 0, attempt: attempt('x'), claim }),
  nodes: Array.from({ length: scope.nodes }, (_, index) => newNode(index, scope)),
  proof: null,
  waitedMs: 0,
  haste: 0,
  deaths: 0,
  odd: 0,
});
