import { waitingStates } from './failover-view.ts';
import { html, type Html } from './html.ts';
import { formatSeconds } from './parts.ts';
import type { FailoverView, Milestone, StepAttempt } from '../../core/view/failover.ts';

/**
 * Draws a failover's timeline as SVG. Positions are percentages of the width, so that text keeps
 * its size on a phone.
 */

const markHeight = 16;
const laneHeight = 34;
const axisHeight = 26;
const tickIntervalsMs = [
  100, 200, 500, 1_000, 2_000, 5_000, 10_000, 30_000, 60_000, 120_000, 300_000, 600_000, 1_800_000,
  3_600_000, 21_600_000, 86_400_000,
];

/** At most six intervals, starting at 0. */
export const getTicks = (lengthMs: number): number[] => {
  const everyMs = tickIntervalsMs.find((ms) => lengthMs / ms <= 6) ?? lengthMs;
  const ticks: number[] = [];
  for (let atMs = 0; atMs <= lengthMs && ticks.length < 8; atMs += Math.max(1, everyMs)) {
    ticks.push(atMs);
  }
  return ticks;
};

const formatTick = (ms: number): string =>
  ms < 120_000 ? `${ms / 1_000} s` : `${Math.round(ms / 6_000) / 10} min`;

const markSigns: Readonly<Record<Milestone['name'], string>> = {
  evidence: '◆',
  release: '▶',
  'first signature': '✓',
};

const getTickAnchor = (index: number, ms: number, lengthMs: number): string => {
  if (index === 0) return 'start';
  return ms > lengthMs * 0.96 ? 'end' : 'middle';
};

const getBarKind = ({ state, failed }: StepAttempt, isCurrent: boolean): string => {
  if (failed) return 'f';
  if (waitingStates.includes(state)) return 'w';
  return isCurrent ? 'run' : 's';
};

const describeLane = ({ state, tookMs, failed }: StepAttempt): string =>
  [state, formatSeconds(tookMs), ...(failed ? ['✕ failed'] : [])].join(' · ');

export const renderTimeline = (view: FailoverView): Html | null => {
  const lengthMs = Math.max(1, view.lengthMs);
  const lanes = view.attempts;
  if (lanes.length === 0) return null;
  const toPercent = (ms: number): string => `${((100 * ms) / lengthMs).toFixed(2)}%`;
  const top = 10 + markHeight * view.milestones.length;
  const bottom = top + lanes.length * laneHeight;
  const height = bottom + axisHeight;
  const renderBar = (lane: StepAttempt, index: number): Html => {
    const kind = getBarKind(lane, view.status === 'RUNNING' && index === lanes.length - 1);
    // A minimum width keeps instant steps visible.
    const width = `${Math.max(0.6, (100 * lane.tookMs) / lengthMs).toFixed(2)}%`;
    return html`<rect
      class="${kind}"
      ${kind === 'w' && html` fill="url(#bt-hatch)"`}
      x="${toPercent(Math.min(lane.startedMs, lengthMs * 0.994))}"
      y="${top + index * laneHeight + 17}"
      width="${width}"
      height="11"
      rx="2"
    />`;
  };
  const renderMark = ({ name, atMs, text }: Milestone, index: number): Html => {
    const right = atMs > lengthMs / 2;
    return html`<text
      class="mt"
      x="${toPercent(atMs)}"
      dx="${right ? -5 : 5}"
      y="${14 + index * markHeight}"
      text-anchor="${right ? 'end' : 'start'}"
      >${markSigns[name]} ${text}</text
    >`;
  };
  const renderTick = (ms: number, index: number): Html => {
    const anchor = getTickAnchor(index, ms, lengthMs);
    return html`<line
        class="g"
        x1="${toPercent(ms)}"
        x2="${toPercent(ms)}"
        y1="${top}"
        y2="${bottom}"
      /><text class="a" x="${toPercent(ms)}" y="${bottom + 17}" text-anchor="${anchor}"
        >${formatTick(ms)}</text
      >`;
  };
  const renderMarkLine = ({ atMs }: Milestone, index: number): Html =>
    html`<line
      class="m"
      x1="${toPercent(atMs)}"
      x2="${toPercent(atMs)}"
      y1="${6 + index * markHeight}"
      y2="${bottom}"
    />`;
  return html`<div class="time">
    <svg role="img" aria-labelledby="bt-time-t bt-time-d" width="100%" height="${height}">
      <title id="bt-time-t">Timeline of ${view.execution}</title>
      <desc id="bt-time-d">
        ${lanes.map(describeLane).join('; ')}.
        ${view.milestones.map(({ text, atMs }) => `${text} after ${formatSeconds(atMs)}`).join(', ')}.
        The table below lists the same steps.
      </desc>
      <defs>
        <pattern
          id="bt-hatch"
          width="7"
          height="7"
          patternUnits="userSpaceOnUse"
          patternTransform="rotate(45)"
        >
          <rect class="h1" width="7" height="7" />
          <rect class="h2" width="3" height="7" />
        </pattern>
      </defs>
      ${getTicks(lengthMs).map(renderTick)} ${view.milestones.map(renderMarkLine)}
      ${lanes.map((lane, index) => html`${renderBar(lane, index)}<text class="l${lane.failed && ' f'}" x="0" y="${top + index * laneHeight + 12}">${describeLane(lane)}</text>`)}
      ${view.milestones.map(renderMark)}
    </svg>
  </div>`;
};
