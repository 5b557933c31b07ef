import { formatDuration } from '../../core/format.ts';
import { dutySymbols } from '../../core/health/record.ts';
import type { HealthSummary } from '../../core/view/duty-health.ts';
import type { Fact } from '../../core/view/failover.ts';
import { formatPercent } from '../../core/view/format.ts';
import type { ValidatorStatus } from '../../core/view/status.ts';
import { formatCount } from './duty-figures.ts';
import { renderRowStrip } from './duty-health.ts';
import { html, type Html } from './html.ts';

/** A validator's key figures. They come from the items that its status needs anyway. */

/** Watch saves the height once a minute, so a guard's report is often newer. */
const formatHeight = ({ duty, nodes }: ValidatorStatus): string => {
  const heights = [duty?.head, ...nodes.map(({ current }) => current?.height)].filter(
    (height) => typeof height === 'number',
  );
  return heights.length === 0 ? 'unknown' : formatCount(Math.max(...heights));
};

/** Over the chain's slashing window if it has one, and else since Baton began to watch. */
const formatUptime = (duty: HealthSummary | null): string => {
  const totals = Object.values(duty?.duties ?? {});
  const { windowBlocks, windowMissedBlocks } = duty?.gauges ?? {};
  const missed = windowMissedBlocks ?? totals.reduce((sum, total) => sum + total.missed, 0);
  const all = windowBlocks ?? totals.reduce((sum, total) => sum + total.done, missed);
  if (all === 0) return 'not measured yet';
  return `${formatPercent(1 - missed / all, 2)}, missed ${formatCount(missed)} of ${formatCount(all)}`;
};

const formatPenalty = (duty: HealthSummary | null): string => {
  if (!duty?.status) return 'not reported';
  if (duty.status !== 'active') return `already ${duty.status}`;
  const { penaltyInSeconds, windowAllowedMissedBlocks, windowMissedBlocks = 0 } = duty.gauges;
  if (penaltyInSeconds !== undefined) return formatDuration(penaltyInSeconds * 1_000);
  if (windowAllowedMissedBlocks === undefined) return 'none forecast';
  const left = Math.max(0, windowAllowedMissedBlocks - windowMissedBlocks);
  return `none forecast; can miss ${formatCount(left)} more`;
};

export const listVitals = (row: ValidatorStatus): Fact[] => [
  { name: 'Height', value: formatHeight(row) },
  { name: 'Uptime', value: formatUptime(row.duty) },
  { name: 'Time to penalty', value: formatPenalty(row.duty) },
];

/** The saved duties can be a minute old, so they may not show a new failure yet. */
const describeStrip = ({ health, duty }: ValidatorStatus): string =>
  health === 'failing' && duty?.recent.endsWith(dutySymbols.done)
    ? 'Duties before the failure'
    : 'Recent duties';

export const renderVitals = (row: ValidatorStatus): Html =>
  html`<div class="vitals">
    <div>
      <small>${describeStrip(row)}</small
      >${row.duty ? renderRowStrip(row.duty) : 'No duty seen yet'}
    </div>
    ${listVitals(row).map(({ name, value }) => html`<div><small>${name}</small>${value}</div>`)}
  </div>`;
