import { dutySymbols } from '../../core/health/record.ts';
import { html, type Html } from './html.ts';

/**
 * Draws recent duties as bars: above a line for a duty done and below it for one missed, so that
 * colour is not the only cue. One dashed path draws all bars of a kind, which keeps a large fleet's
 * page small.
 */

const pitch = 8;

/** `y` is the middle of the bar. The style sheet sets its height. */
const marks = [
  { symbol: dutySymbols.done, name: 'done', label: 'done', y: 5 },
  { symbol: dutySymbols.partial, name: 'part', label: 'partly missed', y: 12 },
  { symbol: dutySymbols.missed, name: 'miss', label: 'missed', y: 19 },
  { symbol: dutySymbols.chainWide, name: 'wide', label: 'missed chain-wide', y: 16 },
] as const;

const count = (recent: string, symbol: string): number => recent.split(symbol).length - 1;

const drawBars = (recent: string): Html[] => {
  const runs = [...recent.matchAll(/(.)\1*/g)];
  return marks
    .filter(({ symbol }) => recent.includes(symbol))
    .map(({ symbol, name, y }) => {
      const path = runs
        .filter((run) => run[1] === symbol)
        .map((run) => `M${run.index * pitch} ${y}h${run[0].length * pitch}`);
      return html`<path class="${name}" d="${path.join('')}" />`;
    });
};

/** The latest `length` duties, with the newest at the right edge. */
export const renderDutyStrip = (recent: string, length: number): Html => {
  const shown = recent.slice(-length);
  if (shown === '') return html`<span class="dim">No duty seen yet</span>`;
  const counts = marks
    .filter(({ symbol }) => shown.includes(symbol))
    .map(({ symbol, label }) => `${count(shown, symbol)} ${label}`);
  return html`<svg
    class="duties"
    role="img"
    aria-label="Recent duties: ${counts.join(', ')}"
    viewBox="${(shown.length - length) * pitch} 0 ${length * pitch} 24"
    preserveAspectRatio="none"
  >
    ${drawBars(shown)}
  </svg>`;
};

/** Explains and counts the kinds of bar that the strip contains. */
export const renderDutyLegend = (recent: string): Html[] =>
  marks
    .filter(({ symbol }) => recent.includes(symbol))
    .map(
      ({ symbol, label }) =>
        html`<span
          ><svg class="duties" aria-hidden="true" viewBox="0 0 ${pitch} 24">${drawBars(symbol)}</svg
          >${count(recent, symbol)} ${label}</span
        >`,
    );
