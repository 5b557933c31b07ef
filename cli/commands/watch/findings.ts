import { formatDuration } from '../../../core/format.ts';
import { describeUnknownChecks } from '../../../core/health/checks.ts';
import { formatChecks } from '../../../core/view/duty-checks.ts';
import {
  describeShadowFailover,
  listBlindChecks,
  type ConditionSummary,
  type HealthLevel,
  type HealthSummary,
} from '../../../core/health/summary.ts';
import { describePause } from '../../../core/problems/pause.ts';
import type { Color } from '../../io/style.ts';
import { listVantages } from './changes.ts';
import type { PausesByValidator } from './pauses.ts';

/** What the terminal shows below the table. */

export const levelColors: Readonly<Record<HealthLevel | 'info', Color>> = {
  ok: 'green',
  info: 'cyan',
  unknown: 'cyan',
  warning: 'yellow',
  critical: 'red',
};

interface Finding {
  readonly title: string;
  readonly color: Color;
  readonly paragraphs: readonly string[];
}

export interface AlertBlock extends Finding {
  readonly names: string[];
}

/** Findings with the same key share a block. The key defaults to the text. */
type Entry = Finding & { readonly key?: string };

const describeCondition = (condition: ConditionSummary, nowMs: number): Entry => {
  const { type, title, severity, message, action, sinceMs, muted } = condition;
  if (muted) return { title: `${title} (muted)`, color: 'dim', paragraphs: [] };
  const age = nowMs - sinceMs < 60_000 ? '' : `, for ${formatDuration(nowMs - sinceMs)}`;
  return {
    key: `${type} ${message}`,
    title: `${title} (${severity}${age}; ${type})`,
    color: levelColors[severity],
    paragraphs: [message, `Next: ${action}`],
  };
};

/** Until the warning `HealthUnknown` says the same. */
const describeBlindChecks = ({ checks, conditions, verdict }: HealthSummary): Entry[] => {
  const blind = listBlindChecks(checks);
  const text = describeUnknownChecks(blind);
  const isExplained =
    verdict === 'unobservable' ||
    conditions.some(
      ({ type, severity, muted }) => type === 'HealthUnknown' && severity === 'warning' && !muted,
    );
  if (blind.length === 0 || isExplained) return [];
  return [{ title: 'checks that could not run', color: 'cyan', paragraphs: [text] }];
};

const describeVerdict = (health: HealthSummary): Entry[] => {
  const { level, verdict, details, conditions, checks } = health;
  const hasProblem = conditions.some(({ severity, muted }) => severity !== 'info' && !muted);
  const isExplained = hasProblem || (verdict === 'healthy' && listBlindChecks(checks).length > 0);
  const isNotable = level !== 'ok' || verdict === 'suspect' || verdict === 'failing';
  if (details === null || isExplained || !isNotable) return [];
  const title = level === 'unknown' ? 'cannot tell' : String(verdict);
  const isUnread = level === 'unknown' && verdict === 'healthy' && health.readAtMs === null;
  const paragraphs = isUnread ? [details, 'Its duty health has not been read.'] : [details];
  return [{ title, color: 'cyan', paragraphs }];
};

const describeFailovers = ({ wouldHaveFailedOver }: HealthSummary, nowMs: number): Entry[] => {
  const paragraphs = wouldHaveFailedOver.slice(-3).map((at) => describeShadowFailover(at, nowMs));
  return paragraphs.length === 0
    ? []
    : [{ title: 'would have failed over', color: 'bold', paragraphs }];
};

const toBlocks = (entries: readonly (Entry & { readonly name: string })[]): AlertBlock[] => {
  const blocks = new Map<string, AlertBlock>();
  for (const { name, title, color, paragraphs, key = [title, ...paragraphs].join() } of entries) {
    const block = blocks.get(key) ?? { title, color, paragraphs, names: [] };
    block.names.push(name);
    blocks.set(key, block);
  }
  return [...blocks.values()];
};

const collect = (
  summaries: readonly HealthSummary[],
  describe: (health: HealthSummary) => Entry[],
): AlertBlock[] =>
  toBlocks(
    summaries.flatMap((health) =>
      describe(health).map((entry) => ({ ...entry, name: health.validator })),
    ),
  );

export const listFindings = (
  summaries: readonly HealthSummary[],
  pauses: PausesByValidator,
  nowMs: number,
): AlertBlock[] => [
  ...collect(summaries, ({ validator }) => {
    const pause = pauses.get(validator);
    return pause ? [{ title: describePause(pause), color: 'cyan', paragraphs: [] }] : [];
  }),
  ...collect(summaries, (health) => [
    ...health.conditions.map((condition) => describeCondition(condition, nowMs)),
    ...describeVerdict(health),
    ...describeBlindChecks(health),
  ]),
  ...collect(summaries, (health) => describeFailovers(health, nowMs)),
  ...listVantages(summaries)
    .filter(({ up }) => !up)
    .map(({ chain, vantage }): AlertBlock => ({
      names: [chain],
      title: `vantage ${vantage} does not follow the chain`,
      color: 'cyan',
      paragraphs: [],
    })),
];

/** The checks that `listFindings` does not name, for output that has room for them. */
export const listOtherChecks = (summaries: readonly HealthSummary[]): AlertBlock[] =>
  collect(summaries, ({ checks }) => {
    const blind = listBlindChecks(checks);
    const paragraphs = formatChecks(checks.filter((check) => !blind.includes(check)));
    return paragraphs.length === 0
      ? []
      : [{ title: blind.length === 0 ? 'checks' : 'other checks', color: 'dim', paragraphs }];
  });
