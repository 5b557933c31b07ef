import { reportsDistress } from '../compat/legacy-text.ts';
import type { Policy } from '../config/config.ts';
import { checksAppliedBlock } from '../guard/builds.ts';
import type { NodeReport } from '../safety/report.ts';
import { isHolderDown, reportsFailure, type WaitsFor } from './halted-chain.ts';
import type { NoDuty, Observation } from './verdict.ts';

/**
 * Compares what each vantage saw in one round with the other vantages and with the guards' reports,
 * before any of it counts towards a verdict. Watch and Assess both do this, on every chain.
 */

export interface VantageView {
  readonly name: string;
  readonly observation: Observation;
  readonly sentence: string;
  readonly noDuty?: NoDuty;
  /** Null if the vantage could not evaluate the validator. */
  readonly head: number | null;
  /** The head at its last successful probe. */
  readonly lastHead?: number | null;
  /** The newest block, on chains where `head` is the last finalized one. */
  readonly tip?: number;
  /** The vantage shows this head, but gets no usable response from the validator's own daemon. */
  readonly unansweredAt?: number;
  /** The latest duties have no signature, but the chain is in too bad a state to blame the validator. */
  readonly absentAt?: number;
  /** How long `head` has been unchanged. */
  readonly stillMs: number;
  readonly waitsFor?: WaitsFor;
  /** The head is an upgrade height. */
  readonly upgrade?: boolean;
  /** The name of that upgrade's plan. */
  readonly upgradeName?: string;
  /** This validator's vote would complete the round in progress. */
  readonly decisive?: boolean;
}

export interface GuardReports {
  readonly holder: NodeReport | undefined;
  readonly standbys: readonly NodeReport[];
  /** Needed only while the daemon is unanswered, or the signatures are absent. */
  readonly isHolderSilent?: boolean;
}

export const noReports: GuardReports = { holder: undefined, standbys: [] };

type Rules = Pick<Policy, 'haltAfterMs' | 'maxLag' | 'verdict'>;

/** Longer than a block takes to reach every vantage. */
const hungMs = 5_000;
/** A vantage is read before the reports, so on a fast chain it always appears to lag a little. */
const minLagLimit = 20;

const isStalled = ({ stillMs, observation }: VantageView): boolean =>
  stillMs >= hungMs || observation === 'halted';

const isAccusing = ({ observation }: VantageView): boolean =>
  observation === 'failing' || observation === 'halted';

/** The vantage responds, and has no new block or duty. It saw no signature in the last block. */
export const isIdle = ({ observation, head, stillMs, noDuty }: VantageView): boolean =>
  observation === 'unobservable' && head !== null && (stillMs > 0 || noDuty === 'not-due');

export const findNoDuty = (views: readonly VantageView[]): NoDuty | null => {
  if (views.some(({ observation }) => observation !== 'unobservable')) return null;
  const reasons = views.map(({ noDuty }) => noDuty);
  if (reasons.includes('not-due')) return 'not-due';
  return reasons.includes('inactive') ? 'inactive' : null;
};

/** Some vantage cannot reach the validator's daemon, and none sees it work. */
export const isUnanswered = (views: readonly VantageView[]): boolean =>
  views.some(({ unansweredAt }) => unansweredAt !== undefined) &&
  views.every(({ observation }) => observation !== 'signing');

/** It needs no new block, which may be an hour away. */
export const countUnansweredAsMissed = (views: readonly VantageView[]): readonly VantageView[] =>
  isUnanswered(views)
    ? views.map((view) =>
        view.unansweredAt === undefined
          ? view
          : { ...view, observation: 'failing', head: view.unansweredAt },
      )
    : views;

export const isAbsent = (views: readonly VantageView[]): boolean =>
  views.some(({ absentAt }) => absentAt !== undefined) &&
  views.every(({ observation }) => observation !== 'signing');

/** A chain's bad day excuses missing signatures only while the holder seems well. */
const countAbsentAsMissed = (view: VantageView, { holder }: GuardReports): VantageView => {
  if (view.absentAt === undefined) return view;
  const { noDuty: _, ...rest } = view;
  const cause = reportsFailure(holder) ? 'reports a fault' : 'is silent';
  const sentence = `${view.sentence} That counts as a miss, because the holder's guard ${cause}.`;
  return { ...rest, observation: 'failing', sentence };
};

/** False if the guards' reports cannot change the round, as for every healthy validator. */
export const needsReports = (views: readonly VantageView[]): boolean =>
  isUnanswered(views) ||
  isAbsent(views) ||
  views.some((view) => isAccusing(view) || view.upgrade === true) ||
  (views.some(isIdle) && views.some(({ head }) => head === null));

const getMaxHeight = (reports: readonly (NodeReport | undefined)[]): number =>
  Math.max(0, ...reports.map((report) => report?.height ?? 0));

const reportsDown = ({ holder }: GuardReports): boolean =>
  isHolderDown({ before: undefined, now: holder });

const toBlind = ({ name }: VantageView, sentence: string): VantageView => ({
  name,
  observation: 'unobservable',
  sentence,
  head: null,
  stillMs: 0,
});

/** One block of difference proves nothing: a node can commit a block just before it is cut off. */
const discardIfHung = (view: VantageView, views: readonly VantageView[]): VantageView => {
  const newest = Math.max(...views.map(({ head, lastHead }) => head ?? lastHead ?? 0));
  return isStalled(view) && view.head !== null && newest > view.head + 1
    ? toBlind(view, `It is stuck at ${view.head}, while another vantage is at ${newest}.`)
    : view;
};

const discardIfBehindNodes = (
  view: VantageView,
  guards: GuardReports,
  { maxLag }: Rules,
): VantageView => {
  const own = view.tip ?? view.head;
  if (own === null || !isAccusing(view)) return view;
  // While blocks arrive, the suspect's own height must not be enough to excuse its misses.
  const newest = getMaxHeight([...guards.standbys, isStalled(view) ? guards.holder : undefined]);
  // A round whose block has reached a standby waits for nobody.
  const isRoundOver = view.waitsFor === 'validator' && getMaxHeight(guards.standbys) > own;
  const tolerance = isStalled(view) ? 1 : Math.max(maxLag, minLagLimit);
  if (!isRoundOver && newest <= own + tolerance) return view;
  const sentence = `It is at ${own}, behind the validator's nodes at ${newest}.`;
  if (!reportsDown(guards)) return toBlind(view, sentence);
  // The holder is down by its own report. Only this vantage's account of the halt is out of date.
  const { name, observation, head, stillMs } = view;
  return { name, observation, head, stillMs, sentence };
};

/**
 * Whether a node is known to run past an upgrade height. An old binary also reports that it is
 * synced at that height, so that counts only from a guard that checks whether the block was applied.
 */
export const hasPassedUpgrade = (report: NodeReport, upgradeHeight: number): boolean =>
  report.synced &&
  report.distress === null &&
  report.height !== null &&
  (report.height > upgradeHeight ||
    (report.height === upgradeHeight && checksAppliedBlock(report.build)));

/** The height at which the chain stands for an upgrade, according to a vantage or a guard. */
const findUpgradeHeight = (views: readonly VantageView[], guards: GuardReports): number | null => {
  const isRefused = (height: number | null): boolean =>
    [guards.holder, ...guards.standbys].some(
      (report) => report?.height === height && reportsDistress(report, 'BlockNotApplied'),
    );
  const found = views.find(
    (view) => isStalled(view) && (view.upgrade === true || isRefused(view.head)),
  );
  const height = found?.head ?? null;
  return getMaxHeight(guards.standbys) <= Number(height) + 1 ? height : null;
};

/**
 * At an upgrade height most validators are missing for a while. A move helps only if this one's
 * vote ends the halt, and a standby can give it.
 */
const excuseAtUpgrade = (
  view: VantageView,
  { height, guards }: { readonly height: number; readonly guards: GuardReports },
  { haltAfterMs }: Rules,
): VantageView => {
  if (view.head === null || view.head > height || view.waitsFor === 'others') return view;
  const isStandbyReady = guards.standbys.some((report) => hasPassedUpgrade(report, height));
  if (view.decisive === true && isStandbyReady) return view;
  const reason =
    view.decisive === true
      ? "It waits for this validator's vote, but no standby is known to have upgraded."
      : 'Nothing shows that it waits for this validator.';
  const plan = view.upgradeName ? `, for the plan "${view.upgradeName}"` : '';
  const waiting = view.stillMs >= haltAfterMs ? 'halted' : 'unobservable';
  return {
    ...view,
    observation: view.observation === 'failing' ? waiting : view.observation,
    waitsFor: 'network',
    sentence: `The chain has stopped at the upgrade height ${height}${plan}. ${reason}`,
  };
};

/**
 * A holder that reports itself down or out of sync replaces one vantage that cannot see. It is never
 * enough alone, and silence does not count: a silent guard may only have lost its path to AWS.
 */
const addHolderReport = (
  views: readonly VantageView[],
  guards: GuardReports,
  { verdict }: Rules,
): readonly VantageView[] => {
  const blind = views.find(
    ({ head, observation }) => head === null && observation === 'unobservable',
  );
  const witness = views.find(({ observation }) => observation === 'failing') ?? views.find(isIdle);
  if (!blind || !witness || verdict.vantages < 2 || !reportsFailure(guards.holder)) return views;
  if (views.some(({ observation }) => observation === 'halted')) return views;
  const fault = reportsDown(guards) ? 'it does not sign.' : 'its node is out of sync.';
  const replacement: VantageView = {
    ...blind,
    observation: 'failing',
    waitsFor: witness.waitsFor ?? null,
    sentence: `${blind.sentence} The holder's guard counts in its place, and reports: ${guards.holder?.distress ?? fault}`,
  };
  return views.map((view) => (view === blind ? replacement : view));
};

/**
 * For a validator that no failover acts on. One vantage that sees its misses is enough for an alert,
 * so each blind vantage adopts that one's observation, and keeps its own message.
 */
export const fillInForBlind = (views: readonly VantageView[]): readonly VantageView[] => {
  const witness = views.find(({ observation }) => observation === 'failing') ?? views.find(isIdle);
  if (!witness) return views;
  return views.map((view) =>
    view.head === null ? { ...witness, name: view.name, sentence: view.sentence } : view,
  );
};

export interface CheckedViews {
  readonly views: readonly VantageView[];
  /** The upgrade height at which the chain stands, or null. */
  readonly upgradeHeight: number | null;
}

export const crossCheck = (
  seen: readonly VantageView[],
  guards: GuardReports,
  rules: Rules,
): CheckedViews => {
  // Beside a guard that finds its daemon healthy, the proxies are what has failed.
  const isDaemonDown = reportsDown(guards) || guards.isHolderSilent === true;
  const answered = isDaemonDown ? countUnansweredAsMissed(seen) : seen;
  const isHolderUnwell = isDaemonDown || reportsFailure(guards.holder);
  const views = isHolderUnwell
    ? answered.map((view) => countAbsentAsMissed(view, guards))
    : answered;
  const current = views.map((view) =>
    discardIfBehindNodes(discardIfHung(view, views), guards, rules),
  );
  const height = findUpgradeHeight(current, guards);
  const excused =
    height === null
      ? current
      : current.map((view) => excuseAtUpgrade(view, { height, guards }, rules));
  return { views: addHolderReport(excused, guards, rules), upgradeHeight: height };
};
