import type { Notice } from '../approvals/notice.ts';
import type { MonitoredConfig } from '../config/config.ts';
import { networkLabel } from '../config/networks.ts';
import { formatDuration, formatList } from '../format.ts';
import { meansDown } from '../health/outage-conditions.ts';
import { dutySymbols, type HealthRecord, type TrackedCondition } from '../health/record.ts';
import { conditionTitles } from '../health/summary.ts';
import { nameWithChain } from './scope.ts';

/** What operators read in a health alert. */

/** One condition of one validator. */
export interface Member {
  readonly config: MonitoredConfig;
  readonly record: HealthRecord;
  readonly condition: TrackedCondition;
}

type Text = Pick<Notice, 'subject' | 'message' | 'validator'>;

export const listIds = (members: readonly Member[]): MonitoredConfig['id'][] =>
  [...new Set(members.map(({ config }) => config.id))].sort();

const identify = (
  { config }: Member,
  members: readonly Member[],
): { name: string; affected: string[]; validator?: string } => {
  const ids = listIds(members);
  if (ids.length === 1) return { name: nameWithChain(config), affected: [], validator: config.id };
  const name = `${ids.length} validators of ${networkLabel(config.chain)}`;
  return { name, affected: [`Affected: ${formatList(ids)}.`] };
};

const describeMisses = ({ record: { recent, reading }, condition }: Member): string[] => {
  if (condition.type !== 'NotSigning') return [];
  // The reading's own count of misses predates the outage.
  const allowed = reading?.gauges['windowAllowedMissedBlocks']?.toLocaleString('en-US');
  const window = reading?.gauges['windowBlocks']?.toLocaleString('en-US');
  const missed = [...recent].filter((symbol) => symbol === dutySymbols.missed).length;
  return [
    ...(missed === 0 ? [] : [`Duties missed: ${missed} of the last ${recent.length}.`]),
    ...(allowed && window ? [`The chain allows ${allowed} misses in ${window} blocks.`] : []),
  ];
};

/** @param members all that are firing, including `lead`. */
export const describeFiring = (lead: Member, members: readonly Member[]): Text => {
  const { name, affected, ...about } = identify(lead, members);
  const { type, message, action } = lead.condition;
  const others = members.filter(({ condition }) => condition.type !== type);
  const codes = [lead, ...others].map(({ condition }) => condition.type);
  const lines = [
    `${name}: ${message}`,
    ...describeMisses(lead),
    ...others.map(({ condition }) => `Also: ${condition.message}`),
    ...affected,
    `Next: ${action}`,
    `To mute: add ${codes.join(', ')} to health.mute.`,
  ];
  const subject = `Baton: ${name}: ${conditionTitles[type]}`;
  return { ...about, subject, message: lines.join('\n') };
};

interface Ending {
  /** All that are over, including `lead`. */
  readonly members: readonly Member[];
  /** The symptoms that outlast it. */
  readonly lingering: readonly Member[];
  /** Undefined if the validator never stopped signing. */
  readonly downMs: number | undefined;
}

/** A verdict trails the chain by several probes, so this is not the downtime. */
const describeVerdictTime = (downMs: number): string =>
  `It counted as down for ${formatDuration(downMs)}.`;

/** A validator that has left the set misses no more duties, but has not recovered. */
export const describeEnding = (lead: Member, { members, lingering, downMs }: Ending): Text => {
  const { name, affected, ...about } = identify(lead, members);
  const { type, sinceMs, clearedMs = sinceMs } = lead.condition;
  const wasDown = downMs !== undefined;
  const title = `${name}: ${conditionTitles[wasDown && !meansDown(lead.condition) ? 'NotSigning' : type]}`;
  const verdict = lead.record.probe?.state;
  const hasLeft = wasDown && verdict === 'inactive';
  const describeOutcome = (): string => {
    if (!wasDown) return `Resolved after ${formatDuration(clearedMs - sinceMs)}. ${title}.`;
    if (hasLeft) {
      return `${name} still does not sign: it is outside the active set. ${describeVerdictTime(downMs)}`;
    }
    const outcome = verdict === 'healthy' ? `${name} signs again.` : `Resolved. ${title}.`;
    return `${outcome} ${describeVerdictTime(downMs)}`;
  };
  const remains = lingering.map(({ condition }) => `Remaining: ${condition.message}`);
  return {
    ...about,
    subject: hasLeft ? `Baton: ${name} is outside the active set` : `Baton: resolved, ${title}`,
    message: [describeOutcome(), ...remains, ...affected].join('\n'),
  };
};
