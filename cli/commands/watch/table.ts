import { dutySymbols } from '../../../core/health/record.ts';
import { compareByLevel, healthLevels, type HealthSummary } from '../../../core/health/summary.ts';
import { pluralize } from '../../../core/format.ts';
import { describeAge } from '../../../core/view/duty-age.ts';
import { levelColors, listFindings, listOtherChecks, type AlertBlock } from './findings.ts';
import type { PausesByValidator } from './pauses.ts';
import { paintDuties } from '../../io/duty-style.ts';
import { clip, measure, paint, wrap, type Color, type Style } from '../../io/style.ts';

/** Lays out the table of validators and the findings below it, for any size of terminal. */

export interface Layout {
  readonly columns: number;
  /** Infinity if the output scrolls. */
  readonly rows: number;
  readonly style: Style;
  readonly nowMs: number;
}

interface Column {
  readonly title: string;
  readonly getText: (summary: HealthSummary) => string;
  readonly getColor?: (summary: HealthSummary) => Color;
  /** Where space is short, the column with the highest number goes first. */
  readonly dropOrder?: number;
}

/** How many of the checks that apply have passed. */
const countChecks = ({ checks }: HealthSummary): string => {
  const applicable = checks.filter(({ result }) => result !== 'skipped');
  const passed = applicable.filter(({ result }) => result === 'passed');
  return applicable.length === 0 ? '-' : `${passed.length}/${applicable.length}`;
};

/** While something is wrong, the last reading may be from before it. */
const withSummaryAge = (health: HealthSummary, nowMs: number): HealthSummary => {
  const { level, verdict, summary, readAtMs } = health;
  const age = level === 'ok' && verdict === 'healthy' ? null : describeAge(readAtMs, nowMs);
  return age !== null && summary ? { ...health, summary: `${age}: ${summary}` } : health;
};

const textColumns: readonly Column[] = [
  { title: 'VALIDATOR', getText: ({ validator }) => validator },
  { title: 'CHAIN', getText: ({ chain }) => chain.split(' ').at(-1) ?? chain, dropOrder: 3 },
  { title: 'HEALTH', getText: ({ level }) => level, getColor: ({ level }) => levelColors[level] },
  { title: 'VERDICT', getText: ({ verdict }) => verdict ?? 'probing', dropOrder: 1 },
  { title: 'STATUS', getText: ({ status }) => status ?? '-', dropOrder: 2 },
  { title: 'CHECKS', getText: countChecks, dropOrder: 4 },
  { title: 'HEAD', getText: ({ head }) => String(head ?? '-'), dropOrder: 5 },
];

const gap = '  ';
const stripTitle = 'RECENT DUTIES';
const stripWidths = { min: stripTitle.length, usual: 20, max: 60 };
const summaryWidths = { min: 24, max: 70 };
const maxCellWidth = 40;

interface Plan {
  readonly cells: readonly { readonly column: Column; readonly width: number }[];
  readonly stripWidth: number;
  /** 0 if the summary has no column. */
  readonly summaryWidth: number;
}

const planColumns = (
  shown: readonly HealthSummary[],
  layout: Layout,
  hasRoomBelow: boolean,
): Plan => {
  const getWidth = (texts: readonly string[]): number => Math.max(0, ...texts.map(measure));
  const isOneChain = new Set(shown.map(({ chain }) => chain)).size === 1;
  let cells = textColumns
    .filter(({ title }) => title !== 'CHAIN' || !isOneChain)
    .map((column) => ({
      column,
      width: Math.min(maxCellWidth, getWidth([column.title, ...shown.map(column.getText)])),
    }));
  const getFree = (): number =>
    layout.columns - cells.reduce((sum, { width }) => sum + width + gap.length, 0);
  const drop = (order: number): void => {
    cells = cells.filter(({ column }) => column.dropOrder !== order);
  };
  const wanted = Math.min(summaryWidths.max, getWidth(shown.map(({ summary }) => summary ?? '')));
  // Without a line of its own, the summary matters more than the head, the checks and the chain.
  const reserved = hasRoomBelow ? 0 : Math.min(wanted, summaryWidths.min) + gap.length;
  for (const order of [5, 4, 3]) if (getFree() < stripWidths.usual + reserved) drop(order);
  for (const order of [2, 1]) if (getFree() < stripWidths.min) drop(order);
  const excess = Math.max(0, stripWidths.min - getFree());
  cells = cells.map((cell, index) =>
    index === 0
      ? { ...cell, width: Math.max(cell.column.title.length, cell.width - excess) }
      : cell,
  );

  const available = getFree() - stripWidths.usual - gap.length;
  const fits = available >= (hasRoomBelow ? wanted : Math.min(wanted, summaryWidths.min));
  const summaryWidth = fits ? Math.min(wanted, available) : 0;
  const free = getFree() - (summaryWidth > 0 ? summaryWidth + gap.length : 0);
  // A live strip keeps its width while it fills.
  const longest = Number.isFinite(layout.rows)
    ? stripWidths.max
    : getWidth([stripTitle, ...shown.map(({ recent }) => recent)]);
  return { cells, stripWidth: Math.max(0, Math.min(longest, free)), summaryWidth };
};

const pad = (text: string, width: number): string => ' '.repeat(Math.max(0, width - measure(text)));

const renderRows = (
  shown: readonly HealthSummary[],
  layout: Layout,
  maxLines: number,
): string[] => {
  const { style, columns } = layout;
  const hasRoomBelow = 2 * shown.length <= maxLines;
  const { cells, stripWidth, summaryWidth } = planColumns(shown, layout, hasRoomBelow);
  const titles = [
    ...cells.map(({ column, width }) => column.title.padEnd(width)),
    stripWidth >= stripWidths.min ? stripTitle.padEnd(stripWidth) : '',
    summaryWidth > 0 ? 'SUMMARY' : '',
  ];
  const rows = shown.flatMap((health) => {
    const texts = cells.map(({ column, width }) => {
      const text = clip(column.getText(health), width, style);
      return paint(text, column.getColor?.(health), style) + pad(text, width);
    });
    const recent = stripWidth === 0 ? '' : health.recent.slice(-stripWidth);
    const strip = paintDuties(recent, style) + pad(recent, stripWidth);
    const summary = health.summary ?? '';
    const row = [...texts, strip, clip(summary, summaryWidth, style)].join(gap).trimEnd();
    const isBelow = summaryWidth === 0 && hasRoomBelow && summary !== '';
    return isBelow ? [row, `${gap}${clip(summary, columns - gap.length, style)}`] : [row];
  });
  return [paint(titles.join(gap).trimEnd().slice(0, columns), 'dim', style), ...rows];
};

const maxNames = 3;

const renderTitle = ({ names, title, color }: AlertBlock, { columns, style }: Layout): string => {
  const more = names.length > maxNames ? ` and ${names.length - maxNames} more` : '';
  const line = `${names.slice(0, maxNames).join(', ')}${more}: ${title}`;
  return paint(clip(line, columns, style), color, style);
};

/** Shows the first findings in full, and as many of the others by title as there is room for. */
const renderFindings = (
  findings: readonly AlertBlock[],
  layout: Layout,
  maxLines: number,
): string[] => {
  const { columns, style } = layout;
  const shown =
    findings.length > maxLines ? findings.slice(0, Math.max(0, maxLines - 1)) : findings;
  const hidden = findings.length - shown.length;
  let spare = maxLines - findings.length;
  const lines = shown.flatMap((finding) => {
    const body = finding.paragraphs
      .flatMap((text) => (spare > 0 ? wrap(text, columns - gap.length, style) : []))
      .slice(0, Math.max(0, spare));
    spare -= body.length;
    return [renderTitle(finding, layout), ...body.map((line) => `${gap}${line}`)];
  });
  const more = clip(`and ${pluralize(hidden, 'more finding')}`, columns, style);
  return hidden > 0 && maxLines > 0 ? [...lines, more] : lines;
};

const countLevels = (summaries: readonly HealthSummary[]): string =>
  healthLevels
    .toReversed()
    .flatMap((level) => {
      const { length } = summaries.filter((summary) => summary.level === level);
      return length === 0 ? [] : [`${length} ${level}`];
    })
    .join(', ');

export const describeFleet = (summaries: readonly HealthSummary[]): string => {
  const chains = [...new Set(summaries.map(({ chain }) => chain))];
  const where = chains.length === 1 ? chains.join() : `${chains.length} chains`;
  return `${pluralize(summaries.length, 'validator')} on ${where}`;
};

export const renderLegend = (style: Style): string =>
  [
    `${paintDuties(dutySymbols.done, style)} done`,
    `${paintDuties(dutySymbols.partial, style)} partly`,
    `${paintDuties(dutySymbols.missed, style)} missed`,
    `${paintDuties(dutySymbols.chainWide, style)} missed chain-wide`,
  ].join(gap);

/** Lists the worst validators first, in at most `rows` lines of at most `columns` cells. */
export const renderTable = (
  summaries: readonly HealthSummary[],
  layout: Layout,
  pauses: PausesByValidator = new Map(),
): string[] => {
  const { rows, columns, style, nowMs } = layout;
  const sorted = summaries.toSorted(compareByLevel);
  const findings = [
    ...listFindings(sorted, pauses, nowMs),
    ...(Number.isFinite(rows) ? [] : listOtherChecks(sorted)),
  ];
  const heading = `${describeFleet(sorted)}: ${countLevels(sorted)}`;
  // The heading, an empty line and the titles take three lines. Findings get up to half the rest.
  const body = Math.max(1, rows - 3);
  const reserved = renderFindings(findings, layout, Math.floor(body / 2) - 1).length;
  const maxLines = Number.isFinite(rows) ? body - (reserved > 0 ? reserved + 1 : 0) : Infinity;
  const shown = sorted.length > maxLines ? sorted.slice(0, Math.max(1, maxLines - 1)) : sorted;
  const hidden = sorted.slice(shown.length);
  const table = [
    paint(clip(heading, columns, style), 'bold', style),
    '',
    ...renderRows(
      shown.map((health) => withSummaryAge(health, nowMs)),
      layout,
      maxLines,
    ),
    ...(hidden.length > 0
      ? [clip(`and ${hidden.length} more: ${countLevels(hidden)}`, columns, style)]
      : []),
  ];
  const below = renderFindings(findings, layout, rows - table.length - 1);
  return [...table, ...(below.length > 0 ? ['', ...below] : [])].slice(0, rows);
};
