import { dutySymbols } from '../../../core/health/record.ts';
import {
  compareByLevel,
  describeShadowFailover,
  healthLevels,
  type ConditionSummary,
  type HealthLevel,
  type HealthSummary,
} from '../../../core/view/duty-health.ts';
import { formatDuration, pluralize } from '../../../core/format.ts';
import { describePause } from '../../../core/view/pause.ts';
import { listVantages } from './changes.ts';
import type { PausesByValidator } from './pauses.ts';
import { clip, measure, paint, paintDuties, wrap, type Color, type Style } from '../../io/style.ts';

/** Lays out the table of validators and the findings below it, for any size of terminal. */

export interface Layout {
  readonly columns: number;
  /** Infinity if the output scrolls. */
  readonly rows: number;
  readonly style: Style;
  readonly nowMs: number;
}

const levelColors: Readonly<Record<HealthLevel | 'info', Color>> = {
  ok: 'green',
  info: 'cyan',
  unknown: 'cyan',
  warning: 'yellow',
  critical: 'red',
};

interface Column {
  readonly title: string;
  readonly getText: (summary: HealthSummary) => string;
  readonly getColor?: (summary: HealthSummary) => Color;
  /** Where space is short, the column with the highest number goes first. */
  readonly dropOrder?: number;
}

const textColumns: readonly Column[] = [
  { title: 'VALIDATOR', getText: ({ validator }) => validator },
  { title: 'CHAIN', getText: ({ chain }) => chain.split(' ').at(-1) ?? chain, dropOrder: 3 },
  { title: 'HEALTH', getText: ({ level }) => level, getColor: ({ level }) => levelColors[level] },
  { title: 'VERDICT', getText: ({ verdict }) => verdict ?? 'probing', dropOrder: 1 },
  { title: 'STATUS', getText: ({ status }) => status ?? '-', dropOrder: 2 },
  { title: 'HEAD', getText: ({ head }) => String(head ?? '-'), dropOrder: 4 },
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
  // Without a line of its own, the summary matters more than the head and the chain.
  const reserved = hasRoomBelow ? 0 : Math.min(wanted, summaryWidths.min) + gap.length;
  for (const order of [4, 3]) if (getFree() < stripWidths.usual + reserved) drop(order);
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

interface AlertBlock {
  readonly names: string[];
  readonly title: string;
  readonly color: Color;
  readonly paragraphs: readonly string[];
}

const toFinding = (condition: ConditionSummary, nowMs: number): Omit<AlertBlock, 'names'> => {
  const { title, severity, message, action, sinceMs, muted } = condition;
  if (muted) return { title: `${title} (muted)`, color: 'dim', paragraphs: [] };
  const age = nowMs - sinceMs < 60_000 ? '' : `, for ${formatDuration(nowMs - sinceMs)}`;
  return {
    title: `${title} (${severity}${age})`,
    color: levelColors[severity],
    paragraphs: [message, `Next: ${action}`],
  };
};

/** Validators with the same finding share one entry. */
const listFindings = (
  summaries: readonly HealthSummary[],
  pauses: PausesByValidator,
  nowMs: number,
): AlertBlock[] => {
  const findings = new Map<string, AlertBlock>();
  const add = (name: string, key: string, finding: Omit<AlertBlock, 'names'>): void => {
    const known = findings.get(key) ?? { ...finding, names: [] };
    known.names.push(name);
    findings.set(key, known);
  };
  for (const [validator, pause] of pauses) {
    const title = describePause(pause);
    add(validator, title, { title, color: 'cyan', paragraphs: [] });
  }
  for (const { validator, level, verdict, details, conditions } of summaries) {
    for (const condition of conditions) {
      const { type, message, muted } = condition;
      add(validator, `${type} ${muted || message}`, toFinding(condition, nowMs));
    }
    const isExplained = conditions.some(({ severity, muted }) => severity !== 'info' && !muted);
    if (details !== null && !isExplained && (level !== 'ok' || verdict === 'suspect')) {
      const title = level === 'unknown' ? 'cannot tell' : String(verdict);
      add(validator, details, { title, color: 'cyan', paragraphs: [details] });
    }
  }
  for (const { validator, wouldHaveFailedOver } of summaries) {
    if (wouldHaveFailedOver.length === 0) continue;
    const paragraphs = wouldHaveFailedOver.slice(-3).map((at) => describeShadowFailover(at, nowMs));
    add(validator, paragraphs.join(), {
      title: 'would have failed over',
      color: 'bold',
      paragraphs,
    });
  }
  for (const { chain, vantage, up } of listVantages(summaries)) {
    const title = `vantage ${vantage} does not follow the chain`;
    if (!up) add(chain, `${chain} ${vantage}`, { title, color: 'cyan', paragraphs: [] });
  }
  return [...findings.values()];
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
  const findings = listFindings(sorted, pauses, nowMs);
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
    ...renderRows(shown, layout, maxLines),
    ...(hidden.length > 0
      ? [clip(`and ${hidden.length} more: ${countLevels(hidden)}`, columns, style)]
      : []),
  ];
  const below = renderFindings(findings, layout, rows - table.length - 1);
  return [...table, ...(below.length > 0 ? ['', ...below] : [])].slice(0, rows);
};
