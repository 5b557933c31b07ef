import { getRange, type Range } from '../figures.ts';
import { renderPlot } from '../plot.ts';
import type { Outcome } from './result.ts';
import type { Tool } from './tool.ts';

/** Formats the results of all runs as tables, a JSON summary and a plot. Pure. */

export interface Cell {
  readonly tool: Tool;
  readonly scenario: string;
  readonly outcomes: readonly Outcome[];
  /** The errors of runs that gave no result. */
  readonly failed: readonly string[];
}

export interface RunInfo {
  readonly machine: string;
  readonly command: string;
  readonly versions: Readonly<Record<string, string>>;
  readonly settings: readonly string[];
  /** Tools that were skipped, with the reason. */
  readonly skipped: Readonly<Record<string, string>>;
}

const seconds = (ms: number): string => (ms / 1_000).toFixed(ms < 10_000 ? 2 : 1);
const formatRange = (range: Range | null, unit: (value: number) => string): string =>
  range === null ? '—' : `${unit(range.min)} / **${unit(range.median)}** / ${unit(range.max)}`;
const plain = (value: number): string => String(value);

/** The range of downtimes, and the number of runs in which signing never resumed. */
export const getDowntime = ({ outcomes }: Cell): { range: Range | null; never: number } => {
  const known = outcomes.flatMap(({ downtimeMs }) => (downtimeMs === null ? [] : [downtimeMs]));
  return { range: getRange(known), never: outcomes.length - known.length };
};

const head = [
  'tool',
  'scenario',
  'runs',
  'downtime, s',
  'both sign, s',
  'late lines',
  'signs at the end',
];
const buildRow = (cell: Cell): string[] => {
  const { tool, scenario, outcomes, failed } = cell;
  const { range, never } = getDowntime(cell);
  const last = [...new Set(outcomes.map((outcome) => outcome.last ?? 'nobody'))].join(', ');
  return [
    tool.label,
    scenario,
    `${outcomes.length}${failed.length > 0 ? ` (${failed.length} failed)` : ''}`,
    `${formatRange(range, seconds)}${never > 0 ? ` (${never} never)` : ''}`,
    formatRange(getRange(outcomes.map(({ overlapMs }) => overlapMs)), seconds),
    formatRange(getRange(outcomes.map(({ lateLines }) => lateLines)), plain),
    last,
  ];
};

const formatMarkdown = (columns: readonly string[], rows: readonly (readonly string[])[]): string =>
  [columns, columns.map(() => '---'), ...rows].map((row) => `| ${row.join(' | ')} |`).join('\n');

/** In Markdown: min / **median** / max. */
export const formatTable = (cells: readonly Cell[]): string =>
  formatMarkdown(head, cells.map(buildRow));

export const formatOutcome = (cell: Cell, outcome: Outcome): string => {
  const { downtimeMs, overlapMs, lateLines } = outcome;
  const down = downtimeMs === null ? 'nobody signs again' : `down ${seconds(downtimeMs)} s`;
  return `${cell.tool.name.padEnd(18)} ${cell.scenario.padEnd(9)} ${down}, both ${seconds(overlapMs)} s, late lines ${lateLines}`;
};

const phases = [
  ['verdict', null, 'Assess'],
  ['Assess', 'Assess', 'TakeTerm'],
  ['TakeTerm', 'TakeTerm', 'Fence'],
  ['Fence', 'Fence', 'ReleaseKey'],
  ['release to first line', 'ReleaseKey', null],
] as const;

/** Baton's time per step in milliseconds, as medians over the runs that included the step. */
export const getBreakdown = ({ outcomes }: Cell): Readonly<Record<string, number>> => {
  const medians = phases.map(([name, from, to]) => {
    const lengths = outcomes.flatMap(({ steps, tookOverMs, faultMs }) => {
      const entered = (state: string): number | undefined =>
        steps.find((step) => step.name === state)?.atMs;
      const begun = from === null ? 0 : entered(from);
      const totalMs = tookOverMs === null ? undefined : tookOverMs - faultMs;
      const ended = to === null ? totalMs : entered(to);
      return begun === undefined || ended === undefined ? [] : [ended - begun];
    });
    return [name, Math.round(getRange(lengths)?.median ?? 0)] as const;
  });
  return Object.fromEntries(medians);
};

const isBaton = ({ tool }: Cell): boolean =>
  tool.name.startsWith('baton') && tool.control === undefined;

export interface Summary {
  readonly crashRatioToPacemaker: number | null;
  /** Baton's total over all scenarios. */
  readonly lateLines: number;
  readonly overlapMs: number;
  readonly controlFired: boolean | null;
  readonly medians: Readonly<Record<string, Readonly<Record<string, number | null>>>>;
  readonly failed: readonly string[];
}

export const buildSummary = (cells: readonly Cell[]): Summary => {
  const crash = (name: string): number | null => {
    const cell = cells.find(({ tool, scenario }) => tool.name === name && scenario === 'crash');
    return cell ? (getDowntime(cell).range?.median ?? null) : null;
  };
  const isTuned = crash('baton') !== null;
  const ours = crash(isTuned ? 'baton' : 'baton-default');
  const theirs = crash(isTuned ? 'pacemaker' : 'pacemaker-default');
  const batons = cells.filter(isBaton).flatMap(({ outcomes }) => outcomes);
  const controls = cells.filter(({ tool }) => tool.control === true);
  const medians: Record<string, Record<string, number | null>> = {};
  for (const cell of cells) {
    (medians[cell.tool.name] ??= {})[cell.scenario] = getDowntime(cell).range?.median ?? null;
  }
  return {
    crashRatioToPacemaker:
      ours === null || theirs === null ? null : Math.round((ours / theirs) * 1_000) / 1_000,
    lateLines: batons.reduce((sum, { lateLines }) => sum + lateLines, 0),
    overlapMs: batons.reduce((sum, { overlapMs }) => sum + overlapMs, 0),
    controlFired:
      controls.length === 0
        ? null
        : controls.every(({ outcomes }) => outcomes.some(({ lateLines }) => lateLines > 0)),
    medians,
    failed: cells
      .filter(({ failed }) => failed.length > 0)
      .map(({ tool, scenario }) => `${tool.name} ${scenario}`),
  };
};

const formatCaption = ({ machine }: RunInfo): string => `${machine}. Lines: least to most.`;

export const renderSvg = (cells: readonly Cell[], runInfo: RunInfo): string =>
  renderPlot({
    title: 'A whole machine is lost: how long nobody signs',
    unit: 's',
    caption: formatCaption(runInfo),
    bars: cells
      .filter(({ scenario, tool }) => scenario === 'crash' && tool.control === undefined)
      .map((cell) => {
        const { range } = getDowntime(cell);
        const late = cells
          .filter(({ tool }) => tool.name === cell.tool.name)
          .some(({ outcomes }) => outcomes.some(({ lateLines }) => lateLines > 0));
        const inSeconds =
          range === null
            ? null
            : { min: range.min / 1_000, median: range.median / 1_000, max: range.max / 1_000 };
        return {
          label: cell.tool.label,
          ours: isBaton(cell),
          range: inSeconds,
          note: late ? 'signs twice' : '',
        };
      }),
  });

/** The command prints each tool's settings. */
const formatRunInfo = ({ command, machine, versions, skipped }: RunInfo): string => {
  const named = Object.entries(versions).map(([name, version]) => `${name} ${version}`);
  const left = Object.entries(skipped).map(([name, reason]) => ` ${name} was left out: ${reason}.`);
  return `*\`${command}\`, ${machine}. With ${named.join(', ')}.${left.join('')}*`;
};

/** One row for each tool, one column for each scenario. */
const formatGrid = (cells: readonly Cell[]): string => {
  const scenarios = [...new Set(cells.map(({ scenario }) => scenario))];
  const formatCell = (cell: Cell | undefined): string => {
    const downtime = cell && getDowntime(cell).range;
    if (!cell || !downtime) return '—';
    const late = getRange(cell.outcomes.map(({ lateLines }) => lateLines))?.max ?? 0;
    return `${seconds(downtime.median)}${late > 0 ? `, up to ${late} late` : ''}`;
  };
  const rows = [...Map.groupBy(cells, ({ tool }) => tool.label)].map(([label, toolCells]) => [
    label,
    ...scenarios.map((name) => formatCell(toolCells.find(({ scenario }) => scenario === name))),
  ]);
  return formatMarkdown(['tool', ...scenarios], rows);
};

/** The scenarios in which a machine or the signer is lost for good. */
const fastPage = (cells: readonly Cell[], runInfo: RunInfo): string => `## With tuned timing

Here Baton and Pacemaker probe four times a second. A cell shows the median downtime in seconds.
See [the method](../../bench/README.md#the-method-of-benchfailover).

${formatGrid(cells)}

${formatRunInfo(runInfo)}
`;

/** The scenarios after which the old node could sign at once. */
const healthyScenarios: readonly string[] = ['kill', 'planned'];

const healthyPage = (cells: readonly Cell[], runInfo: RunInfo): string =>
  `With the same timing, \`kill\` ends the signer's process on a healthy machine, and \`planned\` is a planned move:

${formatGrid(cells)}

${formatRunInfo(runInfo)}
`;

const timesTable = (cells: readonly Cell[]): string => {
  const names = phases.map(([name]) => name);
  const rows = cells
    .filter((cell) => isBaton(cell) && cell.scenario !== 'cut-both')
    .map((cell) => [
      cell.tool.label,
      cell.scenario,
      ...Object.values(getBreakdown(cell)).map(seconds),
    ]);
  return formatMarkdown(['tool', 'scenario', ...names], rows);
};

export const defaultsPage = (
  cells: readonly Cell[],
  runInfo: RunInfo,
): string => `## At default settings

![Downtime when a whole machine is lost](../img/failover.svg)

In \`crash\` a machine loses its power. In \`dies\` the signer's process cannot start again. In \`cut-both\` no packet passes.
Figures are min / **median** / max. The signer writes a line every 100 ms, and a *late line* is one that the old node wrote after the new one began: a double signature.

${formatTable(cells)}

Baton's time by step, as medians in seconds:

${timesTable(cells)}

${formatRunInfo(runInfo)}
`;

/** The scenarios in which a machine freezes or is cut off, and then comes back. */
const slowPage = (cells: readonly Cell[], runInfo: RunInfo): string => `## A machine that comes back

When a frozen or cut-off machine comes back, its signer continues. A tool that only waits for a timeout then has two signers. A cell shows the median downtime in seconds, and late lines.
Several runs share the machine, so these times are rough.

${formatGrid(cells)}

${formatRunInfo(runInfo)}
`;

/** This benchmark's sections of docs/contributing/benchmarks.md, for the scenarios that ran. */
export const buildSections = (
  cells: readonly Cell[],
  runInfo: RunInfo,
  isSlow: (scenario: string) => boolean,
): Readonly<Record<string, string>> => {
  const slow = cells.filter(({ scenario }) => isSlow(scenario));
  const healthy = cells.filter(({ scenario }) => healthyScenarios.includes(scenario));
  const fast = cells.filter((cell) => !slow.includes(cell) && !healthy.includes(cell));
  return {
    ...(fast.length === 0 ? {} : { failover: fastPage(fast, runInfo) }),
    ...(healthy.length === 0 ? {} : { 'failover-healthy': healthyPage(healthy, runInfo) }),
    ...(slow.length === 0 ? {} : { 'failover-back': slowPage(slow, runInfo) }),
  };
};
